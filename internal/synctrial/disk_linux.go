package synctrial

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// Run is a run that a [Disk] asks for.
type Run struct {
	Machine       int
	Mode          Mode
	Dir, StateDir string // Dir is a link to the folder
	Act           Act    // for Mistyped, DryRun, and Unmounted, which must not be forced
	Unread        string // a folder that the run cannot read, so that the bucket must keep what is in it; "": none
	// Moment must be called often, by one goroutine at a time, while no other one changes the folder.
	Moment func()
	// Fails returns Outage or FullDisk from the moment on at which these begin, and "" before.
	Fails func() Act
}

// Disk is a [World] of real folders.
type Disk struct {
	Dir   string // an empty folder
	Modes []Mode
	// Sync does a run. It reports whether that has done anything, and whether it has left something out.
	Sync func(context.Context, Run) (hasChanged, leavesOut bool, err error)
	// NewContext returns the context of a run.
	NewContext func() (context.Context, context.CancelFunc)
}

// folder returns the folder of a machine, and makes it if there is none.
func (d *Disk) folder(machine int) string {
	dir := filepath.Join(d.Dir, fmt.Sprint("folder", machine))
	if os.Mkdir(dir, 0o755) == nil {
		_ = os.Symlink(dir, dir+"-link") // a run fails without it
	}
	return dir
}

// holeSize is the size of a file that is mostly a hole.
const holeSize = 64 << 10

// Change implements [World]. A change that the system refuses does not happen.
func (d *Disk) Change(s Step) (written, destroyed []int) {
	top := d.folder(s.Machine)
	name := filepath.Join(top, s.Path)
	before := d.List(s.Machine)
	old, isThere := before[s.Path]
	isFile := isThere && strings.HasPrefix(old.Rest, "-")
	clear := func(path string, isFolder bool) {
		for i, c := range path + "/" {
			if e, ok := before[path[:min(i, len(path))]]; c == '/' && ok && (e.Content >= 0 || i == len(path) && !isFolder) {
				_ = os.RemoveAll(filepath.Join(top, path[:i]))
			}
		}
		_ = os.MkdirAll(filepath.Join(top, filepath.Dir(path)), 0o755)
	}
	content := fmt.Appendf(nil, "%8d", s.Number)
	switch {
	case s.Act == WriteSame && isFile:
		overwriteUnnoticed(name, content)
	case s.Act == Write && isFile && s.Number%2 == 0:
		_ = os.WriteFile(name, content, 0o644)
	case s.Act == Write, s.Act == WriteHole:
		clear(s.Path, false)
		if os.WriteFile(name, content, 0o644) == nil && s.Act == WriteHole {
			_ = os.Truncate(name, holeSize)
		}
	case s.Act == Link:
		clear(s.Path, false)
		_ = os.Symlink("/nowhere/"+string(content), name)
	case s.Act == MakeDir:
		clear(s.Path, true)
		_ = os.Mkdir(name, 0o755)
	case !isThere:
	case s.Act == Remove:
		_ = os.RemoveAll(name)
	case s.Act == Move && !strings.HasPrefix(s.To+"/", s.Path+"/") && !strings.HasPrefix(s.Path+"/", s.To+"/"):
		clear(s.To, false)
		_ = os.Rename(name, filepath.Join(top, s.To))
	case s.Act == Chmod && isFile:
		_ = os.Chmod(name, []fs.FileMode{0o600, 0o755, 0o640}[s.Number%3])
	case s.Act == Chmod && old.Content < 0:
		_ = os.Chmod(name, []fs.FileMode{0o700, 0o750}[s.Number%2])
	}
	return Differences(before, d.List(s.Machine), s.Number)
}

// overwriteUnnoticed changes the beginning of a file, and gives it its time back.
func overwriteUnnoticed(name string, content []byte) {
	info, err := os.Stat(name)
	if err != nil {
		return
	}
	f, err := os.OpenFile(name, os.O_WRONLY, 0)
	if err != nil {
		return
	}
	_, _ = f.Write(content)
	_ = f.Close()
	for now := info; changeTime(now) == changeTime(info) && err == nil; now, err = os.Stat(name) { // until the clock has ticked
		_ = os.Chtimes(name, time.Time{}, info.ModTime())
	}
}

// List implements [World].
func (d *Disk) List(machine int) map[string]Entry {
	top, all := d.folder(machine), map[string]Entry{}
	_ = filepath.Walk(top, func(name string, info fs.FileInfo, err error) error {
		if err != nil {
			return err
		}
		path := filepath.ToSlash(strings.TrimPrefix(name[len(top):], string(filepath.Separator)))
		e := Entry{Content: -1, Rest: fmt.Sprint(info.Mode(), info.ModTime().UnixNano())}
		if !info.IsDir() {
			target, _ := os.Readlink(name)
			content := []byte(filepath.Base(target))
			if info.Mode().IsRegular() {
				content, _ = os.ReadFile(name)
			}
			e.Content, _ = strconv.Atoi(string(bytes.Trim(content, " \x00")))
			e.Rest += fmt.Sprint(" ", info.Size(), " ", hasHole(info))
		}
		all[path] = e
		return nil
	})
	return all
}

