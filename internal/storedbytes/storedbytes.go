// Package storedbytes writes the headers that keep stored bytes from harming the browser that shows them.
//
// Anybody can store a page with a script, and gateways trust the pages of their own machine with private buckets and money.
// So a server that can answer with stored bytes calls [Sandbox] before it looks at a request, and a route that is added later
// cannot forget it. Only websites run scripts, each on a host of its own; their answers get [IsolateSite].
//
// # Concurrency
//
// The functions change only the header that they are given.
package storedbytes

import "net/http"

// Sandbox makes a browser run no script of an answer, and show it without an origin.
func Sandbox(h http.Header) {
	h.Set("Content-Security-Policy", "sandbox")
	forbidSniffing(h)
}

// IsolateSite keeps the answer of a website apart from other sites of the same domain, unless the site says otherwise.
func IsolateSite(h http.Header) {
	if h.Get("Origin-Agent-Cluster") == "" {
		h.Set("Origin-Agent-Cluster", "?1") // sites cannot join by document.domain
	}
	forbidSniffing(h)
}

func forbidSniffing(h http.Header) { h.Set("X-Content-Type-Options", "nosniff") }
