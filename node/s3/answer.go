package s3

import (
	"bytes"
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net/http"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/bucket/tree"
	"github.com/floe-storage/floe/node/client"
	"github.com/floe-storage/floe/node/httpapi/spill"
	"github.com/floe-storage/floe/node/s3/s3error"
)

// answerXML answers with a document.
func (q *request) answerXML(document any) error {
	text, err := xml.Marshal(document)
	if err != nil {
		return err
	}
	q.writeXML(http.StatusOK, text)
	return nil
}

// writeXML writes a document. If a part of the answer is sent already, this is the rest.
func (q *request) writeXML(status int, text []byte) {
	if !q.begun {
		q.w.Header().Set("Content-Type", "application/xml")
		text = append([]byte(xml.Header), text...)
		q.w.Header().Set("Content-Length", strconv.Itoa(len(text)))
		q.w.WriteHeader(status)
	}
	_, _ = q.w.Write(text) // a client that has gone needs no answer
}

// answerError answers with an error.
func (q *request) answerError(err error) {
	e := toS3Error(err)
	if e.Status >= http.StatusInternalServerError {
		q.gateway.log.WarnContext(q.Context(), "request failed", "request", q.id, "method", q.Method, "path", q.URL.Path, "err", err)
	}
	h := q.w.Header()
	if !q.begun {
		dropObjectHeaders(h, e.Status)
	}
	if e.Status == http.StatusServiceUnavailable {
		h.Set("Retry-After", "1")
	}
	if !q.begun && (q.Method == http.MethodHead || e.Status == http.StatusNotModified) {
		q.w.WriteHeader(e.Status)
		return
	}
	waits := strings.EqualFold(q.Header.Get("Expect"), "100-continue") // before it sends the body
	if q.Body != nil && q.ContentLength != 0 && !waits {               // a client that is still sending must see the answer
		_ = http.NewResponseController(q.w).SetReadDeadline(time.Now().Add(stall)) // only connections in tests have none
		_, _ = io.CopyN(io.Discard, q.Body, lingerSize)
	}
	text, err := xml.Marshal(e.With("Resource", q.URL.Path).With("RequestId", q.id))
	if err != nil {
		text = nil
	}
	q.writeXML(e.Status, text)
}

// dropObjectHeaders removes the headers that describe an object from the answer with an error.
func dropObjectHeaders(h http.Header, status int) {
	unwanted := "content-type content-length content-encoding content-language content-disposition accept-ranges " +
		"x-amz-meta- x-amz-checksum- x-amz-mp-parts-count x-amz-website-redirect-location"
	if status != http.StatusNotModified { // which renews what a cache has
		unwanted += " etag cache-control expires"
	}
	if status != http.StatusNotModified && status != http.StatusMethodNotAllowed { // a delete marker has a date
		unwanted += " last-modified"
	}
	if status != http.StatusRequestedRangeNotSatisfiable {
		unwanted += " content-range"
	}
	maps.DeleteFunc(h, func(name string, _ []string) bool { return hasName(unwanted, strings.ToLower(name)) })
}

// newError returns an error that only one place has.
func newError(status int, code, format string, args ...any) *s3error.Error {
	return &s3error.Error{Code: code, Message: fmt.Sprintf(format, args...), Status: status}
}

// lingerSize is how much of an unwanted body is read. Clients that send more see the connection end.
const lingerSize = 16 << 20

