package s3

import (
	"encoding/base64"
	"slices"
	"strconv"
	"strings"

	"github.com/floe-storage/floe/node/bucket/tree"
)

// An object in parts keeps the checksums of its parts, one behind the other, in a few properties. One with more parts than fit
// there has none: about 3,000 with CRC32, and 380 with SHA-256.

const (
	partSumsPrefix = propertyPrefix + "part-sums-"
	maxPartSums    = 8 // properties
)

func setPartSums(x *tree.Entry, parts []uploadedPart) {
	var sums []byte
	for _, p := range parts {
		sums = append(sums, decodeSum(p.Sum.Value)...)
	}
	pieces := slices.Collect(slices.Chunk([]byte(base64.StdEncoding.EncodeToString(sums)), tree.MaxProperty))
	if len(pieces) > maxPartSums || len(x.Properties)+len(pieces) > tree.MaxProperties {
		return
	}
	for i, piece := range pieces {
		setProperty(x, partSumsPrefix+strconv.Itoa(i), string(piece))
	}
}

// partSumsOf returns the checksums of an object's parts. They have no values if the object has not kept them.
func partSumsOf(x tree.Entry, parts int) []objectChecksum {
	var text strings.Builder
	for i := range maxPartSums {
		text.WriteString(propertyOf(x, partSumsPrefix+strconv.Itoa(i)))
	}
	whole, raw, sums := checksumOf(x), decodeSum(text.String()), make([]objectChecksum, parts)
	if whole.value == "" || len(raw) != parts*whole.algorithm.New().Size() {
		return sums
	}
	for i := range sums {
		size := len(raw) / parts
		sums[i] = objectChecksum{whole.algorithm, base64.StdEncoding.EncodeToString(raw[i*size:][:size]), whole.kind}
	}
	return sums
}
