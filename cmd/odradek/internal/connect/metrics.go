package connect

import (
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"time"

	"odradek/cmd/internal/cli"
	"odradek/connect/worker"
	"odradek/netio/httpguard"
)

const (
	metricsFlag = "metrics-listen"
	// scrapeTimeout equals Prometheus's default.
	scrapeTimeout = 10 * time.Second
	// scrapersMax leaves the file descriptors to the connectors.
	scrapersMax = 64
)

// serveMetrics opens the listener of --metrics-listen. Without that flag, metrics is nil.
func (f *runtimeFlags) serveMetrics(
	logger *slog.Logger,
) (metrics *worker.Metrics, stop func(), _ error) {
	if f.metricsAddress == "" {
		return nil, func() {}, nil
	}
	listener, err := net.Listen("tcp", f.metricsAddress)
	if err != nil {
		return nil, nil, &cli.Error{Message: err.Error(),
			Hint: fmt.Sprintf("pass a free address with --%s HOST:PORT", metricsFlag)}
	}
	metrics = new(worker.Metrics)
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", metrics)
	connections := &httpguard.Connections{Max: scrapersMax}
	server := &http.Server{
		Handler:      httpguard.OnlyOwnHost(listener, f.metricsAddress, "--"+metricsFlag, mux),
		ReadTimeout:  scrapeTimeout,
		WriteTimeout: scrapeTimeout,
		ConnState:    connections.Track,
		ErrorLog:     slog.NewLogLogger(logger.Handler(), slog.LevelWarn),
	}
	logger.Info("metrics listening", "url", "http://"+listener.Addr().String()+"/metrics")
	go func() { _ = server.Serve(listener) }() // ends with Close
	return metrics, func() { _ = server.Close() }, nil
}
