package tree

import (
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"
)

// MaxPath is the length of the longest path in bytes, as in S3.
const MaxPath = 1024

// reservedFolder is the folder in which a bucket keeps its own files, beside the user's.
const reservedFolder = ".floe"

// ErrPath says that a text is not a valid path for a file in a bucket.
var ErrPath = errors.New("not a path in a bucket")

// Normalize returns a path in Unicode's form NFC, in which format 1 keeps it.
func Normalize(path string) string { return norm.NFC.String(path) }

// CleanPath returns a text as a path. A path is its bytes: two ways to write a letter with an accent make two paths. The
// error is an [ErrPath] that says what is wrong with the text.
func CleanPath(text string) (string, error) {
	refuse := func(why string) (string, error) { return "", fmt.Errorf("%w: %q %s", ErrPath, shortenPath(text), why) }
	switch {
	case text == "":
		return refuse("is empty")
	case len(text) > MaxPath:
		return refuse(fmt.Sprintf("has %d bytes, at most %d are possible", len(text), MaxPath))
	case !utf8.ValidString(text):
		return refuse("is not UTF-8")
	case strings.HasPrefix(text, "/"):
		return refuse("begins with a slash")
	}
	for _, r := range text {
		if r < ' ' || r == 0x7f {
			return refuse("contains a control character")
		}
	}
	first := true
	for part := range strings.SplitSeq(text, "/") {
		switch {
		case part == "":
			return refuse("has an empty part")
		case part == "." || part == "..":
			return refuse("has a part that is " + part)
		case first && part == reservedFolder:
			return refuse("is in " + reservedFolder + ", which is the bucket's own")
		}
		first = false
	}
	return text, nil
}

// shortenPath shortens a very long path for an error message.
func shortenPath(text string) string {
	const most = 100
	if len(text) <= most {
		return text
	}
	return strings.ToValidUTF8(text[:most], "") + "…"
}
