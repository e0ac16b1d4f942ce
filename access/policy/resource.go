package policy

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/floe-storage/floe/shard/bcs"
)

// Resource says what a reader wants to open. Its first byte is its kind:
//
//	1 random   16   one file; says nothing to the rules
//	2 object   32   a blob object of the ledger, for the rule "blob owner"
//	3 day      u64  all files of a day, for the rule "subscription"; the day's start in ms since 1970
//
// Some files of a day have a named day: 2 ‖ "floe/day" ‖ the day's start u64 ‖ name 16. It has the form of an object, so
// that programs which know only the three kinds open such files, too.
type Resource string

const (
	kindRandom byte = 1
	kindObject byte = 2
	kindDay    byte = 3

	randomSize = 16
	daySize    = 8
	dayLength  = 24 * 60 * 60 * 1000 // ms

	namedDayPrefix = string(rune(kindObject)) + "floe/day"

	// NameSize is the size of the name in a [NamedDayResource], in bytes.
	NameSize = 16
	// MaxResource is the size of the longest resource, in bytes.
	MaxResource = 1 + 32
)

// ErrResource says that bytes are not a resource.
var ErrResource = errors.New("policy: invalid resource")

// NewResource returns a resource for one file that nothing else has. Errors come from random only.
func NewResource(random io.Reader) (Resource, error) {
	var b [1 + randomSize]byte
	b[0] = kindRandom
	if _, err := io.ReadFull(random, b[1:]); err != nil {
		return "", fmt.Errorf("policy: read randomness: %w", err)
	}
	return Resource(b[:]), nil
}

// ObjectResource returns the resource that stands for a blob object.
func ObjectResource(object ID) Resource { return Resource(append([]byte{kindObject}, object[:]...)) }

// DayResource returns the resource that stands for all files of a day. at is a moment of the day, in ms since 1970.
func DayResource(at uint64) Resource {
	return Resource(binary.LittleEndian.AppendUint64([]byte{kindDay}, at-at%dayLength))
}

// NamedDayResource returns a resource that stands for some files of a day. Rules treat it like the [DayResource], but each
// name has another key.
func NamedDayResource(at uint64, name [NameSize]byte) Resource {
	return Resource(namedDayPrefix) + DayResource(at)[1:] + Resource(name[:])
}

// ParseResource returns b as a resource. If it is none, the error is [ErrResource].
func ParseResource(b []byte) (Resource, error) {
	r := Resource(b)
	_, _, isDay := r.Day()
	if len(b) == 1+randomSize && b[0] == kindRandom || len(b) == 1+len(ID{}) && b[0] == kindObject || isDay {
		return r, nil
	}
	return "", fmt.Errorf("%w of %d bytes", ErrResource, len(b))
}

// Object returns the blob object that the resource names, if it names one.
func (r Resource) Object() (ID, bool) {
	if len(r) != 1+len(ID{}) || r[0] != kindObject || r.isNamedDay() {
		return ID{}, false
	}
	return ID([]byte(r[1:])), true
}

func (r Resource) isNamedDay() bool {
	return len(r) == len(namedDayPrefix)+daySize+NameSize && strings.HasPrefix(string(r), namedDayPrefix)
}

// Day returns the day that the resource names, if it names one: from begin on and before end, in ms since 1970.
func (r Resource) Day() (begin, end uint64, ok bool) {
	switch {
	case r.isNamedDay():
		begin = binary.LittleEndian.Uint64([]byte(r[len(namedDayPrefix):]))
	case len(r) == 1+daySize && r[0] == kindDay:
		begin = binary.LittleEndian.Uint64([]byte(r[1:]))
	default:
		return 0, 0, false
	}
	return begin, begin + dayLength, begin%dayLength == 0 && begin+dayLength > begin
}

const identityTag = "floe/identity/1\x00"

// Identity returns the identity for which the network derives the key of a resource under a policy: the tag
// "floe/identity/1" ‖ 0, then the name of the network, the policy's ID and the resource, in BCS. No two of them share
// their bytes.
func Identity(network string, policy ID, r Resource) []byte {
	e := bcs.NewEncoder([]byte(identityTag))
	e.String(network)
	e.Fixed(policy[:])
	e.String(string(r))
	return e.Data()
}