// Run implements [World].
func (d *Disk) Run(s Step, change func(Step)) (bool, error) {
	dir := d.folder(s.Machine)
	r := Run{Machine: s.Machine, Mode: d.Modes[s.Machine], Dir: dir + "-link", StateDir: dir + "-state", Act: s.Act}
	if s.Act == Forget {
		return false, os.RemoveAll(r.StateDir)
	}
	undo, err := d.prepare(s, &r)
	if err != nil {
		return false, err
	}
	before := d.List(s.Machine)
	ctx, kill := d.NewContext()
	defer kill()
	moment, fails, otherErr := 0, Act(""), error(nil)
	r.Fails = func() Act { return fails }
	r.Moment = func() {
		if moment++; moment != 1+s.Number%12 {
			return
		}
		switch s.Act {
		case Killed:
			kill()
		case Outage, FullDisk:
			fails = s.Act
		case Busy:
			change(Step{Machine: s.Machine, Act: Write, Path: s.Path, Number: s.Number})
		case Vanishing:
			change(Step{Machine: s.Machine, Act: Remove, Path: s.Path, Number: s.Number})
		case Overtaken:
			_, otherErr = d.Run(Step{Machine: (s.Machine + 1) % len(d.Modes), Act: Sync}, nil)
		default:
		}
	}
	hasChanged, leavesOut, err := d.Sync(ctx, r)
	after := d.List(s.Machine)
	if undoErr := errors.Join(undo(), otherErr); undoErr != nil {
		return false, undoErr
	}
	mustNotChange := s.Act == DryRun || s.Act == Mistyped || r.Mode == Up && s.Act != Busy && s.Act != Vanishing
	switch {
	case mustNotChange && !maps.Equal(before, after):
		return false, fmt.Errorf("the run has changed the folder from\n%v\nto\n%v", before, after)
	case s.Act != Busy && gainsExcluded(before, after):
		return false, fmt.Errorf("the run has written what is excluded: %v", after)
	case s.Act == Mistyped && err == nil:
		return false, errors.New("a source that is not there is no error")
	case s.Act == Killed, s.Act == Outage, s.Act == Mistyped, s.Act == Unmounted:
		return hasChanged, nil
	case s.Act == Sync && leavesOut:
		return false, errors.New("the run has left something out")
	}
	return hasChanged, err
}

// gainsExcluded reports whether a folder has got a content at a path that is excluded.
func gainsExcluded(before, after map[string]Entry) bool {
	had := map[int]bool{-1: true}
	for _, e := range before {
		had[e.Content] = true
	}
	for path, e := range after {
		if strings.Contains(path, "/"+Excluded) && !had[e.Content] {
			return true
		}
	}
	return false
}

// prepare brings about the mishap of a step that lasts for the whole run, and returns the function that ends it.
func (d *Disk) prepare(s Step, r *Run) (undo func() error, err error) {
	dir := d.folder(s.Machine)
	switch s.Act {
	case Killed: // what it remembers is as before
		memories := map[string][]byte{}
		names, _ := filepath.Glob(filepath.Join(r.StateDir, "*"))
		for _, name := range names {
			memories[name], _ = os.ReadFile(name)
		}
		return func() (err error) {
			names, _ := filepath.Glob(filepath.Join(r.StateDir, "*"))
			for _, name := range names {
				err = errors.Join(err, os.WriteFile(name, memories[name], 0o600))
			}
			return err
		}, nil
	case Unmounted: // a run may fill the empty folder, and remember that
		r.StateDir += "-unmounted"
		_ = os.CopyFS(r.StateDir, os.DirFS(dir+"-state")) // there may be none
		return func() error {
				return errors.Join(os.RemoveAll(r.StateDir), os.RemoveAll(dir), os.Rename(dir+"-away", dir))
			},
			errors.Join(os.Rename(dir, dir+"-away"), os.Mkdir(dir, 0o755))
	case Unreadable: // root can read any folder, but nobody these patterns
		if e, ok := d.List(s.Machine)[s.Path]; ok && e.Content < 0 {
			patterns := filepath.Join(dir, s.Path, ".floeignore")
			r.Unread = s.Path
			return func() error { return removeMoved(dir, ".floeignore") }, os.WriteFile(patterns, []byte("["), 0o600)
		}
	default:
	}
	return func() error { return nil }, nil
}

// removeMoved removes all files with a name below a folder, wherever a run has moved them.
func removeMoved(dir, name string) error {
	return filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err == nil && e.Name() == name {
			err = os.Remove(path)
		}
		return err
	})
}

// hasHole reports whether a file that is mostly a hole takes less room than its size.
func hasHole(info fs.FileInfo) bool {
	const block = 512
	return info.Size() == holeSize && info.Sys().(*syscall.Stat_t).Blocks*block < holeSize
}

func changeTime(info fs.FileInfo) int64 { return info.Sys().(*syscall.Stat_t).Ctim.Nano() }
