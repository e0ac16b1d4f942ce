// Package synctrial tests the syncing of folders with random histories.
//
// In a history, users change the folders of two or three machines, which are synced with one bucket. Runs are killed, lose
// the network or the disk, and meet changes while they go on. [Check] then lets all machines sync until they are quiet, and
// demands that:
//
//   - no content is lost that a user has written and no user has removed,
//   - all machines have the same files, links, folders, times and modes,
//   - and a further run does nothing.
//
// A [World] is what a history runs on: [Disk] has real folders, and a test of the planner has maps.
package synctrial

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
)

// Act is what happens in a step.
type Act string

// What users do.
const (
	Write     Act = "write"      // a new content
	WriteSame Act = "write-same" // a new content, with the size and the time of the old one
	WriteHole Act = "write-hole" // a new content that is mostly a hole
	Link      Act = "link"
	MakeDir   Act = "mkdir"
	Remove    Act = "remove" // with all that is in it
	Move      Act = "move"
	Chmod     Act = "chmod"
)

// What happens to runs.
const (
	Sync       Act = "sync"
	Killed     Act = "killed"     // a run that is killed at its moment
	Outage     Act = "outage"     // the network goes away at that moment
	FullDisk   Act = "full-disk"  // the disk is full from that moment
	Busy       Act = "busy"       // a user writes Path at that moment
	Vanishing  Act = "vanishing"  // a user removes Path at that moment
	Overtaken  Act = "overtaken"  // the next machine syncs at that moment
	Unmounted  Act = "unmounted"  // the folder is empty during the run
	Unreadable Act = "unreadable" // the folder Path cannot be read during the run
	Mistyped   Act = "mistyped"   // the run names a source that is not there
	DryRun     Act = "dry-run"
	Forget     Act = "forget" // the machine loses what it remembers
)

// Step is a step of a history.
type Step struct {
	Machine  int
	Act      Act
	Path, To string
	Number   int // tells contents apart, and says at which moment of a run something happens
}

// Mode says how a machine syncs.
type Mode uint8

// The modes. One-way runs delete.
const (
	Both Mode = iota
	Up
	Down
)

// History is what happens to some machines.
type History struct {
	Modes []Mode // of each machine: all sync both ways, or the first one up and the others down
	Steps []Step
}

// String returns one step per line.
func (h History) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "modes %v\n", h.Modes)
	for _, s := range h.Steps {
		fmt.Fprintf(&b, "machine %d: %s %s %s (%d)\n", s.Machine, s.Act, s.Path, s.To, s.Number)
	}
	return b.String()
}

// Excluded is the pattern that all runs exclude. What matches it must stay where it is.
const Excluded = "cache/"

var (
	paths = []string{"a", "b", "d", "a/a", "a/b", "d/a", "d/e", "d/e/f", "a/a/a", "d/cache/x"}
	acts  = []Act{
		Write, Write, Write, Write, Write, WriteSame, WriteHole, Link, MakeDir, Remove, Remove, Remove, Move, Move, Chmod,
		Sync, Sync, Sync, Sync, Sync, Sync, Sync, Sync, Sync, Killed, Killed, Outage, FullDisk, Busy, Vanishing, Overtaken,
		Unmounted, Unreadable, Mistyped, DryRun, Forget,
	}
)

// Random returns the history of a seed, with at most so many steps.
func Random(seed uint64, steps int) History {
	rng := rand.New(rand.NewPCG(seed, 38))
	h := History{Modes: make([]Mode, 2+rng.IntN(2))}
	if rng.IntN(4) == 0 {
		h.Modes = []Mode{Up, Down}
	}
	few := paths[:3+rng.IntN(len(paths)-2)]
	for i := range steps/2 + rng.IntN(steps/2+1) {
		h.Steps = append(h.Steps, Step{
			Machine: rng.IntN(len(h.Modes)), Act: acts[rng.IntN(len(acts))], Path: few[rng.IntN(len(few))], To: few[rng.IntN(len(few))], Number: i*16 + rng.IntN(16),
		})
	}
	return h
}

