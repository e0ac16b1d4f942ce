package s3

import (
	"bytes"
	"encoding/xml"
	"errors"
	"io"
	"slices"

	"github.com/floe-storage/floe/node/s3/s3error"
)

// ruleChildren returns the names that an element of lifecycle rules may hold; none: it holds a value. "" is the document.
func ruleChildren(name string) string {
	switch name {
	case "":
		return "Rule"
	case "Rule":
		return "ID Prefix Filter Status Expiration NoncurrentVersionExpiration AbortIncompleteMultipartUpload"
	case "Filter", "And":
		return "Prefix Tag ObjectSizeGreaterThan ObjectSizeLessThan And"
	case "Tag":
		return "Key Value"
	case "Expiration":
		return "Date Days ExpiredObjectDeleteMarker"
	case "NoncurrentVersionExpiration":
		return "NoncurrentDays NewerNoncurrentVersions"
	case "AbortIncompleteMultipartUpload":
		return "DaysAfterInitiation"
	}
	return ""
}

// checkRuleShape returns an error if rules have what [xml.Unmarshal] skips without a word: text between elements, elements
// within a value, attributes, and all but the last of an element. <Filter>logs/</Filter> would cover every object.
func checkRuleShape(rules []byte) error {
	return checkElementShape(xml.NewDecoder(bytes.NewReader(rules)), "")
}

// checkElementShape reads the rest of an element.
func checkElementShape(d *xml.Decoder, name string) error {
	children, seen := ruleChildren(name), map[string]bool{}
	for {
		token, err := d.Token()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return s3error.ErrMalformedXML
		}
		switch t := token.(type) {
		case xml.EndElement:
			return nil
		case xml.CharData:
			if children != "" && len(bytes.TrimSpace(t)) > 0 {
				return s3error.ErrMalformedXML
			}
		case xml.StartElement:
			child := t.Name.Local
			isRepeated := seen[child] && child != "Rule" && child != "Tag"
			if isRepeated || !hasName(children, child) || slices.ContainsFunc(t.Attr, isNoNamespace) {
				return s3error.ErrMalformedXML
			}
			seen[child] = true
			if err := checkElementShape(d, child); err != nil {
				return err
			}
		}
	}
}

func isNoNamespace(a xml.Attr) bool { return a.Name.Space != "xmlns" && a.Name.Local != "xmlns" }
