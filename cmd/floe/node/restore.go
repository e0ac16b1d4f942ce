package node

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/cmd/floe/config"
	"github.com/floe-storage/floe/cmd/floe/nodedir"
	"github.com/floe-storage/floe/committee/comet"
	"github.com/floe-storage/floe/node"
)

func newRestoreCommand(a *cli.App) *cobra.Command {
	var dir, passphrase string
	var signState bool
	cmd := &cobra.Command{
		Use:   "restore FILE --dir DIR",
		Short: "make a node of a copy of its keys",
		Long: `restore makes the directory of a node from a copy that floe node backup has written.
It asks for the passphrase of one that is encrypted, unless --passphrase-file names it.
The node that runs there fetches its slivers from the others. It signs no block that
its former self may have signed: it waits until it has heard from the committee how
far the chain is, and lets the next block go by.

That protects against a machine that is gone, not against one that still runs: two
nodes with the same keys sign twice, and lose stake for it.

With --sign-state and no FILE, restore replaces only the record of the last signature
in DIR, if that is lost or damaged. The node is then as careful as a restored one.` + cli.ExitHelp(cli.ExitNotFound, cli.ExitExists),
		Args: func(cmd *cobra.Command, args []string) error {
			if signState {
				return cli.ExactArgs(0, "no copy with --sign-state")(cmd, args)
			}
			return cli.ExactArgs(1, "a copy of a node")(cmd, args)
		},
		RunE: func(_ *cobra.Command, args []string) error {
			if dir == "" {
				return cli.WrongUsage(errors.New("--dir is missing"), "say where the node's files are to be")
			}
			if signState {
				return resetSignState(a, dir)
			}
			return restoreNode(a, args[0], dir, passphrase)
		},
	}
	cmd.Flags().StringVar(&dir, "dir", "", "directory to make")
	cmd.Flags().StringVar(&passphrase, "passphrase-file", "", "decrypt with the first line of this file")
	cmd.Flags().BoolVar(&signState, "sign-state", false, "replace only a lost or damaged record of the last signature")
	return cmd
}

// resetSignState gives the stopped node in dir a new record of its last signature.
func resetSignState(a *cli.App, dir string) (err error) {
	release, err := nodedir.Lock(dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, release()) }()
	if err := nodedir.CheckKeys(dir); err != nil {
		return err
	}
	if err := comet.ResetSignState(filepath.Dir(node.SignStateFile(dir))); err != nil {
		return err
	}
	a.PrintNotice("the node in %s has a new record of its last signature, and signs nothing until it knows how far the chain is", dir)
	a.PrintNotice("next: floe node run --dir %s", dir)
	return nil
}

func restoreNode(a *cli.App, file, dir, words string) error {
	data, err := cli.ReadBounded(file, nodedir.MaxBackup)
	if err != nil {
		return err
	}
	if nodedir.IsEncrypted(data) {
		passphrase, err := a.ObtainPassphrase(words, "passphrase of "+file, errors.New("the copy is encrypted"), "--passphrase-file FILE names a file whose first line its passphrase is")
		if err != nil {
			return err
		}
		if data, err = nodedir.Decrypt(data, passphrase); err != nil {
			return err
		}
	}
	files, err := readArchive(data)
	if err != nil {
		return cli.WithHint(fmt.Errorf("%s: %w", file, err), "take another copy, if there is one")
	}
	// An empty directory may exist: it could be a mount point, which cannot be replaced.
	if there, err := os.ReadDir(dir); len(there) > 0 || err != nil && !errors.Is(err, fs.ErrNotExist) {
		return cli.WithHint(fmt.Errorf("%s %w", dir, cli.ErrExists), "choose another directory; no key is ever overwritten")
	}
	dir = filepath.Clean(dir)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	if err := writeNode(dir, files); err != nil {
		return errors.Join(err, clearDir(dir))
	}
	a.PrintNotice("made the node in %s again", dir)
	a.PrintNotice("if others reach this machine at another address, change announce in %s first", filepath.Join(dir, nodedir.ConfigFile))
	if !cli.FileExists(filepath.Join(dir, config.CardFile)) {
		a.PrintNotice("next: floe network join CARD --dir %s, and then, once its former self runs nowhere, floe node run --dir %s", dir, dir)
		return nil
	}
	a.PrintNotice("next: once its former self runs nowhere, floe node run --dir %s", dir)
	return nil
}

// writeNode writes a node's files and marks them as restored. It then reads the keys to check them. It writes the
// keys last, so that the node can never run without the mark.
func writeNode(dir string, files map[string][]byte) error {
	keys := append(node.KeyFiles(""), nodedir.SealedFile)
	write := func(secret bool) error {
		for name, data := range files {
			if slices.Contains(keys, name) != secret {
				continue
			}
			path := filepath.Join(dir, name)
			if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
				return err
			}
			if err := cli.WritePrivateFile(path, data); err != nil {
				return err
			}
		}
		return nil
	}
	if err := write(false); err != nil {
		return err
	}
	if err := node.MarkRestored(dir); err != nil {
		return err
	}
	if err := write(true); err != nil {
		return err
	}
	if nodedir.IsSealed(dir) {
		return nil // reading them needs the passphrase
	}
	_, err := node.LoadOrCreateKeys(dir)
	return err
}

// clearDir removes everything in a directory, but not the directory.
func clearDir(dir string) error {
	there, err := os.ReadDir(dir)
	for _, f := range there {
		err = errors.Join(err, os.RemoveAll(filepath.Join(dir, f.Name())))
	}
	return err
}

// readArchive returns the files of a backup by name. Do not trust the backup: it may come from anybody.
func readArchive(data []byte) (map[string][]byte, error) {
	needed, others := backupFiles(false)
	sealed, _ := backupFiles(true)
	files, err := nodedir.ReadFiles(data, slices.Concat(needed, others, sealed))
	if err != nil {
		return nil, err
	}
	if files[nodedir.SealedFile] != nil {
		needed = sealed
	}
	for _, name := range needed {
		if files[name] == nil {
			return nil, fmt.Errorf("%w: %s is missing", nodedir.ErrBackup, name)
		}
	}
	return files, nil
}
