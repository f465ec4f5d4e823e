package simserve

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"mime"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"time"

	"odradek/netio/httpguard"
	"odradek/sim/apprun"
)

const (
	bodyBytesMax   = 16 << 10
	headerBytesMax = 16 << 10
	connectionsMax = 256
	ioTimeout      = 10 * time.Second
	idleTimeout    = 5 * time.Minute
)

// serveAPI is the HTTP API of one run of `odradek sim serve`, with which a test inspects the
// simulated cluster and causes faults.
//
// It has no authentication. It therefore listens only on loopback addresses, and rejects the
// requests that another web site can make a browser send.
type serveAPI struct {
	Run  *apprun.Run
	Seed uint64
	// Addresses has each broker's address on the shared listener.
	Addresses []string
	// HasFaults is set if the run has random or scripted faults.
	HasFaults bool
	// SyncPorts makes the ports follow the brokers. It is called with the cluster's lock held.
	SyncPorts func()
}

// ParseAddress reads a loopback address with a port. The default host is 127.0.0.1.
func ParseAddress(text string) (netip.AddrPort, error) {
	host, port, err := net.SplitHostPort(text)
	if err != nil {
		port = text
	}
	if host == "" || strings.EqualFold(host, "localhost") {
		host = "127.0.0.1"
	}
	address, err := netip.ParseAddrPort(net.JoinHostPort(host, port))
	if err != nil || !address.Addr().IsLoopback() {
		return address, fmt.Errorf("%.80q is not a loopback address with a port, such as "+
			"127.0.0.1:9090; the API has no authentication", text)
	}
	return address, nil
}

// Server returns an HTTP server for the API.
func (a *serveAPI) Server() *http.Server {
	return &http.Server{
		Handler:        a,
		ReadTimeout:    ioTimeout,
		WriteTimeout:   healTimeout + ioTimeout,
		IdleTimeout:    idleTimeout,
		MaxHeaderBytes: headerBytesMax,
		ConnState:      (&httpguard.Connections{Max: connectionsMax}).Track,
	}
}

// rejection is an error with an HTTP status. Any other error means that the cluster has stopped.
type rejection struct {
	error
	status int
}

func reject(status int, format string, args ...any) error {
	return rejection{fmt.Errorf(format, args...), status}
}

// ServeHTTP responds with the status of the run, or with an object that has the field "error".
func (a *serveAPI) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	r.Body = http.MaxBytesReader(w, r.Body, bodyBytesMax)
	var response any
	err := a.route(w.Header(), r)
	if err == nil {
		err = a.do(func() error {
			response = a.status()
			return nil
		})
	}
	if err != nil {
		status := http.StatusServiceUnavailable
		if rejected, ok := errors.AsType[rejection](err); ok {
			status = rejected.status
		}
		w.WriteHeader(status)
		response = map[string]string{"error": err.Error()}
	}
	_ = json.NewEncoder(w).Encode(response) // the client may have disconnected
}

func (a *serveAPI) route(response http.Header, r *http.Request) error {
	if err := checkBrowser(r); err != nil {
		return err
	}
	method := http.MethodPost
	var handle func(*http.Request) error
	switch r.URL.Path {
	case "/status":
		method = http.MethodGet
		handle = expectNoFields
	case "/faults":
		handle = a.inject
	case "/faults/start":
		handle = a.startFaults
	case "/heal":
		handle = a.heal
	case "/annotations":
		handle = a.annotate
	default:
		return reject(http.StatusNotFound, "unknown path %.80q; use GET /status, or POST /faults, "+
			"/faults/start, /heal or /annotations", r.URL.Path)
	}
	if r.Method != method {
		response.Set("Allow", method)
		return reject(http.StatusMethodNotAllowed, "%s requires %s", r.URL.Path, method)
	}
	return handle(r)
}

func checkBrowser(r *http.Request) error {
	if name := httpguard.HostName(r.Host); !httpguard.NewHosts(nil).Serves(name) {
		return reject(http.StatusForbidden, "host %.80q is not served; use 127.0.0.1", name)
	}
	if http.NewCrossOriginProtection().Check(r) != nil || httpguard.IsEmbeddedElsewhere(r) {
		return reject(http.StatusForbidden, "requests from other web sites are not allowed")
	}
	return nil
}

// decodeBody reads a body like example. An empty body has no fields.
func decodeBody(r *http.Request, body any, example string) error {
	data, err := io.ReadAll(r.Body)
	if _, tooLarge := errors.AsType[*http.MaxBytesError](err); tooLarge {
		return reject(http.StatusRequestEntityTooLarge, "the body exceeds %d bytes", bodyBytesMax)
	}
	if err != nil {
		return reject(http.StatusBadRequest, "read the body: %w", err)
	}
	text := strings.TrimSpace(string(data))
	if text == "" {
		return nil
	}
	if media, _, _ := mime.ParseMediaType(r.Header.Get("Content-Type")); media != "application/json" {
		return reject(http.StatusUnsupportedMediaType, "a body needs Content-Type: application/json")
	}
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.DisallowUnknownFields()
	err = decoder.Decode(body)
	if err == nil && int(decoder.InputOffset()) < len(text) {
		err = errors.New("data follows the object")
	}
	if err != nil {
		return reject(http.StatusBadRequest, "expected a body such as %s: %w", example, err)
	}
	return nil
}

func expectNoFields(r *http.Request) error { return decodeBody(r, &struct{}{}, "{}") }
