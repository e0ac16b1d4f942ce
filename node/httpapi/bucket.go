package httpapi

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/bucket/tree"
	"github.com/floe-storage/floe/node/httpapi/token"
)

const (
	reasonNoBucket = "BUCKET_NOT_FOUND"
	reasonNoFile   = "FILE_NOT_FOUND"
	reasonNotOurs  = "BUCKET_NOT_MANAGED"

	maxListed = 1000 // files and folders in one answer, as in S3
)

// BucketFile is a file in a bucket. Not Walrus's.
type BucketFile struct {
	Path       string            `json:"path"`
	Size       int64             `json:"size"` // bytes
	Modified   time.Time         `json:"modified"`
	Type       string            `json:"type,omitempty"`   // of its content
	SHA256     string            `json:"sha256,omitempty"` // in hexadecimal; the entity tag has it, too
	Target     string            `json:"target,omitempty"` // of a link, which has no content
	Properties map[string]string `json:"properties,omitempty"`
}

func toBucketFile(x tree.Entry) BucketFile {
	f := BucketFile{Path: x.Path, Size: x.Size, Modified: x.Modified.UTC(), Type: x.Type, Target: x.Target}
	if x.Kind == tree.File {
		f.SHA256 = hex.EncodeToString(x.Hash[:])
	}
	for _, p := range x.Properties {
		if f.Properties == nil {
			f.Properties = map[string]string{}
		}
		f.Properties[p.Key] = p.Value
	}
	return f
}

// BucketListing is what a bucket contains, or a page of it. Not Walrus's.
type BucketListing struct {
	Files    []BucketFile `json:"files"`
	Prefixes []string     `json:"prefixes"`       // common beginnings of paths, up to the delimiter
	Next     string       `json:"next,omitempty"` // the value of after for the next page
}

// BucketChanged says what became of a file in a bucket. Not Walrus's.
type BucketChanged struct {
	File *BucketFile `json:"file,omitempty"` // unless it was deleted
	Cost uint64      `json:"cost"`           // FROST
}

// fileTag returns the entity tag of a file.
func fileTag(x tree.Entry) string { return `"` + hex.EncodeToString(x.Hash[:]) + `"` }

// bucketName reads NAME, for a bucket of the gateway's account, or OWNER:NAME.
func bucketName(text string) (owner ledger.Address, name string, err error) {
	name = text
	if before, after, ok := strings.Cut(text, ":"); ok {
		if owner, err = ledger.ParseAddress(before); err != nil {
			fault := malformedProblem("%.100q is no address of this network; a bucket of somebody else is OWNER:NAME", before)
			return owner, name, &fault
		}
		name = after
	}
	if err := bucket.CheckName(name); err != nil {
		fault := malformedProblem("%v", err)
		return owner, name, &fault
	}
	return owner, name, nil
}

// readableBucket opens the bucket of the request's path if the client may read the paths there that
// begin with path. Other clients do not learn that a private bucket exists.
func (a *api) readableBucket(ctx context.Context, r *http.Request, path string) (*bucket.Bucket, error) {
	owner, name, err := bucketName(r.PathValue("bucket"))
	if err != nil {
		return nil, err
	}
	b, err := a.buckets.Open(ctx, owner, name)
	if errors.Is(err, bucket.ErrEnded) && a.mayRead(r, path) != nil {
		err = bucket.ErrNoBucket
	}
	if err != nil {
		return nil, bucketProblem(err)
	}
	if b.Public() {
		return b, nil
	}
	return b, a.mayRead(r, path)
}

// mayRead returns why a request may not read private files, or nil if it may.
func (a *api) mayRead(r *http.Request, path string) error {
	if v := a.publish.Tokens; v != nil {
		raw, err := token.FromHeader(r.Header.Get("Authorization"))
		if err != nil {
			return noPublicBucket("; for a private one, send a token")
		}
		claims, err := v.Verify(raw)
		if err != nil {
			return err
		}
		return claims.AllowFile(token.ReadBucket, r.PathValue("bucket"), path)
	}
	if !a.localOnly {
		return noPublicBucket("; this gateway serves no private ones, since it asks nobody who they are")
	}
	if !a.isLocalRequest(r) {
		return noPublicBucket("; private ones are not for pages of others")
	}
	return nil
}

