package bucket

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"mime"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/bmatcuk/doublestar/v4"
	"golang.org/x/text/unicode/norm"

	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/bucket/tree"
)

// fileFilter selects files of a folder.
type fileFilter struct{ exclude, include []string }

// checkPatterns returns an error if a pattern is malformed.
func (f fileFilter) checkPatterns() error {
	for _, p := range append(f.exclude, f.include...) {
		if !doublestar.ValidatePattern(p) {
			return cli.WrongUsage(fmt.Errorf("pattern %q cannot be read", p), "such as *.tmp, cache/** or [0-9].txt")
		}
	}
	return nil
}

// acceptsName reports whether the filter selects a file. A pattern without a slash matches names in any folder.
func (f fileFilter) acceptsName(name string) bool {
	matches := func(patterns []string) bool {
		for _, p := range patterns {
			what := name
			if !strings.Contains(p, "/") {
				what = path.Base(name)
			}
			if doublestar.MatchUnvalidated(p, what) || doublestar.MatchUnvalidated(p+"/**", name) || doublestar.MatchUnvalidated("**/"+p+"/**", name) {
				return true
			}
		}
		return false
	}
	return matches(f.include) || !matches(f.exclude)
}

// uploadOf returns the upload of a file on this machine.
func uploadOf(file, to string, info fs.FileInfo) bucket.Upload {
	return bucket.Upload{
		Entry: tree.Entry{
			Path: to, Size: info.Size(), Modified: info.ModTime(), Executable: info.Mode()&0o100 != 0, Type: mime.TypeByExtension(path.Ext(to)),
		},
		Open: func() (io.ReadCloser, error) { return os.Open(file) },
	}
}

// folderFiles returns the files and links in a folder. For each one that a bucket cannot hold, it calls leave with
// the reason.
func folderFiles(dir string, f fileFilter, within func(string) string, leave func(name, why string)) ([]bucket.Upload, error) {
	var found []bucket.Upload
	taken := map[string]bool{}
	err := filepath.WalkDir(dir, func(file string, d fs.DirEntry, err error) error {
		rel, relErr := filepath.Rel(dir, file)
		if relErr != nil {
			return relErr
		}
		name := filepath.ToSlash(rel)
		if err != nil {
			if name == "." {
				return err
			}
			leave(name, errors.Unwrap(err).Error())
			if d != nil && d.IsDir() {
				return fs.SkipDir
			}
			return nil
		}
		if name == "." || d.IsDir() || !f.acceptsName(name) {
			return nil
		}
		clean, err := tree.CleanPath(within(name))
		if err != nil {
			leave(name, err.Error())
			return nil
		}
		if taken[clean] {
			leave(name, "another file has that name, with its accents written in another way")
			return nil
		}
		info, err := d.Info()
		if err != nil {
			leave(name, "it is gone")
			return nil //nolint:nilerr // it is left out
		}
		taken[clean] = true
		switch {
		case info.Mode().IsRegular():
			found = append(found, uploadOf(file, within(name), info))
		case info.Mode()&fs.ModeSymlink != 0:
			target, err := os.Readlink(file)
			if err != nil || linkEscapes(name, target) {
				leave(name, "the link leads out of the folder")
				return nil //nolint:nilerr // it is left out
			}
			found = append(found, bucket.Upload{Entry: tree.Entry{Path: within(name), Kind: tree.Link, Target: target, Modified: info.ModTime()}})
		default:
			leave(name, "it is neither a file nor a link")
		}
		return nil
	})
	return found, err
}

// linkEscapes reports whether a link with that name leads out of the folder.
func linkEscapes(name, target string) bool {
	return filepath.IsAbs(target) || !filepath.IsLocal(filepath.Join(filepath.Dir(filepath.FromSlash(name)), target))
}

// localFolder is a folder on this machine into which files of a bucket are copied. It never writes outside of the
// folder.
type localFolder struct{ root *os.Root }

func openLocalFolder(dir string) (*localFolder, error) {
	if err := os.MkdirAll(dir, 0o777); err != nil {
		return nil, err
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, err
	}
	return &localFolder{root}, nil
}

// findName returns a normalized name with its accents written as the folder has them, as far as it has the name.
func (l *localFolder) findName(name string) string {
	if norm.NFD.IsNormalString(name) {
		return name
	}
	found := "."
	for part := range strings.SplitSeq(name, "/") {
		if _, err := l.root.Lstat(filepath.FromSlash(path.Join(found, part))); err != nil {
			children, _ := fs.ReadDir(l.root.FS(), found) // it may not exist yet
			if i := slices.IndexFunc(children, func(c fs.DirEntry) bool { return tree.Normalize(c.Name()) == part }); i >= 0 {
				part = children[i].Name()
			}
		}
		found = path.Join(found, part)
	}
	return found
}

// partSuffix ends the names of incomplete files.
const partSuffix = ".floe-part"

// writeVersion writes a file or link of a bucket to a name. It replaces any file there.
func (l *localFolder) writeVersion(ctx context.Context, b *bucket.Bucket, v tree.Version, name string) error {
	name = filepath.FromSlash(name)
	if err := l.root.MkdirAll(filepath.Dir(name), 0o777); err != nil {
		return err
	}
	part := name + partSuffix
	if err := l.root.Remove(part); err != nil && !errors.Is(err, fs.ErrNotExist) { // from an interrupted copy
		return err
	}
	if v.Kind == tree.Link {
		if linkEscapes(name, v.Target) {
			return fmt.Errorf("%s: the link leads out of the folder, to %s", cli.QuoteUnprintable(v.Path), cli.QuoteUnprintable(v.Target))
		}
		if err := l.root.Symlink(v.Target, part); err != nil {
			return err
		}
		return l.root.Rename(part, name)
	}
	c, err := b.Content(ctx, v)
	if err != nil {
		return err
	}
	mode := fs.FileMode(0o666)
	if v.Executable {
		mode = 0o777
	}
	f, err := l.root.OpenFile(part, os.O_CREATE|os.O_EXCL|os.O_WRONLY, mode)
	if err != nil {
		return err
	}
	_, err = c.WriteTo(ctx, f, 0, c.Size())
	if err == nil {
		err = f.Sync()
	}
	err = errors.Join(err, f.Close())
	if err == nil {
		err = l.root.Chtimes(part, time.Time{}, v.Modified)
	}
	if err == nil {
		err = l.root.Rename(part, name)
	}
	if err != nil {
		return errors.Join(fmt.Errorf("%s: %w", cli.QuoteUnprintable(v.Path), err), l.root.Remove(part))
	}
	return nil
}

// hasVersion reports whether the folder already has a version of a file. It compares sizes and times, not contents.
func (l *localFolder) hasVersion(v tree.Version, name string) bool {
	info, err := l.root.Lstat(filepath.FromSlash(name))
	if err != nil {
		return false
	}
	if v.Kind == tree.Link {
		target, err := l.root.Readlink(filepath.FromSlash(name))
		return err == nil && target == v.Target
	}
	return info.Mode().IsRegular() && info.Size() == v.Size && info.ModTime().Equal(v.Modified) && (info.Mode()&0o100 != 0) == v.Executable
}

// Close closes the folder.
func (l *localFolder) Close() error { return l.root.Close() }
