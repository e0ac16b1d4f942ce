package s3

import (
	"cmp"
	"encoding/xml"
	"errors"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/s3/s3error"
)

const (
	corsSetting  = "cors"
	maxCORSRules = 100
	corsMethods  = "GET HEAD PUT POST DELETE"
	corsVary     = "Origin, Access-Control-Request-Headers, Access-Control-Request-Method"
)

var errCORSForbidden = newError(http.StatusForbidden, "AccessForbidden", "CORSResponse: This CORS request is not allowed. This is usually because "+
	"the evalution of Origin, request method / Access-Control-Request-Method or Access-Control-Request-Headers are not whitelisted by the "+
	"resource's CORS spec.")

// corsConfiguration says which pages of other origins may use a bucket. They still need a signature.
type corsConfiguration struct {
	XMLName xml.Name `xml:"CORSConfiguration"`
	namespaced
	Rules  []corsRule    `xml:"CORSRule"`
	Others otherElements `xml:",any"`
}

type corsRule struct {
	ID            string   `xml:",omitempty"`
	Origins       []string `xml:"AllowedOrigin"`
	Methods       []string `xml:"AllowedMethod"`
	Headers       []string `xml:"AllowedHeader"`
	Exposed       []string `xml:"ExposeHeader"`
	MaxAgeSeconds *int32
	Others        otherElements `xml:",any"`
}

func (c *corsConfiguration) prepare(*bucket.Bucket) error {
	if len(c.Rules) == 0 || len(c.Rules) > maxCORSRules {
		return s3error.ErrMalformedXML
	}
	for i := range c.Rules {
		if err := c.Rules[i].check(); err != nil {
			return err
		}
	}
	return refuseOthers(c.Others)
}

func (r *corsRule) check() error {
	if len(r.Origins) == 0 || len(r.Methods) == 0 {
		return s3error.ErrMalformedXML
	}
	for _, origin := range r.Origins {
		if strings.Count(origin, "*") > 1 {
			return s3error.InvalidRequest(`AllowedOrigin "%s" can not have more than one wildcard.`, origin)
		}
	}
	for _, method := range r.Methods {
		if !hasName(corsMethods, method) {
			return s3error.InvalidRequest("Found unsupported HTTP method in CORS config. Unsupported method is %s", method)
		}
	}
	for _, name := range slices.Concat(r.Headers, r.Exposed) {
		if !isToken(name) || strings.Count(name, "*") > 1 {
			return s3error.InvalidRequest(`AllowedHeader "%s" contains invalid character.`, name)
		}
	}
	return refuseOthers(r.Others)
}

// matchesPattern reports whether a text fits a pattern, in which one * stands for anything.
func matchesPattern(pattern, text string) bool {
	before, after, isWild := strings.Cut(pattern, "*")
	if !isWild {
		return pattern == text
	}
	rest, ok := strings.CutPrefix(text, before)
	return ok && strings.HasSuffix(rest, after)
}

// pageRequest is what a page does, or wants to do.
type pageRequest struct {
	origin, method string
	headers        []string // in lower case
}

func (q *request) readPageRequest() (pageRequest, error) {
	p := pageRequest{origin: q.Header.Get("Origin"), method: cmp.Or(q.Header.Get("Access-Control-Request-Method"), q.Method)}
	if p.origin == "" {
		return p, newError(http.StatusBadRequest, "BadRequest", "Insufficient information. Origin request header needed.")
	}
	if !hasName(corsMethods, p.method) {
		return p, newError(http.StatusBadRequest, "BadRequest", "Invalid Access-Control-Request-Method: %s", p.method)
	}
	wanted := strings.Join(q.Header.Values("Access-Control-Request-Headers"), ",")
	for name := range strings.FieldsFuncSeq(wanted, func(r rune) bool { return r == ',' }) {
		if !isToken(strings.TrimSpace(name)) {
			return p, newError(http.StatusBadRequest, "BadRequest", `Access-Control-Request-Headers "%s" contains invalid character.`, name)
		}
		p.headers = append(p.headers, strings.ToLower(strings.TrimSpace(name)))
	}
	return p, nil
}

