package admin_test

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/floe-storage/floe/node/admin"
)

// The forms of the node's pages go to the same handler.
func TestNobodyChangesAnythingOnTheMetricsPort(t *testing.T) {
	t.Parallel()
	w := openWindow(t, admin.WindowConfig{Listen: "127.0.0.1:0", Profiles: true})
	for _, path := range []string{"/", "/healthz", "/readyz", "/metrics", "/debug/pprof/", "/v1/status", "/v1/blobs", "/v1/buckets/a"} {
		for _, method := range []string{http.MethodPost, http.MethodPut, http.MethodPatch, http.MethodDelete} {
			got := httptest.NewRecorder()
			w.Handler().ServeHTTP(got, httptest.NewRequestWithContext(t.Context(), method, path, nil))
			if got.Code != http.StatusMethodNotAllowed && got.Code != http.StatusNotFound {
				t.Errorf("%s %s: got %d", method, path, got.Code)
			}
		}
	}
}
