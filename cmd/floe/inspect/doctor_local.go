package inspect

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"time"

	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/cmd/floe/config"
	"github.com/floe-storage/floe/cmd/floe/connect"
	"github.com/floe-storage/floe/cmd/floe/nodedir"
	"github.com/floe-storage/floe/durable"
	"github.com/floe-storage/floe/node/admin"
	"github.com/floe-storage/floe/shard/store"
)

const (
	littleRoom = 1 << 30 // free bytes on a disk; with less, large files may not fit
	noRoom     = 64 << 20
	// interruptedAfter is how old the record of an unfinished store must be to count as interrupted.
	interruptedAfter = 10 * time.Minute
)

// checkOwnFiles checks the user's own files, and who can read the secrets.
func (c *doctorRun) checkOwnFiles() {
	dir, err := config.Dir(c.app)
	if err != nil {
		c.addFinding("configuration", outcomeFail, "set the variable HOME or XDG_CONFIG_HOME", "there is no place for it: %v", err)
		return
	}
	switch info, err := os.Stat(dir); {
	case errors.Is(err, fs.ErrNotExist):
		c.addFinding("configuration", outcomeOK, "", "%s is not there yet", dir)
		return
	case err != nil:
		c.addFailure("configuration", err)
		return
	case !info.IsDir():
		c.addFinding("configuration", outcomeFail, "move that file away", "%s is no directory", dir)
		return
	default:
		c.addFinding("configuration", outcomeOK, "", "%s", dir)
	}
	keys, _ := durable.ListFiles(filepath.Join(dir, "accounts"), "*"+config.AccountSuffix) // errors are reported below
	c.checkFileModes("accounts", append([]string{filepath.Join(dir, "accounts")}, keys...))
}

// checkFileModes checks that nobody else can read key files, or write to the directories that hold them.
func (c *doctorRun) checkFileModes(check string, paths []string) {
	if runtime.GOOS == "windows" {
		return // Windows has no such modes
	}
	open, seen := 0, 0
	for _, path := range paths {
		info, err := os.Stat(path)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			c.addFailure(check, err)
			continue
		}
		seen++
		mode := info.Mode().Perm()
		switch {
		case !info.IsDir() && mode&0o077 != 0:
			open++
			c.addFinding(check, outcomeFail, "chmod 600 "+path+"; if somebody has read it, send what it owns to another account", "others can read the key %s: mode %04o", path, mode)
		case info.IsDir() && mode&0o022 != 0:
			open++
			c.addFinding(check, outcomeFail, "chmod 700 "+path, "others can put keys into %s: mode %04o", path, mode)
		}
	}
	if open == 0 && seen > 0 {
		c.addFinding(check, outcomeOK, "", "%s; nobody else can read the keys", cli.FormatCount(seen-1, "key"))
	}
}

// checkDiskSpace checks how much free space the disks have to which floe writes files.
func (c *doctorRun) checkDiskSpace() {
	places := []string{os.TempDir()}
	if state, err := config.StateDir(c.app); err == nil {
		places = append(places, state)
	}
	if c.dir != "" {
		places = append(places, c.dir)
	}
	for _, dir := range places {
		free, err := store.FreeBytes(nearestExistingDir(dir))
		switch {
		case err != nil:
			c.addFailure("disk", err)
		case free < noRoom:
			c.addFinding("disk", outcomeFail, "make room there; the variables TMPDIR and XDG_STATE_HOME name other places", "%s: only %s are free", dir, cli.FormatSize(free))
		case free < littleRoom:
			c.addFinding("disk", outcomeWarn, "make room there before storing or reading large files", "%s: %s are free", dir, cli.FormatSize(free))
		default:
			c.addFinding("disk", outcomeOK, "", "%s: %s are free", dir, cli.FormatSize(free))
		}
	}
}

// nearestExistingDir returns dir, or its nearest parent that exists.
func nearestExistingDir(dir string) string {
	for !cli.FileExists(dir) && filepath.Dir(dir) != dir {
		dir = filepath.Dir(dir)
	}
	return dir
}

