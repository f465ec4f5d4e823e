package metrics

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/VictoriaMetrics/metrics"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/telemetry"
	"odradek/diskio"
	"odradek/netio/certs"
	"odradek/netio/httpguard"
	"odradek/node/logging"
	"odradek/node/nodeopts"
)

const (
	// scrapeTimeout bounds a scrape. It equals Prometheus's default.
	scrapeTimeout = 10 * time.Second
	// offsetsTimeout is the part of scrapeTimeout for collecting offsets and groups, which may involve
	// other brokers.
	offsetsTimeout = 8 * time.Second
	// Client telemetry may use 1/telemetryDivisor of the memory limit.
	telemetryDivisor = 32
)

// Server is the HTTP server of one node.
type Server struct {
	nodeID int32
	addr   string
	http   http.Server
	// pushed is nil without telemetry.enable.
	pushed *ClientStore
	// Close cancels ctx and waits for running, which counts the accept loop and all connections.
	ctx     context.Context
	cancel  context.CancelFunc
	running sync.WaitGroup

	connections connections

	// These are set as startup proceeds.
	shards       atomic.Pointer[ShardHealth]
	directories  atomic.Pointer[[]*diskio.Directory]
	certificates atomic.Pointer[certs.Store]
	serving      atomic.Bool

	rounds rounds
	// latencies belongs to the round that is collecting.
	latencies latencyHistory
}

// Listen starts the server. If metrics.listener is not set, it returns a Server that serves
// nothing. memoryBytes is the node's memory limit, or 0.
func Listen(log *logging.Handler, node *config.Node, withTelemetry bool,
	memoryBytes int64) (*Server, error) {
	s := &Server{nodeID: int32(node.NodeID)}
	if node.MetricsListener == "" && withTelemetry {
		return nil, nodeopts.Configf("%s needs %s, which serves the client metrics",
			config.TelemetryEnable, config.MetricsListener)
	}
	if node.MetricsListener == "" {
		return s, nil
	}
	listener, err := net.Listen("tcp", node.MetricsListener)
	if errors.Is(err, syscall.EADDRINUSE) {
		err = &nodeopts.Error{Kind: env.ErrAddressInUse, Err: err}
	}
	if err != nil {
		return nil, nodeopts.Configf("%s: %w; use HOST:PORT with a free port, as in 127.0.0.1:9308",
			config.MetricsListener, err)
	}
	s.addr = listener.Addr().String()
	if withTelemetry {
		s.pushed = &ClientStore{LimitBytes: memoryBytes / telemetryDivisor}
	}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /metrics", s.scrape)
	mux.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) {
		writeProbe(w, s.shards.Load().NotLive())
	})
	mux.HandleFunc("GET /readyz", func(w http.ResponseWriter, r *http.Request) {
		writeProbe(w, s.shards.Load().NotReady(r.Context()))
	})
	mux.HandleFunc("GET /insyncz", func(w http.ResponseWriter, r *http.Request) {
		writeProbe(w, s.shards.Load().NotInSync(r.Context(), kafka.BrokerID(s.nodeID)))
	})
	handler := httpguard.OnlyOwnHost(listener, node.MetricsListener, config.MetricsListener, mux)
	s.ctx, s.cancel = context.WithCancel(context.Background())
	s.http = http.Server{Handler: handler, ReadHeaderTimeout: scrapeTimeout,
		WriteTimeout: 6 * scrapeTimeout, ErrorLog: slog.NewLogLogger(log, slog.LevelWarn),
		ConnState: s.track, BaseContext: func(net.Listener) context.Context { return s.ctx }}
	log.Always(env.LevelInfo, "metrics at http://"+s.addr+"/metrics")
	s.running.Go(func() { _ = s.http.Serve(listener) })
	return s, nil
}

// Addr returns the listener's host:port, or "".
func (s *Server) Addr() string { return s.addr }

// Attach sets the sources of the disk and certificate metrics, which are available before the
// shards start.
func (s *Server) Attach(directories []*diskio.Directory, certificates *certs.Store) {
	s.directories.Store(&directories)
	s.certificates.Store(certificates)
}

// Observe sets the running shards, or nil when they have stopped.
func (s *Server) Observe(shards *ShardHealth) { s.shards.Store(shards) }

// SetServing enables the group metrics.
func (s *Server) SetServing() { s.serving.Store(true) }

// ReceiveTelemetry stores the metrics that a client has pushed. It implements
// broker.Config.Telemetry.
func (s *Server) ReceiveTelemetry(push *telemetry.Push) error {
	return s.pushed.Receive(push, time.Now())
}

// Close aborts the requests in flight and waits for their handlers.
func (s *Server) Close() {
	if s.addr == "" {
		return
	}
	s.cancel()
	_ = s.http.Close()
	s.running.Wait()
}

func (s *Server) track(conn net.Conn, state http.ConnState) {
	s.connections.update(conn, state)
	switch state {
	case http.StateNew:
		s.running.Add(1)
	case http.StateClosed:
		s.running.Done()
	}
}

func (s *Server) scrape(w http.ResponseWriter, r *http.Request) {
	scraper := &reader{abort: func() {
		_ = http.NewResponseController(w).SetWriteDeadline(time.Now()) // fails only if it is closed
	}}
	shared, isNew := s.rounds.join(scraper, time.Now())
	defer s.rounds.leave(shared, scraper)
	if isNew {
		// The collection continues if this scraper disconnects, because others may be waiting for it.
		ctx, cancel := context.WithTimeout(s.ctx, scrapeTimeout)
		collected, err := s.collect(ctx)
		cancel()
		s.rounds.finish(shared, collected, err)
	}
	select {
	case <-shared.done:
	case <-r.Context().Done():
		panic(http.ErrAbortHandler) // returning would send an empty page as a success
	}
	if shared.err != nil {
		http.Error(w, "collect metrics: "+shared.err.Error(), http.StatusServiceUnavailable)
		return
	}
	w.Header().Set("Content-Type", "text/plain; version=0.0.4; charset=utf-8")
	if shared.page.write(w) == nil { // an error closes the connection
		metrics.WriteProcessMetrics(w)
		metrics.WriteFDMetrics(w)
	}
}

func writeProbe(w http.ResponseWriter, failure string) {
	if failure != "" {
		http.Error(w, failure, http.StatusServiceUnavailable)
		return
	}
	fmt.Fprintln(w, "ok")
}
