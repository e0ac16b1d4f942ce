package httpapi

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"mime"
	"mime/multipart"
	"net/http"
	"net/textproto"
	"strconv"
	"strings"
	"time"
)

// forADay is the Cache-Control of content that never changes. walrus-service.md §1.4
const forADay = "public, max-age=86400, stale-while-revalidate=3600"

// servedContent is content that can be served whole or in ranges.
type servedContent struct {
	tag    string // entity tag, with its quotes
	size   int64
	header http.Header // more headers, which overwrite none; may be nil
	kind   string      // its Content-Type; "": the one that the request names
	cache  string      // how long caches may keep it; "": a day, since it never changes
	// whole writes all of the content; nil: ranged does.
	whole func(ctx context.Context, w io.Writer) error
	// ranged writes n bytes from off on, as they arrive. It is nil if only the size of the content
	// is known, which is enough for HEAD.
	ranged func(ctx context.Context, w io.Writer, off, n int64) error
	// problem translates an error before the first byte to HTTP; nil: problemOf.
	problem func(error) problem
	// refuse answers with an error; nil: answerProblem.
	refuse func(http.ResponseWriter, *http.Request, problem)
	vary   string // the headers on which the answer depends; "": those that the content type mirrors
	status int    // of the answer, which then has all of the content; 0: as the request's conditions and ranges want it
}

// answerContentProblem answers with an error instead of the content.
func (a *api) answerContentProblem(w http.ResponseWriter, r *http.Request, c *servedContent, p problem) {
	if c.refuse != nil {
		c.refuse(w, r, p)
		return
	}
	a.answerProblem(w, r, p)
}

// serveContent answers with the content or with the requested range, or says that the client has
// the content already.
func (a *api) serveContent(w http.ResponseWriter, r *http.Request, c servedContent) {
	if c.status != 0 {
		s := newContentResponse(r, c, nil)
		s.status = c.status
		a.sendContent(w, r, s)
		return
	}
	verdict := checkConditions(r, c.tag)
	if verdict == failed {
		a.answerContentProblem(w, r, &c, problem{
			code: http.StatusPreconditionFailed, status: statusFailedPrecond, reason: reasonCondition,
			message: "the blob is not the one that the request wants",
		})
		return
	}
	var spans []requestedRange
	if verdict == proceed && rangeApplies(r, c.tag) {
		var err error
		if spans, err = parseRanges(r.Header.Get("Range"), c.size); err != nil {
			w.Header().Set("Content-Range", fmt.Sprintf("bytes */%d", c.size))
			a.answerContentProblem(w, r, &c, problem{
				code: http.StatusRequestedRangeNotSatisfiable, status: statusRange, reason: reasonRange,
				message: fmt.Sprintf("the blob has %d bytes, none of them in the range %.100q", c.size, r.Header.Get("Range")),
			})
			return
		}
	}
	s := newContentResponse(r, c, spans)
	if verdict == unchanged {
		s.setCommonHeaders(w.Header())
		w.WriteHeader(http.StatusNotModified)
		return
	}
	a.sendContent(w, r, s)
}

// sendContent sends an answer. An error before the first byte becomes the answer. A later error
// cuts the connection.
func (a *api) sendContent(w http.ResponseWriter, r *http.Request, s *contentResponse) {
	body, ctx, release := a.newResponseBody(w, r, a.patience+time.Duration(s.servedContent.size/leastRate)*time.Second, func() {
		s.setCommonHeaders(w.Header())
		s.setContentHeaders(w.Header())
		w.WriteHeader(s.status)
	})
	defer release()
	if r.Method == http.MethodHead {
		body.end()
		return
	}
	err := s.writeBody(ctx, body)
	switch {
	case err == nil:
		body.end()
		return
	case errors.Is(context.Cause(ctx), errSlowNetwork):
		err = context.DeadlineExceeded
	}
	if body.sent {
		a.log.DebugContext(ctx, "answer broken off", "path", r.URL.Path, "err", err)
		cutConnection()
	}
	if s.problem != nil {
		a.answerProblem(w, r, s.problem(err))
		return
	}
	a.answerContentProblem(w, r, &s.servedContent, problemOf(err))
}

// contentResponse is one answer with content, or with a part of it.
type contentResponse struct {
	servedContent
	status   int
	kind     string           // the Content-Type of the answer
	spans    []requestedRange // none: all
	boundary string           // between several spans
	size     int64            // of the answer's body
}

