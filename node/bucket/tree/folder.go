package tree

import (
	"iter"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"
)

// Child is a file, a link or a folder in a folder.
type Child struct {
	Name    string  // the last part of the path
	Folder  bool    // a folder, which has an entry or something in it
	Version Version // of a file or link
}

// Children returns the direct children of a folder, ordered by name; "" is the whole bucket. It returns false if
// there is no such folder. If a file and a folder have the same name, which S3 allows, it returns only the folder.
func (t *Tree) Children(folder string) ([]Child, bool) {
	prefix := folder + "/"
	if folder == "" {
		prefix = ""
	}
	var out []Child
	page := t.List(Query{Prefix: prefix, Delimiter: "/"})
	for _, group := range page.Groups {
		out = append(out, Child{Name: group[len(prefix) : len(group)-1], Folder: true})
	}
	for v := range t.Folders(prefix) {
		if name, _, _ := strings.Cut(v.Path[len(prefix):], "/"); name != "" {
			out = append(out, Child{Name: name, Folder: true})
		}
	}
	for _, v := range page.Files {
		if !t.HasFolder(v.Path) {
			out = append(out, Child{Name: v.Path[len(prefix):], Version: v})
		}
	}
	slices.SortFunc(out, func(a, b Child) int { return strings.Compare(a.Name, b.Name) })
	out = slices.CompactFunc(out, func(a, b Child) bool { return a.Name == b.Name })
	return out, folder == "" || t.HasFolder(folder)
}

// Folders yields the entries of the kind [Folder] whose paths start with a prefix, in order.
func (t *Tree) Folders(prefix string) iter.Seq[Version] { return versionsIn(t.folders, prefix) }

// LookupFolder returns the entry of the kind [Folder] at a path, which ends with a slash. It returns false if there is none.
func (t *Tree) LookupFolder(path string) (Version, bool) {
	item, ok := t.folders.Get(pathItem{path: path})
	if !ok {
		return Version{}, false
	}
	return item.latest.version(), true
}

// HasFolder reports whether a path has a folder, or anything below it.
func (t *Tree) HasFolder(path string) bool {
	for range t.Folders(path + "/") {
		return true
	}
	first := t.firstFrom(path + "/")
	return first != nil && strings.HasPrefix(first.entry.Path, path+"/")
}

// Find returns the path that a person means, who cannot see how letters with accents are written. Each part of the result
// is as given if the tree has a file or folder of that name, now or earlier. Otherwise it is the only name in its folder
// that looks the same, if there is one.
func (t *Tree) Find(path string) string {
	if norm.NFC.IsNormalString(path) && norm.NFD.IsNormalString(path) {
		return path
	}
	found := ""
	for part := range strings.SplitSeq(path, "/") {
		found += t.findName(found, part) + "/"
	}
	return strings.TrimSuffix(found, "/")
}

// findName is Find for one name in the folder with a prefix. Names that are there now come before earlier ones.
func (t *Tree) findName(prefix, name string) string {
	wanted := Normalize(name)
	for _, index := range []*pathIndex{t.present, t.all} {
		var alike []string
		index.AscendGreaterOrEqual(pathItem{path: prefix}, func(item pathItem) bool {
			rest, inside := strings.CutPrefix(item.path, prefix)
			child, _, _ := strings.Cut(rest, "/")
			if inside && !slices.Contains(alike, child) && Normalize(child) == wanted {
				alike = append(alike, child)
			}
			return inside
		})
		if len(alike) == 1 {
			return alike[0]
		}
		if len(alike) > 1 {
			break
		}
	}
	return name
}
