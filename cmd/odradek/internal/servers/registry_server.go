package servers

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"strconv"
	"time"

	"odradek/client/saslcheck"
	"odradek/netio/httpguard"
	"odradek/schema/registry"
	"odradek/schema/registry/api"
)

const (
	connectionsMax = 1024
	// keptAliveMax is the number of connections above which each is closed after its response. Idle
	// clients then cannot occupy all connections.
	keptAliveMax      = connectionsMax * 3 / 4
	readHeaderTimeout = 10 * time.Second
	// sendTimeout bounds the sending of a response.
	sendTimeout = time.Minute
	idleTimeout = 2 * time.Minute
	// headerBytesMax fits the largest bearer token that a broker accepts, 64 KiB.
	headerBytesMax = 96 << 10
	// shutdownTimeout is how long Close lets requests continue.
	shutdownTimeout = 3 * time.Second
)

// Errors of registryServer.Check.
var (
	// errUnauthenticated means that other machines could use the registry without credentials.
	errUnauthenticated = errors.New(
		"the schema registry would be open to the network without authentication")
	// errPlainHTTP means that clients would send their passwords over the network unencrypted.
	errPlainHTTP = errors.New(
		"the schema registry would receive passwords over the network without HTTPS")
)

// registryServerConfig configures a server. Only Address is required.
type registryServerConfig struct {
	// Address is the host:port to listen on. Port 0 selects a free port.
	Address string
	// TLS enables HTTPS.
	TLS *tls.Config
	// AllowedHosts are the host names to serve without authentication, in addition to IP addresses,
	// localhost and the host of Address.
	AllowedHosts []string
	// FlagPrefix is prepended to the names of flags in messages.
	FlagPrefix string
	// AllowUnauthenticated turns authentication off, and permits any address.
	AllowUnauthenticated bool
	// AllowPlainHTTP permits authentication without TLS on a non-loopback address.
	AllowPlainHTTP bool
}

// registryServer is the registry's HTTP server. Call newRegistryServer, Start and Close in that
// order. Binding is a separate step so that a broker can report a wrong address before it opens its
// data.
type registryServer struct {
	config   registryServerConfig
	listener net.Listener
	// host is the host name or IP address that the URL method reports.
	host string

	// The remaining fields are set by Start.
	http          *http.Server
	registry      *registry.Registry
	authenticator *api.Authenticator
}

// newRegistryServer binds the address. The caller must call Close.
func newRegistryServer(c registryServerConfig) (*registryServer, error) {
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
	return &registryServer{config: c, listener: listener, host: host}, nil
}

// URL returns the address for clients on this machine, with the actual port.
func (s *registryServer) URL() string {
	address := net.JoinHostPort(s.host, strconv.Itoa(s.listener.Addr().(*net.TCPAddr).Port))
	if s.config.TLS != nil {
		return "https://" + address
	}
	return "http://" + address
}

// Check returns an error if the registry must not be served, given whether the cluster can verify
// credentials.
func (s *registryServer) Check(sasl bool) error {
	switch c := &s.config; {
	case c.AllowUnauthenticated || s.listener.Addr().(*net.TCPAddr).IP.IsLoopback():
		return nil
	case !sasl:
		return errUnauthenticated
	case c.TLS == nil && !c.AllowPlainHTTP:
		return errPlainHTTP
	}
	return nil
}

// Start opens the registry and serves it in the background, without waiting for the cluster.
// brokers verifies the clients' credentials. It is nil if the cluster does not use SASL.
func (s *registryServer) Start(store registry.Config, brokers *saslcheck.Verifier) (err error) {
	if err := s.Check(brokers != nil); err != nil {
		return err
	}
	if s.registry, err = registry.Open(store); err != nil {
		return err
	}
	logger := store.Logger
	if brokers != nil && !s.config.AllowUnauthenticated {
		s.authenticator = api.NewAuthenticator(api.AuthOptions{Brokers: brokers, Logger: logger,
			Now: time.Now, Topic: cmp.Or(store.Topic, registry.DefaultTopic)})
	}
	handler := api.New(api.Options{Registry: s.registry, Authenticator: s.authenticator,
		Hosts:     append([]string{s.host}, s.config.AllowedHosts...),
		HostsFlag: "--" + s.config.FlagPrefix + "allow-host", Logger: logger})
	s.http = newHTTPServer(handler, logger)
	if s.config.TLS != nil {
		// HTTP/2 is not offered, so the limit on connections also bounds the requests.
		s.listener = tls.NewListener(s.listener, s.config.TLS)
	}
	go func() { // exits on Close
		if err := s.http.Serve(s.listener); !errors.Is(err, http.ErrServerClosed) {
			logger.Error("the schema registry stopped accepting connections", "error", err)
		}
	}()
	return nil
}

func newHTTPServer(handler http.Handler, logger *slog.Logger) *http.Server {
	connections := &httpguard.Connections{Max: connectionsMax}
	return &http.Server{
		Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if connections.Open() > keptAliveMax {
				w.Header().Set("Connection", "close")
			}
			handler.ServeHTTP(w, r)
		}),
		ConnState: connections.Track, ErrorLog: slog.NewLogLogger(logger.Handler(), slog.LevelWarn),
		ReadHeaderTimeout: readHeaderTimeout, ReadTimeout: api.Timeout,
		WriteTimeout: api.Timeout + sendTimeout, IdleTimeout: idleTimeout,
		MaxHeaderBytes: headerBytesMax,
	}
}

// Close releases the address, gives the requests in progress a moment to finish, and closes the
// registry. It may be called repeatedly, but not concurrently.
func (s *registryServer) Close() {
	defer s.listener.Close()
	if s.http == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), shutdownTimeout)
	defer cancel()
	if s.http.Shutdown(ctx) != nil {
		s.http.Close()
	}
	if s.authenticator != nil {
		s.authenticator.Close()
	}
	s.registry.Close()
}
