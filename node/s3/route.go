package s3

import (
	"net/http"
	"strings"

	"github.com/floe-storage/floe/node/s3/s3error"
)

// resourceLevel says what a request is about.
type resourceLevel int

const (
	atService resourceLevel = iota // all buckets
	atBucket
	atObject
)

// resourceType returns what S3's errors call the level.
func (l resourceLevel) resourceType() string { return [...]string{"SERVICE", "BUCKET", "OBJECT"}[l] }

// route is an operation of S3. Its lists have spaces between their names. All operations are in operations.go.
type route struct {
	level   resourceLevel
	method  string
	queries string // parameters that the query must have
	params  string // other parameters that it understands
	headers string // that it understands besides commonHeaders, in lower case
	creates bool   // the bucket is new
	form    bool   // the body has a signature of its own
	run     func(*request) error
}

func (r *route) writes() bool { return r.method != http.MethodGet && r.method != http.MethodHead }

// checkCombination returns an error if a request mixes what belongs to different operations.
func (q *request) checkCombination() error {
	if source := q.Header.Get("X-Amz-Copy-Source"); source != "" && q.Method != http.MethodPut {
		return s3error.InvalidArgument("x-amz-copy-source", source, "You can only specify a copy source header for copy requests.")
	}
	if q.key == "" {
		return nil
	}
	switch {
	case q.Header.Values("X-Amz-Copy-Source") != nil && q.Header.Get("X-Amz-Copy-Source") == "": // or it stores an empty object
		return s3error.InvalidArgument("x-amz-copy-source", "", "Copy Source must mention the source bucket and key: sourcebucket/sourcekey")
	case q.Method == http.MethodPut && q.hasQueries("partNumber") && !q.hasQueries("uploadId"):
		return s3error.InvalidArgument("partNumber", "partNumber", "This operation does not accept partNumber without uploadId")
	case q.Method == http.MethodPut && q.hasQueries("uploadId") && !q.hasQueries("partNumber"):
		q.w.Header().Set("Allow", "GET, POST, DELETE")
		return s3error.ErrMethodNotAllowed.With("Method", q.Method).With("ResourceType", "UPLOAD")
	case q.Method == http.MethodGet && q.hasQueries("uploads"):
		return s3error.InvalidRequest("Key is not expected for the GET method ?uploads subresource")
	case q.Method == http.MethodGet && q.hasQueries("versions"):
		return s3error.InvalidRequest("There is no such thing as the ?versions sub-resource for a key")
	}
	return nil
}

// findRoute returns the operation that a request asks for.
func (q *request) findRoute() (*route, error) {
	if err := q.checkCombination(); err != nil {
		return nil, err
	}
	at := atObject
	if q.key == "" {
		at = atBucket
	}
	if q.bucket == "" {
		at = atService
	}
	var methods []string
	for i := range q.gateway.routes {
		r := &q.gateway.routes[i]
		if r.level == at && r.method == q.Method && q.hasQueries(r.queries) {
			return r, nil
		}
		if r.level == at && r.queries == "" {
			methods = append(methods, r.method)
		}
	}
	q.w.Header().Set("Allow", strings.Join(methods, ", "))
	return nil, s3error.ErrMethodNotAllowed.With("Method", q.Method).With("ResourceType", at.resourceType())
}

func (q *request) hasQueries(names string) bool {
	for name := range strings.FieldsSeq(names) {
		if _, ok := q.query[name]; !ok {
			return false
		}
	}
	return true
}

// queryParam returns the value of a parameter in the query, or "".
func (q *request) queryParam(name string) string {
	if v := q.query[name]; len(v) > 0 {
		return v[0]
	}
	return ""
}
