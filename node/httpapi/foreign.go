package httpapi

import (
	"fmt"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strings"
)

// ParseOrigin returns an origin that a person has written in the form that browsers send.
func ParseOrigin(s string) (string, error) {
	u, err := url.Parse(s)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" || u.User != nil || strings.Trim(u.Path, "/") != "" ||
		u.RawQuery != "" || u.Fragment != "" {
		return "", fmt.Errorf("%q is no origin: one looks like https://app.example.org", s)
	}
	host := strings.ToLower(u.Host)
	for scheme, port := range map[string]string{"http": ":80", "https": ":443"} {
		if u.Scheme == scheme {
			host = strings.TrimSuffix(host, port)
		}
	}
	return u.Scheme + "://" + host, nil
}

// parseOrigins calls [ParseOrigin] for each origin.
func parseOrigins(list []string) ([]string, error) {
	out := make([]string, len(list))
	for i, s := range list {
		var err error
		if out[i], err = ParseOrigin(s); err != nil {
			return nil, fmt.Errorf("httpapi: Origins: %w", err)
		}
	}
	return out, nil
}

// foreignPageProblem returns why this gateway does not accept a write from the page that sends it;
// nil if it does. The gateway pays for the write. Browsers say which page sends a request, and no
// page can change that. The name by which the client has reached the gateway proves nothing: the
// owner of any name can make it lead here.
func (a *api) foreignPageProblem(r *http.Request) *problem {
	origin := r.Header.Get("Origin")
	if !a.localOnly || a.publish.Tokens != nil || origin == "" || isLocalOrigin(origin) || slices.Contains(a.origins, origin) {
		return nil
	}
	p := &problem{
		code: http.StatusForbidden, status: statusPermissionDenied, reason: reasonForeign,
		message: fmt.Sprintf("pages of %.200s may not spend this gateway's money: allow them with --allow-origin %[1]s", origin),
	}
	if _, err := ParseOrigin(origin); err != nil { // "null", as of a page in a sandbox
		p.message = "pages without an origin may not spend this gateway's money: serve the page from a host, and allow that with --allow-origin"
	}
	return p
}

// isLocalOrigin reports whether an origin is a server of this machine. Names below localhost do not
// count, because anybody may own what is served there.
func isLocalOrigin(origin string) bool {
	u, err := url.Parse(origin)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" {
		return false
	}
	addr, err := netip.ParseAddr(u.Hostname())
	return u.Hostname() == "localhost" || err == nil && addr.Unmap().IsLoopback()
}

// rejectForeignPages returns a handler that refuses writes of foreign pages.
func (a *api) rejectForeignPages(handle http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if p := a.foreignPageProblem(r); p != nil {
			r, body := readAhead(a.newTimeoutReader(w, r), r)
			defer body.stop()
			a.refuseBody(w, r, body, *p)
			return
		}
		handle(w, r)
	}
}