func noPublicBucket(more string) error {
	return &problem{code: http.StatusNotFound, status: statusNotFound, reason: reasonNoBucket, message: "no public bucket of that name" + more}
}

// isLocalRequest reports whether a request comes from a program, or from a page that may read
// private files. Only this machine can reach the gateway. A browser sends the name by which it has
// reached the gateway, and says whether another site's page asks.
func (a *api) isLocalRequest(r *http.Request) bool {
	if a.foreignPageProblem(r) != nil {
		return false
	}
	site, visit := r.Header.Get("Sec-Fetch-Site"), r.Header.Get("Sec-Fetch-Mode") == "navigate"
	if site == "cross-site" && !visit && r.Header.Get("Origin") == "" {
		return false
	}
	named := "http://" + r.Host
	return isLocalOrigin(named) || slices.Contains(a.origins, named) || slices.Contains(a.origins, "https://"+r.Host)
}

// bucketProblem translates errors of buckets and paths to HTTP. It returns other errors as they
// are.
func bucketProblem(err error) error {
	switch {
	case errors.Is(err, bucket.ErrNoBucket) && errors.Is(err, bucket.ErrEnded):
		return &problem{code: http.StatusNotFound, status: statusNotFound, reason: reasonNoBucket, message: err.Error()}
	case errors.Is(err, bucket.ErrNoBucket):
		return &problem{code: http.StatusNotFound, status: statusNotFound, reason: reasonNoBucket, message: "no such bucket"}
	case errors.Is(err, fs.ErrNotExist):
		return &problem{code: http.StatusNotFound, status: statusNotFound, reason: reasonNoFile, message: err.Error()}
	case errors.Is(err, tree.ErrPath), errors.Is(err, fs.ErrInvalid):
		fault := malformedProblem("%v", err)
		return &fault
	case errors.Is(err, bucket.ErrContested), errors.Is(err, bucket.ErrHandedOver):
		return &problem{code: http.StatusConflict, status: statusFailedPrecond, reason: "BUCKET_NOT_ADOPTED", message: err.Error()}
	case errors.Is(err, bucket.ErrEnded):
		return &problem{code: http.StatusConflict, status: statusFailedPrecond, reason: "BUCKET_ENDED", message: err.Error()}
	}
	return err
}

// getFile is GET and HEAD /v1/buckets/{bucket}/{path}.
func (a *api) getFile(w http.ResponseWriter, r *http.Request) {
	c, err := a.fileContent(r)
	if err != nil {
		a.answerProblem(w, r, problemOf(err))
		return
	}
	a.serveContent(w, r, c)
}

func (a *api) fileContent(r *http.Request) (servedContent, error) {
	ctx, cancel := context.WithTimeout(r.Context(), a.patience)
	defer cancel()
	path := r.PathValue("path")
	b, err := a.readableBucket(ctx, r, path)
	if err != nil {
		return servedContent{}, err
	}
	clean, err := tree.CleanPath(path)
	if err != nil {
		return servedContent{}, bucketProblem(err)
	}
	v, err := b.Follow(clean)
	if err != nil {
		return servedContent{}, bucketProblem(err)
	}
	if v.Path != clean { // a link must not lead out of what a token allows
		if _, err := a.readableBucket(ctx, r, v.Path); err != nil {
			return servedContent{}, err
		}
	}
	c := servedContent{tag: fileTag(v.Entry), size: v.Size, kind: v.Type, cache: "no-cache", header: propertyHeaders(v.Entry)}
	if !b.Public() {
		c.cache = "private, no-cache"
	}
	if err := a.checkServedSize(v.Size); err != nil || checkConditions(r, c.tag) != proceed {
		return c, err
	}
	if a.blocked(v.Content.Blob) {
		return c, errBlocked
	}
	if r.Method == http.MethodHead {
		return c, nil
	}
	file, err := b.Content(r.Context(), v)
	if err != nil {
		return c, err
	}
	if slices.ContainsFunc(file.Blobs(), a.blocked) {
		return c, errBlocked
	}
	c.ranged = func(ctx context.Context, w io.Writer, off, n int64) error {
		_, err := file.WriteTo(ctx, w, off, n)
		return err
	}
	return c, nil
}

