package tree

import (
	"slices"
	"strings"
)

// Query selects files by their paths, like S3's list requests.
type Query struct {
	Prefix string // only paths that start with this text
	// Delimiter, unless empty, groups paths that are equal up to its first place after the prefix. With a slash, a
	// query lists one folder.
	Delimiter string
	After     string // only paths and groups that sort after this text, by their bytes
	Limit     int    // the most files and groups to return; 0: all
}

// Page is the result of a query.
type Page struct {
	Files  []Version // ordered by path
	Groups []string  // the common starts of grouped paths, with the delimiter
	Next   string    // Query.After for the next page; "": this is the last page
}

// List returns the files that a query selects.
func (t *Tree) List(q Query) (p Page) {
	var at *history
	seek := func(text string) (string, bool) {
		at = t.firstFrom(text)
		if at == nil {
			return "", false
		}
		return at.entry.Path, true
	}
	next := func() (string, bool) { return seek(at.entry.Path + "\x00") }
	p.Groups, p.Next = q.walk(seek, next, func() { p.Files = append(p.Files, at.version()) })
	return p
}

// Selection is the result of a query on names.
type Selection struct {
	Names  []int    // positions
	Groups []string // as in Page
	Next   string   // as in Page
}

// Select returns which names a query selects. They must be sorted, UTF-8 and not empty.
func (q Query) Select(names []string) (s Selection) {
	at := 0
	moveTo := func(to int) (string, bool) {
		at = to
		if at == len(names) {
			return "", false
		}
		return names[at], true
	}
	seek := func(text string) (string, bool) {
		to, _ := slices.BinarySearch(names, text)
		return moveTo(to)
	}
	s.Groups, s.Next = q.walk(seek, func() (string, bool) { return moveTo(at + 1) }, func() { s.Names = append(s.Names, at) })
	return s
}

// walk goes through sorted names. seek moves to the first name that does not sort before a text, and next to the following
// one. walk calls take at each name that the query selects.
func (q Query) walk(seek func(string) (string, bool), next func() (string, bool), take func()) (groups []string, after string) {
	last, count := "", 0
	for name, ok := seek(max(q.Prefix, q.After)); ok && strings.HasPrefix(name, q.Prefix); {
		i := strings.Index(name[len(q.Prefix):], q.Delimiter)
		isGroup := q.Delimiter != "" && i >= 0
		if isGroup {
			name = name[:len(q.Prefix)+i+len(q.Delimiter)]
		}
		if name > q.After {
			if q.Limit > 0 && count == q.Limit {
				return groups, last
			}
			last = name
			count++
			if isGroup {
				groups = append(groups, name)
			} else {
				take()
			}
		}
		if isGroup {
			name, ok = seek(afterPrefix(name))
		} else {
			name, ok = next()
		}
	}
	return groups, ""
}

// afterPrefix returns the first text that sorts after all texts with a prefix. The prefix must be UTF-8 and not
// empty.
func afterPrefix(text string) string {
	return text[:len(text)-1] + string([]byte{text[len(text)-1] + 1})
}