// checkInterruptedStores looks for interrupted floe store commands.
func (c *doctorRun) checkInterruptedStores() {
	left, err := connect.ListInterruptedStores(c.app)
	if err != nil {
		c.addFailure("stores", err)
		return
	}
	old := 0
	for _, l := range left {
		if time.Since(l.Since) > interruptedAfter {
			old++
		}
	}
	if old == 0 {
		c.addFinding("stores", outcomeOK, "", "none was interrupted")
		return
	}
	c.addFinding("stores", outcomeWarn, "give the same floe store commands again: they go on, and what was paid is not paid again; after a week it is forgotten",
		"%s interrupted, the first notes of them in %s", formatCountWere(old, "store"), filepath.Dir(left[0].Path))
}

// formatCountWere formats a count with "was" or "were", such as "2 stores were".
func formatCountWere(n int, thing string) string {
	if n == 1 {
		return "1 " + thing + " was"
	}
	return fmt.Sprintf("%d %ss were", n, thing)
}

// checkNodeDir checks the directory of a node.
func (c *doctorRun) checkNodeDir(ctx context.Context) {
	if err := nodedir.CheckKeys(c.dir); err != nil {
		c.addFailure("node", err)
		return
	}
	c.checkFileModes("keys", append([]string{c.dir}, nodedir.KeyFiles(c.dir)...))
	f, err := nodedir.ReadConfig(c.dir)
	if err != nil {
		c.addFailure("node", err)
		return
	}
	release, err := nodedir.Lock(c.dir)
	if errors.Is(err, store.ErrLocked) {
		c.checkRunningNode(ctx)
		return
	}
	if err != nil {
		c.addFailure("node", err)
		return
	}
	defer release() //nolint:errcheck // it was only held
	c.addFinding("node", outcomeWarn, "floe node run --dir "+c.dir+" starts it", "it does not run")
	for _, addr := range f.Listen {
		c.checkPortFree(addr)
	}
}

// checkRunningNode reports the status of a running node.
func (c *doctorRun) checkRunningNode(ctx context.Context) {
	s, err := admin.Dial(c.dir).Status(ctx)
	hint := "floe node status " + c.dir + " tells more"
	switch {
	case err != nil:
		c.addFinding("node", outcomeWarn, hint, "it runs, and does not say how it is: %v", err)
	case s.Fault != "" || s.Chain.Stalled != "" || s.Store.Broken != "":
		c.addFinding("node", outcomeFail, hint, "%s", s.Line)
	case !s.Ready:
		c.addFinding("node", outcomeWarn, hint, "%s", s.Line)
	case s.Key.Warning != "":
		c.addFinding("node", outcomeWarn, s.Key.Warning, "%s", s.Key.Line)
	default:
		c.addFinding("node", outcomeOK, "", "it runs: floe node status %s tells more", c.dir)
	}
}

// checkPortFree checks whether a node could listen on a multiaddr.
func (c *doctorRun) checkPortFree(addr string) {
	part := strings.Split(addr, "/")
	if len(part) < 5 {
		return // an unknown form of address
	}
	network, host := part[3], part[2]
	if part[1] != "ip4" && part[1] != "ip6" || network != "tcp" && network != "udp" {
		return
	}
	at := net.JoinHostPort(host, part[4])
	family := strings.TrimPrefix(part[1], "ip")
	var closer interface{ Close() error }
	var err error
	if network == "tcp" {
		closer, err = net.Listen("tcp"+family, at) //nolint:noctx // it does not wait
	} else {
		closer, err = net.ListenPacket("udp"+family, at) //nolint:noctx // it does not wait
	}
	if err != nil {
		c.addFinding("port", outcomeFail, "end the program that uses it, or change listen in "+filepath.Join(c.dir, nodedir.ConfigFile), "cannot listen at %s: %v", addr, err)
		return
	}
	_ = closer.Close() // nothing was sent
	c.addFinding("port", outcomeOK, "", "%s is free; it must be open to the world, too", addr)
}
