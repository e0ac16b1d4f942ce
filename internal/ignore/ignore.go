// Package ignore decides which files patterns leave out. Patterns mean what they mean in a .gitignore file.
//
// Besides, a pattern from the command line can have alternatives in braces, and matches at any depth unless it begins with a
// slash. One that includes takes a file back even from a folder that is excluded. Patterns and names are compared in one
// Unicode form.
//
// # Sources
//
//	gitignore(5), section "Pattern format"
package ignore

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/bmatcuk/doublestar/v4"
	"golang.org/x/text/unicode/norm"

	"github.com/floe-storage/floe/textfile"
)

type pattern struct {
	glob        string
	folder      string // with a slash at its end, or empty: the pattern is about what is in it
	isAnchored  bool   // it is about the whole path from there on, and not about the last name
	onlyFolders bool
	takesBack   bool
}

// classes are the named sets of characters that a bracket can have.
var classes = strings.NewReplacer(
	"[:alnum:]", "a-zA-Z0-9", "[:alpha:]", "a-zA-Z", "[:digit:]", "0-9", "[:lower:]", "a-z", "[:upper:]", "A-Z",
	"[:xdigit:]", "0-9a-fA-F", "[:blank:]", " \t", "[:space:]", " \t",
)

func parsePattern(text, folder string) (pattern, error) {
	p := pattern{folder: norm.NFC.String(folder)}
	glob := classes.Replace(norm.NFC.String(text))
	glob, p.takesBack = strings.CutPrefix(glob, "!")
	glob, p.onlyFolders = strings.CutSuffix(glob, "/")
	p.isAnchored = strings.Contains(glob, "/")
	p.glob = strings.TrimPrefix(glob, "/")
	if strings.HasSuffix(p.glob, "/**") {
		p.glob += "/*" // what is in a folder, and not the folder
	}
	isNoName := func(part string) bool { return part == "" || part == "." || part == ".." }
	if slices.ContainsFunc(strings.Split(p.glob, "/"), isNoName) {
		return p, fmt.Errorf("pattern %q matches no name; /build is the one at the top, and build any", text)
	}
	if !doublestar.ValidatePattern(p.glob) || strings.Contains(p.glob, "[:") && strings.Contains(p.glob, ":]") {
		return p, fmt.Errorf("pattern %q cannot be read", text)
	}
	return p, nil
}

func (p *pattern) matches(name string, isFolder bool) bool {
	name, isInside := strings.CutPrefix(name, p.folder)
	if !isInside || p.onlyFolders && !isFolder {
		return false
	}
	if !p.isAnchored {
		name = path.Base(name)
	}
	return doublestar.MatchUnvalidated(p.glob, name)
}

// Rules decide about the files and folders in one folder. The zero value leaves nothing out.
type Rules struct {
	files, excludes, includes []pattern // a later one comes before an earlier one, and a flag before a file

	isExcluded, isIncluded bool // the folder itself
}

// New returns the rules for the top folder, from the patterns of a command line.
func New(exclude, include []string) (r Rules, err error) {
	if r.excludes, err = parseFlags(exclude); err != nil {
		return r, err
	}
	r.includes, err = parseFlags(include)
	if slices.ContainsFunc(r.includes, func(p pattern) bool { return p.takesBack }) {
		return r, fmt.Errorf("a pattern that includes cannot begin with %q", "!")
	}
	return r, err
}

func parseFlags(texts []string) (all []pattern, err error) {
	all = make([]pattern, len(texts))
	for i, text := range texts {
		if all[i], err = parsePattern(text, ""); err != nil {
			return nil, err
		}
		if all[i].isAnchored && !strings.HasPrefix(strings.TrimPrefix(text, "!"), "/") { // scripts rely on it to keep files secret
			all[i].glob = "**/" + all[i].glob
		}
	}
	return all, nil
}

// WithFile returns the rules with the patterns of a file in a folder; "" is the top one. The file may have a byte order
// mark, be in UTF-16, and have the line ends of any system.
func (r Rules) WithFile(folder string, file []byte) (Rules, error) {
	if folder != "" {
		folder += "/"
	}
	r.files = slices.Clip(r.files)
	text := strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(string(textfile.Decode(file)))
	for i, line := range strings.Split(text, "\n") {
		trimmed := strings.TrimRight(line, " \t")
		if backslashes := len(trimmed) - len(strings.TrimRight(trimmed, `\`)); backslashes%2 == 1 && trimmed != line {
			trimmed = line[:len(trimmed)+1]
		}
		if trimmed == "" || trimmed[0] == '#' {
			continue
		}
		p, err := parsePattern(strings.NewReplacer(`\{`, `\{`, `\}`, `\}`, `\\`, `\\`, "{", `\{`, "}", `\}`).Replace(trimmed), folder)
		if err != nil {
			return r, fmt.Errorf("line %d: %w", i+1, err)
		}
		r.files = append(r.files, p)
	}
	return r, nil
}

// decide returns the rules as they are for something in the folder.
func (r Rules) decide(name string, isFolder bool) Rules {
	if len(r.files)+len(r.excludes) == 0 {
		return r
	}
	name = norm.NFC.String(name)
	r.isIncluded = r.isIncluded || slices.ContainsFunc(r.includes, func(p pattern) bool { return p.matches(name, isFolder) })
	if r.isExcluded {
		return r
	}
	for _, patterns := range [][]pattern{r.excludes, r.files} {
		for i := len(patterns) - 1; i >= 0; i-- {
			if patterns[i].matches(name, isFolder) {
				r.isExcluded = !patterns[i].takesBack
				return r
			}
		}
	}
	return r
}

// SkipsFile reports whether a file or link in the folder is left out. name is its path from the top folder.
func (r Rules) SkipsFile(name string) bool { return r.decide(name, false).SkipsFolder() }

// Enter returns the rules for a folder in the folder. name is its path from the top folder.
func (r Rules) Enter(name string) Rules { return r.decide(name, true) }

// SkipsFolder reports whether the folder itself is left out.
func (r Rules) SkipsFolder() bool { return r.isExcluded && !r.isIncluded }

// SkipsAll reports whether the folder is left out with all that can be in it.
func (r Rules) SkipsAll() bool { return r.isExcluded && len(r.includes) == 0 }