// toS3Error translates errors of other packages.
func toS3Error(err error) *s3error.Error {
	if e, ok := errors.AsType[*s3error.Error](err); ok {
		return e
	}
	var short *ledger.Error
	switch {
	case errors.Is(err, bucket.ErrNoBucket):
		return s3error.ErrNoSuchBucket
	case errors.Is(err, fs.ErrNotExist):
		return s3error.ErrNoSuchKey
	case errors.Is(err, tree.ErrPath):
		return s3error.ErrInvalidKey
	case errors.Is(err, os.ErrDeadlineExceeded):
		return &s3error.Error{
			Code: "RequestTimeout", Status: http.StatusBadRequest,
			Message: "Your socket connection to the server was not read from or written to within the timeout period.",
		}
	case errors.Is(err, io.ErrUnexpectedEOF):
		return s3error.ErrIncompleteBody
	case errors.As(err, &short) && short.Code == ledger.CodeNotFound: // another machine has deleted the bucket
		return s3error.ErrNoSuchBucket
	case errors.Is(err, bucket.ErrContested), errors.Is(err, bucket.ErrHandedOver), errors.Is(err, tree.ErrNewer):
		return &s3error.Error{Code: "InvalidBucketState", Message: err.Error(), Status: http.StatusConflict}
	case errors.Is(err, bucket.ErrUnsigned):
		return newError(http.StatusConflict, "InvalidBucketState", "This needs a later format: %v with floe bucket adopt.", err)
	case errors.Is(err, bucket.ErrOldRules):
		return s3error.NotImplemented("This is not possible yet: %v.", err)
	case errors.As(err, &short) && short.Code == ledger.CodePoolChanged:
		return s3error.ErrSlowDown
	case errors.Is(err, bucket.ErrEnded):
		return &s3error.Error{Code: "InvalidBucketState", Message: "The bucket has ended: " + err.Error(), Status: http.StatusConflict}
	case errors.As(err, &short) && short.Code == ledger.CodeInsufficientFunds:
		return &s3error.Error{Code: "AccountProblem", Message: "The gateway's account has not enough money: " + err.Error(), Status: http.StatusForbidden}
	case errors.Is(err, spill.ErrFull), errors.Is(err, client.ErrFull):
		return s3error.ErrSlowDown
	case errors.Is(err, client.ErrUnavailable), errors.Is(err, context.DeadlineExceeded), errors.Is(err, context.Canceled):
		return s3error.ErrUnavailable
	}
	return s3error.ErrInternal
}

const (
	answerSoon = 10 * time.Second // before clients give up
	maxXML     = 2 << 20          // bytes of a body
)

// answerSlowly runs work and answers with its result. If that takes long, it first answers 200 and then sends a space
// from time to time, as S3 does, so that the client does not give up. An error may then follow a status of 200.
// setHeaders is called before the answer if that is still possible. It may be nil.
func (q *request) answerSlowly(work func() (any, error), setHeaders func()) error {
	var document any
	var err error
	done := make(chan struct{})
	go func() { // the function waits for it
		defer close(done)
		document, err = work()
	}()
	tick := time.NewTicker(answerSoon)
	defer tick.Stop()
	for {
		select {
		case <-done:
			if err != nil {
				return err
			}
			if setHeaders != nil && !q.begun {
				setHeaders()
			}
			return q.answerXML(document)
		case <-tick.C:
			text := " "
			if !q.begun {
				q.w.Header().Set("Content-Type", "application/xml")
				q.w.WriteHeader(http.StatusOK)
				text, q.begun = xml.Header, true
			}
			if _, err := io.WriteString(q.w, text); err == nil {
				_ = http.NewResponseController(q.w).Flush() // as above
			}
		}
	}
}

// readXML reads the body of a request as a document.
func (q *request) readXML(document any) error {
	expected, err := q.expectedChecksum()
	if err != nil {
		return err
	}
	return q.readCheckedXML(document, expected)
}

// readCheckedXML is like readXML, for a body with a known checksum.
func (q *request) readCheckedXML(document any, expected objectChecksum) error {
	body, err := q.readSmallBody(expected)
	if err != nil {
		return err
	}
	if len(bytes.TrimSpace(body)) == 0 {
		return s3error.ErrMalformedXML
	}
	if xml.Unmarshal(body, document) != nil {
		return s3error.ErrMalformedXML
	}
	return nil
}
