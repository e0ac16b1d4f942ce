package bucket

import (
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/floe-storage/floe/node/bucket/tree"
)

// folderFiles leaves out links that lead out of the folder and names that a bucket cannot have, and gives the reason.
// It finds all other files. This bucket normalizes names, so two files would have the same one.
func TestFolderFiles(t *testing.T) {
	t.Parallel()
	if runtime.GOOS != "linux" {
		t.Skip("other systems do not keep such names")
	}
	dir := t.TempDir()
	outside := filepath.Join(t.TempDir(), "secret")
	for _, path := range []string{outside, filepath.Join(dir, "a.txt"), filepath.Join(dir, "line\nbreak"), filepath.Join(dir, "latin \xe9"), filepath.Join(dir, "cafe\u0301"), filepath.Join(dir, "caf\u00e9")} {
		if err := os.WriteFile(path, []byte("x"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	deep := dir // a path of 1,025 bytes
	for len(deep)-len(dir) < tree.MaxPath-200 {
		deep = filepath.Join(deep, strings.Repeat("d", 199))
	}
	if err := os.MkdirAll(deep, 0o700); err != nil {
		t.Fatal(err)
	}
	long := filepath.Join(deep, strings.Repeat("f", tree.MaxPath+1-len(deep)+len(dir)))
	if err := os.WriteFile(long, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for name, target := range map[string]string{"inside": "a.txt", "absolute": outside, "above": "../secret", "round about": "a/../../secret"} {
		if err := os.Symlink(target, filepath.Join(dir, name)); err != nil {
			t.Fatal(err)
		}
	}
	left := map[string]string{}
	found, err := folderFiles(dir, fileFilter{}, tree.Normalize, func(name, why string) { left[name] = why })
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, u := range found {
		names = append(names, u.Path)
	}
	if want := []string{"a.txt", "caf\u00e9", "inside"}; !slices.Equal(names, want) {
		t.Errorf("got %q, want %q", names, want)
	}
	rel, err := filepath.Rel(dir, long)
	if err != nil {
		t.Fatal(err)
	}
	for name, why := range map[string]string{
		"absolute": "leads out", "above": "leads out", "round about": "leads out", "line\nbreak": "control character", "latin \xe9": "UTF-8", rel: "1025 bytes", "caf\u00e9": "accents",
	} {
		if !strings.Contains(left[name], why) {
			t.Errorf("%.40q: got the reason %q, want %q", name, left[name], why)
		}
	}
}

// Nothing is written outside of the target folder, whatever the bucket contains.
func TestNothingIsWrittenOutside(t *testing.T) {
	t.Parallel()
	parent := t.TempDir()
	outside := filepath.Join(parent, "outside")
	if err := os.MkdirAll(outside, 0o700); err != nil {
		t.Fatal(err)
	}
	dir := filepath.Join(parent, "target")
	folder, err := openLocalFolder(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer folder.Close()
	if err := os.Symlink(outside, filepath.Join(dir, "way out")); err != nil { // left by another program
		t.Fatal(err)
	}
	link := func(path, target string) tree.Version {
		return tree.Version{Entry: tree.Entry{Path: path, Kind: tree.Link, Target: target}}
	}
	for name, v := range map[string]tree.Version{
		"up": link("up", "../outside"), "absolute": link("absolute", outside), "a/b": link("a/b", "../../outside"),
		"way out/x": link("way out/x", "y"), "../outside/x": link("../outside/x", "y"),
	} {
		if err := folder.writeVersion(t.Context(), nil, v, name); err == nil {
			t.Errorf("%s -> %s: got no error", name, v.Target)
		}
	}
	if err := folder.writeVersion(t.Context(), nil, link("fine", "a/b"), "fine"); err != nil {
		t.Errorf("a link within the folder: %v", err)
	}
	var there []string
	err = filepath.WalkDir(outside, func(path string, _ fs.DirEntry, err error) error {
		there = append(there, path)
		return err
	})
	if err != nil || len(there) != 1 {
		t.Errorf("outside there is now %q (%v)", there, err)
	}
}
