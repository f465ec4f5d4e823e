package console

import (
	"context"
	"crypto/tls"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"odradek/cmd/odradek/internal/console/access"
	"odradek/cmd/odradek/internal/console/web"
	"odradek/netio/httpguard"
	"odradek/netio/wait"
	"odradek/node/logging"
)

const (
	readHeaderTimeout = 10 * time.Second
	// readTimeout covers a request and its body. It does not limit a streamed response.
	readTimeout    = time.Minute
	idleTimeout    = 2 * time.Minute
	headerBytesMax = 128 << 10
	// shutdownTimeout is how long Close waits for cancelled handlers.
	shutdownTimeout = 2 * time.Second
	// detectTimeout is how long an unresponsive cluster delays Start.
	detectTimeout = 3 * time.Second
)

// Server is the console's HTTP server. Call Listen, Start and Close in that order. Binding is a
// separate step so that a broker can report a wrong address before it opens its data.
type Server struct {
	config   Config
	listener net.Listener
	// host is the host name or IP address that the URL method reports.
	host string

	// The remaining fields are set by Start.
	http       *http.Server
	gate       *access.Gate
	stop       context.CancelFunc
	background sync.WaitGroup
}

// Listen binds the address. The caller must call Close.
func Listen(c Config) (*Server, error) {
	host, _, err := net.SplitHostPort(c.Address)
	if err != nil {
		return nil, err
	}
	if host == "" || net.ParseIP(host).IsUnspecified() {
		host = "localhost"
	}
	listener, err := net.Listen("tcp", c.Address)
	if err != nil {
		return nil, err
	}
	return &Server{config: c, listener: listener, host: host}, nil
}

// URL returns the address to open in a browser, with the actual port.
func (s *Server) URL() string {
	address := net.JoinHostPort(s.host, strconv.Itoa(s.listener.Addr().(*net.TCPAddr).Port))
	address += s.config.PublicURL.Base
	if s.config.TLS != nil {
		return "https://" + address
	}
	return "http://" + address
}

// SetRegistry replaces Config.Registry. Call it before Start.
func (s *Server) SetRegistry(config *web.RegistryConfig) { s.config.Registry = config }

// Exposure describes who can reach the bound address.
func (s *Server) Exposure() access.Exposure {
	return access.Exposure{
		Loopback: s.listener.Addr().(*net.TCPAddr).IP.IsLoopback(), HTTPS: s.config.TLS != nil,
		HasCertificate:       s.config.HasCertificate,
		AllowUnauthenticated: s.config.AllowUnauthenticated, AllowPlainHTTP: s.config.AllowPlainHTTP,
	}
}

// Start serves the console in the background. It fails if access.Exposure.Check rejects the
// configuration. It succeeds if the cluster is unreachable, which is safe because the gate repeats
// the exposure check on every request. ctx bounds startup only.
func (s *Server) Start(ctx context.Context, cluster *access.Cluster, logger *slog.Logger) error {
	gate, err := access.NewGate(access.Options{Cluster: cluster, Exposure: s.Exposure(),
		Logger: logger, Now: time.Now})
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, detectTimeout)
	defer cancel()
	// If the cluster is down, it is unknown whether sign-in is required. Fail only if the exposure
	// check fails both with and without sign-in.
	if unreachable := gate.Detect(ctx); unreachable == nil {
		err = s.Exposure().Check(gate.RequiresSignIn())
	} else {
		logger.Warn("the console cannot reach the cluster yet", "error", unreachable)
		if s.Exposure().Check(true) != nil {
			err = s.Exposure().Check(false)
		}
	}
	if err != nil {
		gate.Close()
		return err
	}
	s.gate = gate
	s.serve(s.handler(cluster, logger), logger)
	return nil
}