func (r *corsRule) allows(p pageRequest) bool {
	isRefused := func(name string) bool {
		return !slices.ContainsFunc(r.Headers, func(pattern string) bool { return matchesPattern(strings.ToLower(pattern), name) })
	}
	hasOrigin := slices.ContainsFunc(r.Origins, func(pattern string) bool { return matchesPattern(pattern, p.origin) })
	return hasOrigin && slices.Contains(r.Methods, p.method) && !slices.ContainsFunc(p.headers, isRefused)
}

// allowPage sets the headers of the first rule that allows a request. It returns false if there is none.
func (c *corsConfiguration) allowPage(h http.Header, p pageRequest) bool {
	at := slices.IndexFunc(c.Rules, func(r corsRule) bool { return r.allows(p) })
	if at < 0 {
		return false
	}
	r := &c.Rules[at]
	if slices.Contains(r.Origins, "*") {
		p.origin = "*"
	}
	h.Set("Access-Control-Allow-Origin", p.origin)
	h.Set("Access-Control-Allow-Credentials", strconv.FormatBool(p.origin != "*"))
	h.Set("Access-Control-Allow-Methods", strings.Join(r.Methods, ", "))
	if len(p.headers) > 0 {
		h.Set("Access-Control-Allow-Headers", strings.Join(p.headers, ", "))
	}
	exposed := r.Exposed
	if !slices.ContainsFunc(exposed, func(name string) bool { return strings.EqualFold(name, "ETag") }) {
		exposed = append(slices.Clip(exposed), "ETag") // no page can finish an upload in parts without it
	}
	h.Set("Access-Control-Expose-Headers", strings.Join(exposed, ", "))
	if r.MaxAgeSeconds != nil {
		h.Set("Access-Control-Max-Age", strconv.Itoa(int(*r.MaxAgeSeconds)))
	}
	return true
}

// findCORS returns the rules of the bucket. It asks for no signature, because browsers send none at first.
func (q *request) findCORS() (*corsConfiguration, error) {
	if bucket.CheckName(q.bucket) != nil {
		return nil, s3error.ErrNoCORS
	}
	b, err := q.gateway.buckets.Open(q.Context(), ledger.Address{}, q.bucket)
	if err != nil && !errors.Is(err, bucket.ErrNoBucket) {
		return nil, err
	}
	c := &corsConfiguration{}
	if err != nil || !readSetting(b, corsSetting, c) {
		return nil, s3error.ErrNoCORS // also if there is no such bucket, which is nobody's business
	}
	return c, nil
}

// answerPreflight is OPTIONS: a browser asks whether a page may send a request.
func (q *request) answerPreflight() error {
	p, err := q.readPageRequest()
	if err != nil {
		return err
	}
	c, err := q.findCORS()
	if err != nil {
		return err
	}
	q.w.Header().Set("Vary", corsVary)
	if !c.allowPage(q.w.Header(), p) {
		return errCORSForbidden
	}
	q.w.WriteHeader(http.StatusOK)
	return nil
}

// writeCORS lets the page that has sent a request read the answer, also an error, if the bucket's rules allow that.
func (q *request) writeCORS() error {
	if q.Header.Get("Origin") == "" {
		return nil
	}
	c, err := q.findCORS()
	if err != nil {
		return nil //nolint:nilerr // the operation reports what is wrong with the bucket
	}
	p, err := q.readPageRequest()
	if err == nil && c.allowPage(q.w.Header(), p) {
		q.w.Header().Set("Vary", corsVary)
	}
	return err
}

// writeVary keeps caches from giving a page an answer that was meant for another origin, or for none.
func writeVary(h http.Header, b *bucket.Bucket) {
	if b.Setting(settingPrefix+corsSetting) != "" {
		h.Set("Vary", corsVary)
	}
}
