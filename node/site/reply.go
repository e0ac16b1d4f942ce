package site

import (
	"html/template"
	"net/http"
	"strings"

	"github.com/floe-storage/floe/internal/storedbytes"
)

// FindFile returns the content type of a file, "" if that is not known. It returns false if there is no such file.
type FindFile func(name string) (contentType string, ok bool)

// Reply returns the answer to a request, with all headers except those that depend on the content. The file of the
// answer may be a compressed one.
func (r *Rules) Reply(q *http.Request, find FindFile) Answer {
	has := func(name string) bool {
		_, ok := find(name)
		return ok
	}
	a := r.Answer(Request{Path: q.URL.Path, Query: q.URL.RawQuery}, has)
	setDefault := func(name, value string) {
		if a.Header.Get(name) == "" {
			a.Header.Set(name, value)
		}
	}
	setDefault("Cache-Control", "no-cache") // browsers keep it, and ask whether it has changed
	storedbytes.IsolateSite(a.Header)
	if a.File == "" {
		return a
	}
	a.Header.Set("Vary", "Accept-Encoding")
	setDefault("Content-Type", typeOfFile(a.File, find))
	if a.Header.Get("Content-Encoding") != "" {
		return a
	}
	var encoding string
	if a.File, encoding = Compressed(a.File, q.Header, has); encoding != "" {
		a.Header.Set("Content-Encoding", encoding)
	}
	return a
}

// typeOfFile returns the stored type of a file, unless that says nothing. Then it decides by the name.
func typeOfFile(name string, find FindFile) string {
	if stored, _ := find(name); stored != "" && !strings.HasSuffix(stored, "/octet-stream") {
		return stored
	}
	return ContentType(name)
}

// WriteProblem answers with a page that says in words why there is no other answer, and what to do.
func WriteProblem(w http.ResponseWriter, status int, reason, next string) {
	h := w.Header()
	h.Set("Content-Type", "text/html; charset=utf-8")
	h.Set("Content-Security-Policy", "default-src 'none'; style-src 'unsafe-inline'")
	h.Set("Cache-Control", "no-store")
	h.Del("Content-Encoding")
	w.WriteHeader(status)
	_ = problemPage.Execute(w, struct{ Title, Reason, Next string }{http.StatusText(status), reason, next}) // a client that has gone needs no answer
}

var problemPage = template.Must(template.New("problem").Parse(`<!DOCTYPE html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<meta name="color-scheme" content="light dark">
<title>{{.Title}}</title>
<style>
body { font: 1rem/1.5 system-ui, sans-serif; max-width: 40rem; margin: 15vh auto 0; padding: 0 1rem; overflow-wrap: anywhere }
h1 { font-size: 1.5rem }
</style>
<h1>{{.Title}}</h1>
<p>{{.Reason}}.</p>
{{with .Next}}<p>{{.}}.</p>
{{end}}</html>
`))
