package devnet

import (
	"net/http"
	"slices"
	"strings"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	dto "github.com/prometheus/client_model/go"

	"github.com/floe-storage/floe/node/devnet/controls"
	"github.com/floe-storage/floe/node/httpapi"
	"github.com/floe-storage/floe/node/s3"
	"github.com/floe-storage/floe/node/site"
)

// metricsPath is the path of the metrics.
const metricsPath = "/metrics"

// nodeLabel is the label that distinguishes the metrics of a network's nodes.
const nodeLabel = "node"

// routeRequests answers requests for the metrics, for controls and from S3's clients. It leaves all others to
// the API. It is not an [http.ServeMux], because that would redirect odd paths.
func (n *Net) routeRequests(api *httpapi.API, desk *controls.Server, objects *s3.Gateway) http.Handler {
	metrics := promhttp.HandlerFor(prometheus.GathererFunc(func() ([]*dto.MetricFamily, error) {
		return n.gatherMetrics(api.Metrics())
	}), promhttp.HandlerOpts{})
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if s3.IsSigned(r) {
			objects.ServeHTTP(w, r)
			return
		}
		if _, ok := site.SplitHost(r.Host, []string{site.LocalDomain}); ok { // where only files of the site exist
			api.ServeHTTP(w, r)
			return
		}
		if r.URL.Path == metricsPath && (r.Method == http.MethodGet || r.Method == http.MethodHead) {
			metrics.ServeHTTP(w, r)
			return
		}
		if desk != nil && strings.HasPrefix(r.URL.Path, controls.Prefix) {
			desk.ServeHTTP(w, r)
			return
		}
		api.ServeHTTP(w, r)
	})
}

// gatherMetrics collects the metrics of the running nodes and the gateway.
func (n *Net) gatherMetrics(api prometheus.Gatherer) ([]*dto.MetricFamily, error) {
	n.mu.Lock()
	all := prometheus.Gatherers{api, n.keeper.Metrics()}
	for _, m := range n.members {
		if m.isUp() {
			all = append(all, labelMetrics(m.run.Metrics(), m.name))
		}
	}
	n.mu.Unlock()
	return all.Gather()
}

// labelMetrics returns a node's metrics, labeled with its name.
func labelMetrics(from prometheus.Gatherer, node string) prometheus.Gatherer {
	return prometheus.GathererFunc(func() ([]*dto.MetricFamily, error) {
		families, err := from.Gather()
		name := nodeLabel
		for _, f := range families {
			for _, m := range f.Metric {
				m.Label = append(m.Label, &dto.LabelPair{Name: &name, Value: &node})
				slices.SortFunc(m.Label, func(a, b *dto.LabelPair) int { return strings.Compare(a.GetName(), b.GetName()) })
			}
		}
		return families, err
	})
}
