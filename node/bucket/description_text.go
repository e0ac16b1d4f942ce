package bucket

import (
	"crypto/ed25519"
	"encoding/base64"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"filippo.io/age"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/committee/ledgerrpc"
	"github.com/floe-storage/floe/internal/signedtext"
)

// The text of a description is an age identity file, so any age program can use it:
//
//	# floe bucket 2
//	# name: photos
//	# reader: age1…             for each reader besides the owner
//	# policy: 0x…               the policy whose readers can open the bucket, if it has one
//	# keep: 720h0m0s            the retention of earlier versions, unless they are kept for ever
//	# setting KEY: …            for each setting of a program, see setting.go
//	# …                         settings of later programs, which this one keeps
//	# recipient: age1…          of the newest key
//	# pool: 0x…
//	# height: 1234              of the ledger, when it was written
//	# signature: …              in base64: the owner's public key, and its signature of all lines above
//	# keys: …                   with a policy: the keys as an age file in base64, for the owner and the readers above
//	AGE-SECRET-KEY-1…           without one: the keys, the newest first; a public bucket has none
//
// Format 1 has only name, readers, policy and keys. A later format that this program must not misread has another number.
const (
	titleLine     = "# floe bucket "
	nameLine      = "# name: "
	readerLine    = "# reader: "
	policyLine    = "# policy: "
	keepLine      = "# keep: "
	recipientLine = "# recipient: "
	poolLine      = "# pool: "
	heightLine    = "# height: "
	signatureLine = "# signature: "
	keysLine      = "# keys: "

	unsignedFormat = 1
	signedFormat   = 2
)

// formatHead returns the lines that the owner signs.
func (d *bucketDescription) formatHead() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s%d\n%s%s\n", titleLine, d.format, nameLine, d.name)
	for _, r := range d.readers {
		fmt.Fprintln(&b, readerLine+r)
	}
	if d.policy != nil {
		fmt.Fprintf(&b, "%s%v\n", policyLine, d.policy.id)
	}
	if !d.isSigned() {
		return b.String()
	}
	if d.retention != KeepForever {
		fmt.Fprintf(&b, "%s%v\n", keepLine, d.retention)
	}
	for _, line := range d.settings {
		fmt.Fprintln(&b, line)
	}
	if d.recipient != "" {
		fmt.Fprintln(&b, recipientLine+d.recipient)
	}
	fmt.Fprintf(&b, "%s%v\n%s%d\n", poolLine, d.pool, heightLine, d.height)
	return b.String()
}

func (d *bucketDescription) formatText() string {
	var b strings.Builder
	b.WriteString(d.formatHead())
	if d.isSigned() {
		fmt.Fprintln(&b, signatureLine+d.signature)
	}
	for _, k := range d.keys {
		fmt.Fprintln(&b, k)
	}
	return b.String()
}

// sign signs the description for a pool.
func (d *bucketDescription) sign(w *ledgerrpc.Wallet, pool committee.ObjectID, height uint64) {
	d.pool, d.height, d.recipient = pool, height, d.newestRecipient()
	key, signature := w.SignText(d.formatHead())
	d.signerKey = key
	d.signer, d.signature = w.Address(), base64.StdEncoding.EncodeToString(append(key[:], signature[:]...))
}

func (d *bucketDescription) newestRecipient() string {
	if len(d.keys) == 0 {
		return ""
	}
	return d.keys[0].Recipient().String()
}

// readSignature reads the signature of a text. If it is wrong, the description has no signer.
func (d *bucketDescription) readSignature(text, signature string) {
	d.signature = signature
	b, err := base64.StdEncoding.DecodeString(signature)
	if err != nil || len(b) != ed25519.PublicKeySize+ed25519.SignatureSize {
		return
	}
	if key := [32]byte(b); signedtext.Verify(key, text, [64]byte(b[len(key):])) {
		d.signer, d.signerKey = ledger.AddressOf(key[:]), key
	}
}

// parseDescription reads the text of a description, but not its lines about a policy.
func parseDescription(text string) (*bucketDescription, error) {
	title, rest, _ := strings.Cut(text, "\n")
	number, isTitle := strings.CutPrefix(title, titleLine)
	format, err := strconv.Atoi(number)
	if !isTitle || err != nil || format < unsignedFormat {
		return nil, fmt.Errorf("%w: it begins with %.40q", errNotBucket, title)
	}
	d := &bucketDescription{format: format, retention: KeepForever, isNewer: format > signedFormat}
	at := len(title) + 1
	for line := range strings.Lines(rest) {
		if err := d.parseLine(strings.TrimSuffix(line, "\n"), text[:at]); err != nil && !d.isNewer {
			return nil, fmt.Errorf("%w: %w", errNotBucket, err)
		}
		at += len(line)
	}
	if err := CheckName(d.name); err != nil {
		return nil, fmt.Errorf("%w: %w", errNotBucket, err)
	}
	return d, nil
}

// parseLine reads one line. before is the text above it.
func (d *bucketDescription) parseLine(line, before string) (err error) {
	if !strings.HasPrefix(line, "#") {
		key, err := age.ParseX25519Identity(line)
		if err != nil {
			return errors.New("a line is neither a comment nor a key")
		}
		d.keys = append(d.keys, key)
		return nil
	}
	label, value, _ := strings.Cut(line, ": ")
	label += ": "
	if d.signature != "" && label != keysLine {
		return errors.New("a line is not signed")
	}
	switch {
	case label == nameLine:
		d.name = value
	case label == readerLine:
		_, err = parseRecipient(value)
		d.readers = append(d.readers, value)
	case label == policyLine, label == keysLine, !d.isSigned():
	case label == keepLine:
		d.retention, err = time.ParseDuration(value)
		d.retention = max(d.retention, KeepForever)
	case label == recipientLine:
		d.recipient = value
	case label == poolLine:
		err = d.pool.UnmarshalText([]byte(value))
	case label == heightLine:
		d.height, err = strconv.ParseUint(value, 10, 64)
	case label == signatureLine:
		d.readSignature(before, value)
	default:
		d.settings = append(d.settings, line)
	}
	return err
}
