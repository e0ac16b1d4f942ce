package gateway

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	"github.com/spf13/cobra"

	"github.com/floe-storage/floe/cmd/floe/cli"
)

const metricsHeaderLimit = 10 * time.Second // for reading the headers of a request

// metricsFlags say where a gateway serves metrics.
type metricsFlags struct {
	address string // "": nowhere
	open    bool   // everybody may read them
}

func (m *metricsFlags) addFlags(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringVar(&m.address, "metrics-address", "", "where it serves metrics for Prometheus, such as 127.0.0.1:27182 (default: nowhere)")
	f.BoolVar(&m.open, "metrics-open-to-everybody", false, "serve the metrics to others than this machine")
}

// check refuses to serve the metrics to everybody by accident.
func (m *metricsFlags) check() error {
	if m.address == "" || m.open || isLoopback(m.address) {
		return nil
	}
	return cli.WrongUsage(
		fmt.Errorf("metrics on %s would tell everybody what this gateway does", m.address),
		"serve them on 127.0.0.1, or say that it is meant with --metrics-open-to-everybody",
	)
}

// metricsServer serves the metrics of a gateway and its process.
type metricsServer struct {
	listener net.Listener
	server   *http.Server
}

// listenMetrics opens the listener. Doing this early shows soon if the address is in use.
func listenMetrics(ctx context.Context, address string) (*metricsServer, error) {
	var listen net.ListenConfig
	l, err := listen.Listen(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	return &metricsServer{listener: l}, nil
}

// url returns the URL of the metrics.
func (m *metricsServer) url() string { return "http://" + m.listener.Addr().String() + "/metrics" }

// run serves until ctx ends.
func (m *metricsServer) run(ctx context.Context, gateway prometheus.Gatherer) error {
	process := prometheus.NewRegistry()
	process.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", promhttp.HandlerFor(prometheus.Gatherers{gateway, process}, promhttp.HandlerOpts{}))
	m.server = &http.Server{Handler: mux, ReadHeaderTimeout: metricsHeaderLimit}
	stop := context.AfterFunc(ctx, func() { _ = m.server.Close() }) // an incomplete answer does no harm
	defer stop()
	if err := m.server.Serve(m.listener); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

// close closes the listener if run has not done so.
func (m *metricsServer) close() { _ = m.listener.Close() }
