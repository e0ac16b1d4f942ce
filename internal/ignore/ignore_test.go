package ignore

import (
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"
)

// skips reports whether rules leave out the file at a path.
func skips(r Rules, name string) bool {
	for i, c := range name {
		if c == '/' {
			r = r.Enter(name[:i])
		}
	}
	return r.SkipsFile(name)
}

var names = []string{
	"a.tmp", "a.txt", "#a", "!a", "a b ", "{a,b}", "7", "build/a.txt", "cache/a.txt", "cache/deep/keep", "doc/cache", "doc/build/a.tmp", "doc/x/y/a.txt",
}

func TestPatternsMeanWhatTheyMeanToGit(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	git := func(args ...string) string {
		cmd := exec.CommandContext(t.Context(), "git", args...)
		cmd.Dir, cmd.Env = dir, []string{"GIT_CONFIG_NOSYSTEM=1"}
		out, err := cmd.Output()
		if err != nil {
			t.Fatal(err)
		}
		return string(out)
	}
	git("init", "-q")
	for _, name := range names {
		os.MkdirAll(filepath.Join(dir, path.Dir(name)), 0o700)
		os.WriteFile(filepath.Join(dir, name), nil, 0o600)
	}
	for _, file := range []string{
		"*.tmp", "cache", "cache/", "/build", "build/", "doc/build", "**/build", "doc/**/a.txt", "cache/**", "cache/*", "doc/*/a.*", "#a", `\#a`, `\!a`,
		"a.txt  ", `a b\ `, "{a,b}", "[[:digit:]]", "[!a]", "?.t[mx]?", "*\n!*.txt", "*\n!*/\n!*.txt", "cache/\n!keep", "cache/**\n!cache/deep/\n!keep", "!a.txt\n*.txt",
	} {
		os.WriteFile(filepath.Join(dir, ".git", "info", "exclude"), []byte(file), 0o600)
		kept := strings.Split(git("ls-files", "-z", "--others", "--exclude-standard"), "\x00")
		r, err := Rules{}.WithFile("", []byte(file))
		if err != nil {
			t.Fatalf("%q: %v", file, err)
		}
		for _, name := range names {
			if got, want := skips(r, name), !slices.Contains(kept, name); got != want {
				t.Errorf("%q leaves out %q: got %t, want %t", file, name, got, want)
			}
		}
	}
}

func TestFileAsEditorsSaveIt(t *testing.T) {
	t.Parallel()
	wide := []byte{0xff, 0xfe}
	for _, c := range utf16.Encode([]rune("caf\u00e9\r\nb\r\n")) {
		wide = append(wide, byte(c), byte(c>>8))
	}
	for _, file := range []string{"caf\u00e9\nb", "\ufeffcaf\u00e9\r\nb\r\n", "cafe\u0301\rb\r", "\n# note\ncaf\u00e9 \t\nb\n\n", string(wide)} {
		r, err := Rules{}.WithFile("in", []byte(file))
		if err != nil || !skips(r, "in/cafe\u0301") || !skips(r, "in/b") || skips(r, "b") {
			t.Errorf("%q: got %+v, %v", file, r, err)
		}
	}
}

func TestIncludeReachesIntoExcludedFolders(t *testing.T) {
	t.Parallel()
	r, err := New([]string{"*"}, []string{"*.{txt,md}", "cache/deep/"})
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]bool{"doc/x/y/a.txt": false, "cache/deep/keep": false, "doc/cache": true} {
		if got := skips(r, name); got != want {
			t.Errorf("%s: got %t, want %t", name, got, want)
		}
	}
}

func TestPatternsThatMatchNothingAreRefused(t *testing.T) {
	t.Parallel()
	for _, text := range []string{"", "/", "./build", "a//b", "../a", "[a", `a\`, "[[:punct:]]"} {
		if _, err := New([]string{text}, nil); err == nil {
			t.Errorf("%q: got no error", text)
		}
	}
}

func TestFlagMatchesAtAnyDepth(t *testing.T) {
	t.Parallel()
	for text, want := range map[string][2]bool{".ssh/*": {true, true}, ".ssh/id": {true, true}, "/.ssh/*": {true, false}} {
		r, err := New([]string{text}, nil)
		if got := [2]bool{skips(r, ".ssh/id"), skips(r, "ann/.ssh/id")}; err != nil || got != want {
			t.Errorf("%q leaves out at the top and below: got %v, %v, want %v", text, got, err, want)
		}
	}
}