func newContentResponse(r *http.Request, c servedContent, spans []requestedRange) *contentResponse {
	s := &contentResponse{servedContent: c, status: http.StatusOK, kind: cmp.Or(c.kind, requestedType(r)), spans: spans, size: c.size}
	if s.kind == "" {
		s.kind = c.header.Get("Content-Type")
	}
	if s.kind == "" && (len(spans) > 1 || !fromBrowser(r)) {
		s.kind = "application/octet-stream"
	}
	switch len(spans) {
	case 0:
	case 1:
		s.status, s.size = http.StatusPartialContent, spans[0].n
	default:
		s.boundary = multipart.NewWriter(io.Discard).Boundary()
		var frame byteCounter
		_ = s.writeParts(&frame, func(io.Writer, requestedRange) error { return nil }) // a counter takes everything
		s.size = int64(frame)
		for _, p := range spans {
			s.size += p.n
		}
		s.status = http.StatusPartialContent
	}
	return s
}

// setCommonHeaders sets the headers of every answer about the content.
func (s *contentResponse) setCommonHeaders(h http.Header) {
	h.Set("ETag", s.tag)
	h.Set("Cache-Control", cmp.Or(s.cache, forADay))
	h.Set("Accept-Ranges", "bytes")
	h.Set("Vary", cmp.Or(s.vary, "Accept, Content-Type")) // the content type mirrors them
}

// setContentHeaders sets the headers of an answer with the content.
func (s *contentResponse) setContentHeaders(h http.Header) {
	h.Set("Content-Type", s.kind)
	if s.kind == "" {
		h["Content-Type"] = nil // and net/http does not guess
	}
	h.Set("Content-Length", strconv.FormatInt(s.size, 10))
	if len(s.spans) == 1 {
		h.Set("Content-Range", contentRange(s.spans[0], s.servedContent.size))
	}
	if len(s.spans) > 1 {
		h.Set("Content-Type", "multipart/byteranges; boundary="+s.boundary)
	}
	for name, values := range s.header {
		if h.Get(name) == "" {
			h[name] = values
		}
	}
}

func contentRange(s requestedRange, size int64) string {
	return fmt.Sprintf("bytes %d-%d/%d", s.off, s.off+s.n-1, size)
}

// writeBody writes the body.
func (s *contentResponse) writeBody(ctx context.Context, w io.Writer) error {
	switch {
	case len(s.spans) == 0 && s.whole != nil:
		return s.whole(ctx, w)
	case len(s.spans) == 0:
		return s.ranged(ctx, w, 0, s.size)
	case len(s.spans) == 1:
		return s.ranged(ctx, w, s.spans[0].off, s.spans[0].n)
	default:
		return s.writeParts(w, func(w io.Writer, p requestedRange) error { return s.ranged(ctx, w, p.off, p.n) })
	}
}

// writeParts writes several spans with the frame around them. part writes the bytes of each.
// [RFC9110] §14.6
func (s *contentResponse) writeParts(w io.Writer, part func(io.Writer, requestedRange) error) error {
	f := &lazyFrameWriter{w: w}
	m := multipart.NewWriter(&f.frame)
	if err := m.SetBoundary(s.boundary); err != nil {
		return err
	}
	for _, p := range s.spans {
		_, err := m.CreatePart(textproto.MIMEHeader{"Content-Type": {s.kind}, "Content-Range": {contentRange(p, s.servedContent.size)}})
		if err != nil {
			return err
		}
		if err := part(f, p); err != nil {
			return err
		}
	}
	if err := m.Close(); err != nil {
		return err
	}
	_, err := f.frame.WriteTo(w)
	return err
}

// lazyFrameWriter keeps a frame back until there is content to put into it. Until then the answer
// can still be an error.
type lazyFrameWriter struct {
	w     io.Writer
	frame bytes.Buffer
}

// Write implements [io.Writer].
func (f *lazyFrameWriter) Write(p []byte) (int, error) {
	if _, err := f.frame.WriteTo(f.w); err != nil {
		return 0, err
	}
	return f.w.Write(p)
}

// byteCounter counts the bytes that it takes.
type byteCounter int64

// Write implements [io.Writer].
func (c *byteCounter) Write(p []byte) (int, error) {
	*c += byteCounter(len(p))
	return len(p), nil
}

// fromBrowser reports whether a browser is to show the answer. If the answer has no type, the
// browser finds out whether it is text or a picture, as with Walrus's aggregator. It never takes
// such an answer for a page.
func fromBrowser(r *http.Request) bool { return strings.Contains(r.Header.Get("Accept"), "text/html") }

// requestedType returns the type that the request asks for, "" for none. walrus-service.md §1.4
func requestedType(r *http.Request) string {
	for _, wanted := range []string{r.Header.Get("Accept"), r.Header.Get("Content-Type")} {
		if strings.Contains(wanted, "*") {
			continue
		}
		if _, _, err := mime.ParseMediaType(wanted); err == nil { // a list of types is none
			return wanted
		}
	}
	return ""
}