const propertyHeader = "Floe-Property"

// propertyHeaders returns the time and the properties of a file as headers.
func propertyHeaders(x tree.Entry) http.Header {
	h := http.Header{"Last-Modified": {x.Modified.UTC().Format(http.TimeFormat)}}
	for _, p := range x.Properties {
		if text := p.Key + "=" + p.Value; isFieldValue(text) {
			h[propertyHeader] = append(h[propertyHeader], text)
		}
	}
	return h
}

// getBucket is GET /v1/buckets/{bucket}.
func (a *api) getBucket(w http.ResponseWriter, r *http.Request) {
	listing, err := a.listBucket(r)
	if err != nil {
		a.answerProblem(w, r, problemOf(err))
		return
	}
	writeJSON(w, listing)
}

func (a *api) listBucket(r *http.Request) (*BucketListing, error) {
	q, err := url.ParseQuery(r.URL.RawQuery)
	if err != nil {
		fault := malformedProblem("the query cannot be read: %v", err)
		return nil, &fault
	}
	want := tree.Query{Prefix: q.Get("prefix"), Delimiter: q.Get("delimiter"), After: q.Get("after"), Limit: maxListed}
	if s := q.Get("limit"); s != "" {
		n, err := strconv.ParseUint(s, 10, 31)
		if err != nil || n == 0 {
			fault := malformedProblem("limit=%s is not a number from 1 up", s)
			return nil, &fault
		}
		want.Limit = min(int(n), maxListed)
	}
	ctx, cancel := context.WithTimeout(r.Context(), a.patience)
	defer cancel()
	b, err := a.readableBucket(ctx, r, want.Prefix)
	if err != nil {
		return nil, err
	}
	page := b.Tree().List(want)
	out := &BucketListing{Files: []BucketFile{}, Prefixes: append([]string{}, page.Groups...), Next: page.Next}
	for _, v := range page.Files {
		out.Files = append(out.Files, toBucketFile(v.Entry))
	}
	return out, nil
}

// writableFile opens the bucket of the request's path if the client may change the file there.
func (a *api) writableFile(r *http.Request, p *writePermit) (*bucket.Bucket, string, error) {
	path, err := tree.CleanPath(r.PathValue("path"))
	if err != nil {
		return nil, "", bucketProblem(err)
	}
	b, err := a.writableBucket(r, p, path)
	normal := tree.Normalize(path)
	if normal == path || err == nil && b.StoredPath(path) == path {
		return b, path, err
	}
	other, otherErr := a.writableBucket(r, p, normal) // the permit must be for the path that the file gets
	if err != nil && (otherErr != nil || other.StoredPath(path) != normal) {
		return nil, path, err
	}
	return other, path, otherErr
}

// writableBucket opens the bucket of the request's path if the client may change all files whose
// paths begin with path.
func (a *api) writableBucket(r *http.Request, p *writePermit, path string) (*bucket.Bucket, error) {
	owner, name, err := bucketName(r.PathValue("bucket"))
	switch {
	case err != nil:
		return nil, err
	case p.claims != nil:
		if err := p.claims.AllowFile(token.WriteBucket, r.PathValue("bucket"), path); err != nil {
			return nil, err
		}
	case !a.localOnly && !a.publish.Manage:
		return nil, &problem{
			code: http.StatusForbidden, status: statusPermissionDenied, reason: reasonNotOurs,
			message: "this publisher asks nobody who they are, so it does not change its buckets",
		}
	}
	b, err := a.buckets.Open(r.Context(), owner, name)
	if err != nil {
		return nil, bucketProblem(err)
	}
	if !b.Own() {
		return nil, &problem{
			code: http.StatusForbidden, status: statusPermissionDenied, reason: "NOT_OWNER", message: "the bucket is another account's",
		}
	}
	return b, nil
}

