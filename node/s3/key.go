package s3

import (
	"strings"
	"unicode/utf8"

	"github.com/floe-storage/floe/node/bucket/tree"
	"github.com/floe-storage/floe/node/s3/s3error"
)

// Most keys are paths of the bucket. Some are not, such as "folder/", by which programs make an empty folder, or
// "a//b". Their paths have escapes, which pathOf writes and keyOf reads:
//
//	%     as a whole part: an empty part
//	%XX   a control character, a dot in the parts . and .. or in the name of the bucket's own folder, or a percent
//	      sign that would look like an escape

const (
	maxKey     = 1024 // bytes
	emptyPart  = "%"
	ownFolder  = ".floe"
	escapedDot = "%2E"
)

// pathOf returns the path at which an object is stored.
func pathOf(key string) (string, error) {
	if len(key) > maxKey {
		return "", s3error.ErrKeyTooLong
	}
	if !utf8.ValidString(key) || leadsOut(key) {
		return "", s3error.ErrInvalidKey
	}
	parts := strings.Split(key, "/")
	for i, part := range parts {
		switch {
		case part == "":
			parts[i] = emptyPart
		case part == emptyPart:
			parts[i] = "%25"
		case part == "." || part == ".." || i == 0 && part == ownFolder:
			parts[i] = strings.ReplaceAll(part, ".", escapedDot)
		default:
			parts[i] = escapePart(part)
		}
	}
	path, err := tree.CleanPath(strings.Join(parts, "/"))
	if err != nil {
		return "", s3error.ErrInvalidKey
	}
	return path, nil
}

// leadsOut reports whether a key, read as a path, leads out of the bucket or names the bucket itself.
func leadsOut(key string) bool {
	depth := 0
	for part := range strings.SplitSeq(key, "/") {
		switch part {
		case "", ".":
		case "..":
			if depth--; depth < 0 {
				return true
			}
		default:
			depth++
		}
	}
	return depth == 0
}

const hexadecimal = "0123456789ABCDEF"

func escapePart(part string) string {
	var b strings.Builder
	for i := range len(part) {
		c := part[i]
		_, escape := readEscape(part[i:])
		if c >= ' ' && c != 0x7f && !escape {
			b.WriteByte(c)
			continue
		}
		b.Write([]byte{'%', hexadecimal[c>>4], hexadecimal[c&15]})
	}
	return b.String()
}

// readEscape reads an escape at the beginning of a text. It returns false if there is none that escapePart writes.
func readEscape(text string) (byte, bool) {
	if len(text) < 3 || text[0] != '%' {
		return 0, false
	}
	high, low := strings.IndexByte(hexadecimal, text[1]), strings.IndexByte(hexadecimal, text[2])
	if high < 0 || low < 0 {
		return 0, false
	}
	c := byte(high<<4 | low)
	return c, c < ' ' || c == 0x7f || c == '%' || c == '.'
}

// keyOf returns the key of an object. If its path is normalized, letters with accents may have been written in another
// form. The file then has the original key as a property.
func keyOf(x tree.Entry) string {
	if original := propertyOf(x, propertyKey); original != "" {
		if path, err := pathOf(original); err == nil && (path == x.Path || x.Normalized && tree.Normalize(path) == x.Path) {
			return original
		}
	}
	if !strings.Contains(x.Path, "%") {
		return x.Path
	}
	parts := strings.Split(x.Path, "/")
	for i, part := range parts {
		if part == emptyPart {
			parts[i] = ""
			continue
		}
		var b strings.Builder
		for at := 0; at < len(part); at++ {
			c, escape := readEscape(part[at:])
			if !escape {
				b.WriteByte(part[at])
				continue
			}
			b.WriteByte(c)
			at += 2
		}
		parts[i] = b.String()
	}
	return strings.Join(parts, "/")
}
