package s3

import (
	"net/http"
	"strings"
	"time"

	"github.com/floe-storage/floe/node/bucket/tree"
	"github.com/floe-storage/floe/node/s3/s3error"
)

// copyPrefix begins the names of the headers with conditions on the source of a copy.
const copyPrefix = "X-Amz-Copy-Source-"

// checkConditions checks the conditions of a request on an object that it reads. prefix is copyPrefix or "".
func checkConditions(h http.Header, prefix string, v tree.Version) error {
	tag, written := tagOf(v.Entry), v.Written.Truncate(time.Second)
	if wanted := h.Get(prefix + "If-Match"); wanted != "" {
		if !hasStrongTag(wanted, tag) {
			return s3error.ErrPreconditionFailed.With("Condition", "If-Match")
		}
	} else if at, err := http.ParseTime(h.Get(prefix + "If-Unmodified-Since")); err == nil && written.After(at) {
		return s3error.ErrPreconditionFailed.With("Condition", "If-Unmodified-Since")
	}
	unchanged := s3error.ErrNotModified
	if prefix != "" {
		unchanged = s3error.ErrPreconditionFailed
	}
	if unwanted := h.Get(prefix + "If-None-Match"); unwanted != "" {
		if hasTag(unwanted, tag) {
			return unchanged
		}
	} else if at, err := http.ParseTime(h.Get(prefix + "If-Modified-Since")); err == nil && !written.After(at) {
		return unchanged
	}
	return nil
}

// isRangeCurrent reports whether the range of a request is meant for a version. If not, the client gets all of it.
func isRangeCurrent(h http.Header, v tree.Version) bool {
	validator := h.Get("If-Range")
	return validator == "" || validator == tagOf(v.Entry) || validator == formatModified(v)
}

// hasTag reports whether a list of entity tags has a tag, or its weak form.
func hasTag(list, tag string) bool { return hasStrongTag(strings.ReplaceAll(list, "W/", ""), tag) }

// hasStrongTag reports whether a list of entity tags has a tag. Some clients send tags without quotes.
func hasStrongTag(list, tag string) bool {
	for got := range strings.SplitSeq(list, ",") {
		got = strings.TrimSpace(got)
		if got == "*" || strings.Trim(got, `"`) == strings.Trim(tag, `"`) {
			return true
		}
	}
	return false
}

// writeCondition returns the condition under which an object may be replaced; nil: none.
func writeCondition(h http.Header) (func(tree.Version, bool) error, error) {
	wanted, unwanted := h.Get("If-Match"), h.Get("If-None-Match")
	switch {
	case wanted == "" && unwanted == "":
		return nil, nil
	case wanted != "" && unwanted != "", unwanted != "" && unwanted != "*":
		return nil, s3error.ErrHeaderNotImplemented.With("Header", "If-None-Match")
	}
	return func(now tree.Version, there bool) error {
		switch {
		case wanted != "" && !there:
			return s3error.ErrNoSuchKey
		case wanted != "" && !hasStrongTag(wanted, tagOf(now.Entry)):
			return s3error.ErrPreconditionFailed.With("Condition", "If-Match")
		case unwanted != "" && there:
			return s3error.ErrPreconditionFailed.With("Condition", "If-None-Match")
		}
		return nil
	}, nil
}