// fileCondition returns a function that checks the request's conditions on the file at its path;
// nil if it has none. [RFC9110] §13.1
func fileCondition(r *http.Request) func(now tree.Version, there bool) error {
	wanted, unwanted := r.Header.Values("If-Match"), r.Header.Values("If-None-Match")
	if len(wanted)+len(unwanted) == 0 {
		return nil
	}
	return func(now tree.Version, there bool) error {
		tag := fileTag(now.Entry)
		isWanted := len(wanted) == 0 || there && hasEntityTag(wanted, tag, false)
		if !isWanted || there && hasEntityTag(unwanted, tag, true) {
			return &problem{
				code: http.StatusPreconditionFailed, status: statusFailedPrecond, reason: reasonCondition,
				message: "the file is not as the request wants it",
			}
		}
		return nil
	}
}

// putFile is PUT /v1/buckets/{bucket}/{path}.
func (a *api) putFile(w http.ResponseWriter, r *http.Request, p *writePermit) error {
	b, path, err := a.writableFile(r, p)
	if err != nil {
		return err
	}
	entry, err := entryOf(r, path)
	if err != nil {
		return err
	}
	in, err := a.receiveBody(w, r, a.max, func(size int64, exact bool) problem { return overBodyLimit(a.max, size, exact) }, p.chargeQuota)
	if err != nil {
		return err
	}
	f, err := a.publish.Spill.New()
	if err != nil {
		return err
	}
	defer f.Close() //nolint:errcheck // it has no name and is of no more use
	if err := f.Fill(in); err != nil {
		return err
	}
	result, err := b.Put(r.Context(), []bucket.Upload{{
		Entry: entry, Open: func() (io.ReadCloser, error) { return io.NopCloser(f.Reader()), nil }, If: fileCondition(r),
	}}, nil)
	if err != nil {
		return bucketProblem(err)
	}
	v, _ := b.Tree().Lookup(path)
	file := toBucketFile(v.Entry)
	w.Header().Set("ETag", fileTag(v.Entry))
	writeJSON(w, BucketChanged{File: &file, Cost: result.Cost})
	return nil
}

// entryOf reads what a request says about a file besides its content.
func entryOf(r *http.Request, path string) (tree.Entry, error) {
	x := tree.Entry{Path: path, Type: r.Header.Get("Content-Type"), Modified: time.Now()}
	if s := r.Header.Get("Floe-Modified"); s != "" {
		at, err := time.Parse(time.RFC3339Nano, s)
		if err != nil || at.Year() < 1700 || at.Year() > 2200 { // these have no number of nanoseconds
			fault := malformedProblem("Floe-Modified: %.50q is no time such as 2026-01-31T12:00:00Z", s)
			return x, &fault
		}
		x.Modified = at
	}
	for _, text := range r.Header.Values(propertyHeader) {
		key, value, ok := strings.Cut(text, "=")
		if !ok || key == "" {
			fault := malformedProblem("%s: %.100q is not NAME=value", propertyHeader, text)
			return x, &fault
		}
		x.Properties = append(x.Properties, tree.Property{Key: key, Value: value})
	}
	slices.SortStableFunc(x.Properties, func(a, b tree.Property) int { return strings.Compare(a.Key, b.Key) })
	if err := x.Check(); err != nil {
		fault := malformedProblem("%v", err)
		return x, &fault
	}
	return x, nil
}

// deleteFile is DELETE /v1/buckets/{bucket}/{path}.
func (a *api) deleteFile(w http.ResponseWriter, r *http.Request, p *writePermit) error {
	b, path, err := a.writableFile(r, p)
	if err != nil {
		return err
	}
	condition := fileCondition(r)
	result, err := b.Put(r.Context(), []bucket.Upload{{
		Entry: tree.Entry{Path: path, Kind: tree.Removed},
		If: func(now tree.Version, there bool) error {
			if condition != nil {
				if err := condition(now, there); err != nil {
					return err
				}
			}
			if !there {
				return fmt.Errorf("%s: %w", path, fs.ErrNotExist)
			}
			return nil
		},
	}}, nil)
	if err != nil {
		return bucketProblem(err)
	}
	writeJSON(w, BucketChanged{Cost: result.Cost})
	return nil
}