// Entry is what a folder has at a path.
type Entry struct {
	Content int    // the Number of the step that has written a file or link; -1: a folder
	Rest    string // all else that must be the same everywhere
}

// World is machines and their bucket.
type World interface {
	// Change lets a user change a folder. It returns the contents that the user has written and destroyed.
	Change(Step) (written, destroyed []int)
	// Run syncs a machine, with the mishap of a step. It calls change for what users do meanwhile, and reports whether the run has
	// done anything.
	Run(s Step, change func(Step)) (hasChanged bool, err error)
	// List returns what a machine has, with what a run has moved aside.
	List(machine int) map[string]Entry
}

// Differences returns the contents that a step with a number has written, and those that it has taken from a path without
// giving them another one.
func Differences(before, after map[string]Entry, number int) (written, destroyed []int) {
	counts := map[int]int{}
	for _, e := range before {
		counts[e.Content]--
	}
	for _, e := range after {
		counts[e.Content]++
	}
	for content, more := range counts {
		if more < 0 {
			destroyed = append(destroyed, content)
		} else if more > 0 && content == number {
			written = append(written, content)
		}
	}
	return written, destroyed
}

// Check plays a history in a world, and returns what is wrong.
func Check(h History, w World) error {
	wanted := map[int]bool{}
	change := func(s Step) {
		written, destroyed := w.Change(s)
		for _, content := range destroyed {
			delete(wanted, content)
		}
		for _, content := range written {
			wanted[content] = true
		}
	}
	for i, s := range h.Steps {
		if slices.Contains([]Act{Write, WriteSame, WriteHole, Link, MakeDir, Remove, Move, Chmod}, s.Act) {
			change(s)
		} else if _, err := w.Run(s, change); err != nil {
			return fmt.Errorf("step %d: %w", i, err)
		}
	}
	if err := settle(h, w); err != nil {
		return err
	}
	first := w.List(0)
	for machine, mode := range h.Modes {
		has := w.List(machine)
		for _, e := range has {
			delete(wanted, e.Content)
		}
		if got, want := synced(has, first, mode == Down), synced(first, first, false); !maps.Equal(got, want) {
			return fmt.Errorf("machine %d has\n%v\nand machine 0\n%v", machine, got, want)
		}
	}
	if len(wanted) > 0 {
		return fmt.Errorf("contents %v are lost", slices.Sorted(maps.Keys(wanted)))
	}
	return nil
}

// settle syncs all machines until none of them does anything.
func settle(h History, w World) error {
	const rounds = 6
	for range rounds {
		isQuiet := true
		for machine := range h.Modes {
			hasChanged, err := w.Run(Step{Machine: machine, Act: Sync}, nil)
			if err != nil {
				return fmt.Errorf("settling machine %d: %w", machine, err)
			}
			isQuiet = isQuiet && !hasChanged
		}
		if isQuiet {
			return nil
		}
	}
	return fmt.Errorf("runs still change things after %d rounds", rounds)
}

// synced returns the entries that must be the same everywhere. A mirror keeps conflict copies and what is excluded to itself,
// with the folders around them.
func synced(all, first map[string]Entry, isMirror bool) map[string]Entry {
	kept := maps.Clone(all)
	for path := range all {
		isOwn := isMirror && (strings.Contains(path, "(conflict") || strings.HasPrefix(path, ".floe-removed"))
		if !isOwn && !strings.Contains(path+"/", "/"+Excluded) {
			continue
		}
		delete(kept, path)
		for i, c := range path {
			if _, isShared := first[path[:i]]; c == '/' && isMirror && !isShared {
				delete(kept, path[:i])
			}
		}
	}
	return kept
}

// Shrink returns a history that still fails, and from which no step can be taken away.
func Shrink(h History, fails func(History) bool) History {
	for i := len(h.Steps) - 1; i >= 0; i-- {
		shorter := History{h.Modes, slices.Delete(slices.Clone(h.Steps), i, i+1)}
		if fails(shorter) {
			h, i = shorter, len(shorter.Steps)
		}
	}
	return h
}
