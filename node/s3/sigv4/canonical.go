package sigv4

import (
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
)

// canonicalRequest writes a request as its client has written it to sign it.
func canonicalRequest(r *http.Request, signed []string, payload string) string {
	var headers strings.Builder
	for _, name := range signed {
		headers.WriteString(name + ":" + canonicalHeader(r, name) + "\n")
	}
	return strings.Join([]string{
		r.Method, Encode(r.URL.Path, "/"), canonicalQuery(r.URL.Query()), headers.String(), strings.Join(signed, ";"), payload,
	}, "\n")
}

// canonicalHeader returns a header's values with single spaces.
func canonicalHeader(r *http.Request, name string) string {
	values := r.Header.Values(name)
	switch {
	case name == "host":
		values = []string{r.Host}
	case name == "content-length" && len(values) == 0:
		values = []string{strconv.FormatInt(max(r.ContentLength, 0), 10)}
	case name == "transfer-encoding" && len(values) == 0:
		values = r.TransferEncoding
	}
	return canonicalValues(values)
}

func canonicalValues(values []string) string {
	out := make([]string, len(values))
	for i, v := range values {
		out[i] = strings.Join(strings.Fields(v), " ")
	}
	return strings.Join(out, ",")
}

func canonicalQuery(q url.Values) string {
	var pairs [][2]string
	for name, values := range q {
		if name == "X-Amz-Signature" {
			continue
		}
		for _, v := range values {
			pairs = append(pairs, [2]string{Encode(name, ""), Encode(v, "")})
		}
	}
	slices.SortFunc(pairs, comparePairs)
	return strings.Join(joinPairs(pairs, "="), "&")
}

// comparePairs orders by name, and then by value. Whole texts have another order if one name begins with another.
func comparePairs(a, b [2]string) int { return slices.Compare(a[:], b[:]) }

func joinPairs(pairs [][2]string, between string) []string {
	texts := make([]string, len(pairs))
	for i, pair := range pairs {
		texts[i] = pair[0] + between + pair[1]
	}
	return texts
}

// Encode writes all bytes except letters, digits, -, ., _, ~ and those in keep as %XX.
func Encode(text, keep string) string {
	const hexadecimal = "0123456789ABCDEF"
	var b strings.Builder
	for i := range len(text) {
		c := text[i]
		if 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || '0' <= c && c <= '9' || strings.IndexByte("-._~"+keep, c) >= 0 {
			b.WriteByte(c)
			continue
		}
		b.Write([]byte{'%', hexadecimal[c>>4], hexadecimal[c&15]})
	}
	return b.String()
}
