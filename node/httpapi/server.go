package httpapi

import (
	"fmt"
	"net/http"
	"time"

	"github.com/floe-storage/floe/internal/storedbytes"
)

const (
	maxHeader     = 64 << 10 // bytes of a request's line and headers; more is an error
	maxHeaderRead = 1 << 20  // bytes of them that are read at all
	headerTimeout = 10 * time.Second
	idleTimeout   = 2 * time.Minute // between two requests of a connection
)

// NewServer returns a server for a handler, such as the API. Clients that send or take nothing
// cannot exhaust it. A body has no time limit as a whole, but it must not stop. The server also
// speaks HTTP/2 without TLS, to clients that begin with it.
func NewServer(h http.Handler) *http.Server {
	var protocols http.Protocols
	protocols.SetHTTP1(true)
	protocols.SetHTTP2(true)
	protocols.SetUnencryptedHTTP2(true)
	return &http.Server{
		Handler: h, ReadHeaderTimeout: headerTimeout, IdleTimeout: idleTimeout, MaxHeaderBytes: maxHeaderRead, Protocols: &protocols,
	}
}

// EndStreams ends the streams of events, including later ones. Streams last as long as their
// clients like, and a server that shuts down waits for them, so pass EndStreams to
// RegisterOnShutdown. The clients can continue elsewhere. It may be called again.
func (h *API) EndStreams() { h.api.endStreams() }

// separateSites returns a handler that answers for the hosts of sites, and leaves all others to the API.
func (a *api) separateSites(api http.Handler) http.Handler {
	if a.buckets == nil || a.roles&Aggregator == 0 {
		return api
	}
	sites := a.limitHeaders(nameOperation("get_site", a.limitRequests(a.reads, a.getSite)))
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if name, ok := a.findSite(r); ok {
			r.SetPathValue("site", name)
			sites.ServeHTTP(w, r)
			return
		}
		api.ServeHTTP(w, r)
	})
}

// cors lets pages of any origin use the API, as Walrus's does, except for the writes that it does
// not accept from them. walrus-service.md §1.1
func (a *api) cors(m *router, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		storedbytes.Sandbox(h) // the API's own pages set another policy
		h.Set("Access-Control-Allow-Origin", "*")
		h.Set("Access-Control-Expose-Headers", "*")
		if r.Method != http.MethodOptions {
			next.ServeHTTP(w, r)
			return
		}
		if m.isPaidWrite(r, r.Header.Get("Access-Control-Request-Method")) {
			if p := a.foreignPageProblem(r); p != nil {
				a.answerProblem(w, r, *p)
				return
			}
		}
		h.Set("Access-Control-Allow-Methods", "*")
		h.Set("Access-Control-Allow-Headers", "*, Authorization") // which the star does not include
		h.Set("Access-Control-Max-Age", "86400")
		a.offerUploads(h, r.URL.Path)
		w.WriteHeader(http.StatusNoContent)
	})
}

// limitHeaders refuses requests whose address and headers are too long.
func (a *api) limitHeaders(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		size := len(r.RequestURI)
		for name, values := range r.Header {
			for _, v := range values {
				size += len(name) + len(v) + len(": \r\n")
			}
		}
		if size <= maxHeader {
			next.ServeHTTP(w, r)
			return
		}
		w.Header().Set("Connection", "close") // rather than read the body
		a.answerProblem(w, r, problem{
			code: http.StatusRequestHeaderFieldsTooLarge, status: statusInvalidArgument, reason: reasonHeaders,
			message: fmt.Sprintf("the request's address and headers have %d bytes; %d are taken", size, maxHeader),
		})
	})
}
