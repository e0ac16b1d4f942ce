package foldersync

import (
	"crypto/sha256"
	"fmt"
	"path"
	"regexp"
	"strings"
	"time"
)

const (
	// IgnoreFile is the name of the files with patterns of what to leave out.
	IgnoreFile = ".floeignore"
	// RemovedFolder is the folder at the top of a pair to which files go that were to be removed, and that no version has.
	RemovedFolder = ".floe-removed"

	partPrefix = ".floe-part-" // begins the names of incomplete files
	maxName    = 255           // bytes
	nameTime   = "2006-01-02 150405"
)

var conflictMark = regexp.MustCompile(` \(conflict \d{4}-\d\d-\d\d \d{6}( \d+)?\)`)

func isConflictCopy(name string) bool { return conflictMark.MatchString(nameOf(name)) }

// conflictName returns the first path for a conflict copy that is not taken, such as "notes (conflict 2026-12-26 140502).txt".
func conflictName(of string, now time.Time, isTaken func(string) bool) string {
	const longestExtension = 16
	name := nameOf(of)
	extension := path.Ext(name)
	if extension == name || len(extension) > longestExtension {
		extension = ""
	}
	for number := 1; ; number++ {
		mark := " (conflict " + now.Format(nameTime)
		if number > 1 {
			mark += fmt.Sprintf(" %d", number)
		}
		stem, end := strings.TrimSuffix(name, extension), mark+")"+extension
		stem = strings.ToValidUTF8(stem[:min(len(stem), maxName-len(end))], "")
		if copied := joinPath(parentOf(of), stem+end); !isTaken(copied) {
			return copied
		}
	}
}

// partName returns the path at which a content is written before it gets a path. It is the same in each run.
func partName(target string, content [32]byte) string {
	sum := sha256.Sum256(append(content[:], nameOf(target)...))
	return joinPath(parentOf(target), fmt.Sprintf("%s%x", partPrefix, sum[:partDigits/2]))
}

const partDigits = 24

func isPart(name string) bool {
	return strings.HasPrefix(name, partPrefix) && len(name) == len(partPrefix)+partDigits
}
