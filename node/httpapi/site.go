package httpapi

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/bucket/tree"
	"github.com/floe-storage/floe/node/site"
)

// Every public bucket is a website. It has a host of its own, so that browsers keep its scripts and its storage apart
// from other sites and from the API. The API does not exist on these hosts.

// checkDomains returns the domains of sites in their usual form, with the one for this machine.
func checkDomains(domains []string) ([]string, error) {
	out := []string{site.LocalDomain}
	for _, text := range domains {
		name := strings.ToLower(strings.Trim(text, "."))
		if strings.Trim(name, "abcdefghijklmnopqrstuvwxyz0123456789-.") != "" || !strings.Contains(name, ".") {
			return nil, fmt.Errorf("httpapi: SiteDomains: %q is no domain: one looks like sites.example.org", text)
		}
		out = append(out, name)
	}
	return out, nil
}

// getSite is GET and HEAD of any path on the host of a site.
func (a *api) getSite(w http.ResponseWriter, r *http.Request) {
	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		w.Header().Set("Allow", "GET, HEAD")
		a.answerSiteProblem(w, r, problem{code: http.StatusMethodNotAllowed, message: "a site can only be read"})
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), a.patience)
	defer cancel()
	s, err := a.openSite(ctx, r)
	if err != nil {
		a.answerSiteProblem(w, r, problemOf(err))
		return
	}
	answer := s.rules.Reply(r, func(name string) (string, bool) {
		v, ok := s.findFile(name)
		return v.Type, ok
	})
	if s.frozen && answer.Header.Get("Cache-Control") == "no-cache" {
		answer.Header.Set("Cache-Control", forADay)
	}
	if site.WriteAnswer(w, answer) {
		return
	}
	c, err := a.siteContent(r, s, answer)
	if err != nil {
		a.answerSiteProblem(w, r, problemOf(err))
		return
	}
	a.serveContent(w, r, c)
}

// siteContent opens the file of an answer.
func (a *api) siteContent(r *http.Request, s *openSite, answer site.Answer) (servedContent, error) {
	v, _ := s.findFile(answer.File)
	h := answer.Header
	c := servedContent{
		tag: fileTag(v.Entry), size: v.Size, kind: h.Get("Content-Type"), cache: h.Get("Cache-Control"), vary: h.Get("Vary"),
		header: http.Header{"Last-Modified": {v.Modified.UTC().Format(http.TimeFormat)}}, refuse: a.answerSiteProblem,
	}
	if answer.Status != http.StatusOK {
		c.status = answer.Status
	}
	if err := a.checkServedSize(v.Size); err != nil {
		return c, err
	}
	if a.blocked(v.Content.Blob) {
		return c, errBlocked
	}
	if r.Method == http.MethodHead || c.status == 0 && checkConditions(r, c.tag) != proceed {
		return c, nil
	}
	file, err := s.bucket.Content(r.Context(), v)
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

// errNoSite says that there is no site at a host.
var errNoSite = &problem{
	code: http.StatusNotFound, status: statusNotFound, reason: reasonNoBucket,
	message: "there is no such site: its address is wrong, it has ended, or its bucket is not public",
}

// openSite opens the site of the request's host.
func (a *api) openSite(ctx context.Context, r *http.Request) (*openSite, error) {
	name, err := site.ParseName(r.PathValue("site"))
	if err != nil {
		return nil, errNoSite
	}
	b, err := a.buckets.OpenPool(ctx, name.Pool)
	if errors.Is(err, bucket.ErrNoBucket) || err == nil && !b.Public() {
		return nil, errNoSite
	}
	if err != nil {
		return nil, err
	}
	return a.sites.open(ctx, name, b)
}

// answerSiteProblem answers with a page that says what is wrong. It is answerProblem for people.
func (a *api) answerSiteProblem(w http.ResponseWriter, r *http.Request, p problem) {
	body := envelopeOf(r.Context(), a.log.With("host", r.Host, "path", r.URL.Path), p)
	next := ""
	switch p.code {
	case http.StatusNotFound:
		next = "Ask whoever gave you the address"
	case http.StatusServiceUnavailable, http.StatusTooManyRequests, http.StatusGatewayTimeout:
		next = "Try again in a minute"
		w.Header().Set("Retry-After", "5")
	}
	site.WriteProblem(w, p.code, body.Message, next)
}

// redirectToSite is GET /site/{site}/{path}. A site has to be on its own host.
func (a *api) redirectToSite(w http.ResponseWriter, r *http.Request) {
	name, err := site.ParseName(r.PathValue("site"))
	if err != nil {
		a.answerProblem(w, r, malformedProblem("%v", err))
		return
	}
	port := ""
	if i := strings.LastIndexByte(r.Host, ':'); i >= 0 && !strings.HasSuffix(r.Host, "]") {
		port = r.Host[i:]
	}
	_, path, _ := strings.Cut(strings.TrimPrefix(r.URL.EscapedPath(), "/site/"), "/") // nothing is unescaped
	domain := a.siteDomains[len(a.siteDomains)-1]
	if isLocalOrigin("http://" + r.Host) {
		domain = site.LocalDomain
	}
	to := "//" + name.String() + "." + domain + port + "/" + path
	if r.URL.RawQuery != "" {
		to += "?" + r.URL.RawQuery
	}
	w.Header().Set("Location", to)
	w.WriteHeader(http.StatusFound)
}

// openSite is a site that is open for a request.
type openSite struct {
	bucket *bucket.Bucket
	now    *tree.Tree // the latest one, from which the rest was made
	files  *tree.Tree
	rules  *site.Rules
	frozen bool
	used   time.Time
}

// maxLinksFollowed is how many links lead to a file at most.
const maxLinksFollowed = 10

// findFile returns the file with a name, after following links.
func (s *openSite) findFile(name string) (tree.Version, bool) {
	for range maxLinksFollowed {
		v, ok := s.files.Lookup(name)
		if !ok { // publishing normalizes names
			v, ok = s.files.Lookup(tree.Normalize(name))
		}
		if !ok || v.Kind != tree.Link {
			return v, ok
		}
		name = v.ResolveTarget()
	}
	return tree.Version{}, false
}