// handler returns the pages inside the layers that every request passes.
func (s *Server) handler(cluster *access.Cluster, logger *slog.Logger) http.Handler {
	c := &s.config
	pages, patterns := s.pages(cluster, logger)
	site := web.Site{PublicURL: c.PublicURL, Trusted: c.TrustedProxies, FlagPrefix: c.FlagPrefix,
		Instance: fmt.Sprint(s.listener.Addr(), cluster.Seeds), Sections: []string{"assets"}}
	for _, pattern := range slices.Concat(patterns, s.gate.Patterns()) {
		site.Sections = append(site.Sections, strings.Split(pattern, "/")[1])
	}
	log := web.AuditLog{Actions: actions, Name: web.DecodeName, Logger: logger}
	hosts := append([]string{s.host, c.PublicURL.Host()}, c.AllowedHosts...)
	return site.Handler(log.Handler(access.Protect(s.gate.Handler(pages), hosts)))
}

// pages returns the handler of all sections, and the patterns of their routes.
func (s *Server) pages(cluster *access.Cluster, logger *slog.Logger) (http.Handler, []string) {
	options := web.Options{ReadOnly: s.config.ReadOnly, Cluster: strings.Join(cluster.Seeds, ", "),
		Timeout: cluster.Timeout, Logger: logger}
	enable := s.config.EnableSimulator
	secured := s.router(options, enable != nil && *enable)
	if enable != nil || cluster.Secured || cluster.SASL != nil {
		return secured, secured.Patterns()
	}
	// A cluster that is down now may turn out to require sign-in, so choose the router for each
	// request.
	unsecured := s.router(options, true)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if s.gate.RequiresSignIn() {
			secured.ServeHTTP(w, r)
		} else {
			unsecured.ServeHTTP(w, r)
		}
	}), secured.Patterns()
}

// router returns a router with all sections, including those that depend on the configuration.
func (s *Server) router(options web.Options, enableSimulator bool) *web.Router {
	router := routes(options, s.config.Registry)
	registerConnectors(router, s.config.Connect)
	simulations := s.config.Simulator
	simulations.Enabled = enableSimulator
	registerSimulator(router, simulations)
	return router
}

func (s *Server) serve(handler http.Handler, logger *slog.Logger) {
	lifetime, stop := context.WithCancel(context.Background())
	s.stop = stop
	s.http = &http.Server{
		Handler:           limitWrites(handler, writeTimeout),
		BaseContext:       func(net.Listener) context.Context { return lifetime },
		ConnState:         (&httpguard.Connections{Max: connectionsMax}).Track,
		ErrorLog:          slog.NewLogLogger(logger.Handler(), slog.LevelWarn),
		ReadHeaderTimeout: readHeaderTimeout, ReadTimeout: readTimeout, IdleTimeout: idleTimeout,
		MaxHeaderBytes: headerBytesMax,
	}
	if s.config.TLS != nil {
		config := s.config.TLS.Clone()
		config.NextProtos = []string{"h2", "http/1.1"}
		s.listener = tls.NewListener(s.listener, config)
	}
	s.background.Go(func() {
		if err := s.http.Serve(s.listener); lifetime.Err() == nil {
			logger.Error("the console stopped accepting connections", "error", err)
		}
	})
	s.background.Go(func() {
		for wait.Sleep(lifetime, access.MaintenanceInterval) {
			s.gate.Maintain(lifetime)
			reportSuppressed(logger)
		}
		reportSuppressed(logger)
	})
}

// reportSuppressed logs the number of lines that the rate limit has dropped, which would otherwise
// wait for the next rate-limited line.
func reportSuppressed(logger *slog.Logger) {
	if h, ok := logger.Handler().(*logging.Handler); ok {
		h.Flush()
	}
}

// Close cancels all requests, ends all sessions and releases the address.
func (s *Server) Close() {
	if s.http == nil {
		s.listener.Close()
		return
	}
	s.stop()
	ctx, cancel := context.WithTimeout(context.Background(), shutdownTimeout)
	defer cancel()
	if s.http.Shutdown(ctx) != nil {
		s.http.Close()
	}
	s.background.Wait()
	s.gate.Close()
}
