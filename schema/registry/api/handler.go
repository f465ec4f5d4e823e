package api

import (
	"log/slog"
	"net/http"
	"time"

	"odradek/netio/httpguard"
	"odradek/schema/registry"
	"odradek/schema/registry/state"
)

const (
	// Timeout bounds the time that a request waits for the cluster and for other requests.
	Timeout = 20 * time.Second
	// requestsMax limits the requests in progress. Lookups of an ID or GUID are exempt, so that
	// requests that wait for an unreachable cluster cannot delay them.
	requestsMax = 64
	// transfersMax limits the large bodies that are being received or sent. Slow clients therefore
	// delay only other large transfers.
	transfersMax = 16
)

// Options configure a Handler. Only Registry is required.
type Options struct {
	Registry *registry.Registry
	// Authenticator, if nil, lets every client do everything.
	Authenticator *Authenticator
	// Hosts are the host names to serve without authentication, in addition to IP addresses and
	// localhost. HostsFlag names the flag that adds one.
	Hosts     []string
	HostsFlag string
	Logger    *slog.Logger
}

// Handler is the REST API with its access checks and limits.
type Handler struct {
	options             Options
	hosts               httpguard.Hosts
	origins             http.CrossOriginProtection
	requests, transfers chan struct{}
	counts              counts
	encodings           encodings
}

// New returns a handler.
func New(o Options) *Handler {
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	return &Handler{options: o, hosts: httpguard.NewHosts(o.Hosts),
		requests: make(chan struct{}, requestsMax), transfers: make(chan struct{}, transfersMax)}
}

// ServeHTTP implements http.Handler.
func (h *Handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	start, header := time.Now(), w.Header()
	header["X-Content-Type-Options"], header["Cache-Control"] = noSniff, noStore
	ctx := &lazyTimeout{parent: r.Context(), deadline: start.Add(Timeout)}
	defer ctx.stop()
	q := &request{Request: r, handler: h, registry: h.options.Registry, ctx: ctx, writer: w}
	if q.serveMonitoring() {
		return
	}
	defer q.releaseTransfer()
	body, err := q.serve()
	h.counts.add(q.respond(body, err), time.Since(start))
}

// serve admits a request and calls its handler.
func (q *request) serve() (body any, err error) {
	if err := q.checkBrowser(); err != nil {
		return nil, err
	}
	if a := q.handler.options.Authenticator; a != nil {
		if q.user, err = a.userOf(q.ctx, q.Request); err != nil {
			return nil, err
		}
	}
	if err := q.match(); err != nil {
		return nil, err
	}
	if err := q.parseQuery(); err != nil {
		return nil, err
	}
	if err := q.readBody(); err != nil {
		return nil, err
	}
	if q.variable("{id}") == "" || q.query.Get("format") != "" {
		if err := q.acquire(q.handler.requests); err != nil {
			return nil, err
		}
		defer func() { <-q.handler.requests }()
	}
	if err := q.selectSubject(); err != nil {
		return nil, err
	}
	return q.route.handle(q)
}

// checkBrowser rejects the requests that a web site can make its visitor's browser send.
func (q *request) checkBrowser() error {
	h := q.handler
	if h.origins.Check(q.Request) != nil || httpguard.IsEmbeddedElsewhere(q.Request) {
		return state.Errorf(http.StatusForbidden,
			"the schema registry rejects requests from other web sites")
	}
	// With authentication, DNS rebinding gains nothing, because the site has no credentials.
	if name := httpguard.HostName(q.Host); h.options.Authenticator == nil && !h.hosts.Serves(name) {
		return state.Errorf(http.StatusMisdirectedRequest, "the schema registry does not serve the "+
			"host name %.253q; if that is its name, pass it to %s", name, h.options.HostsFlag)
	}
	return nil
}

func (q *request) acquire(slots chan struct{}) error {
	select {
	case slots <- struct{}{}:
		return nil
	case <-q.ctx.Done():
		return state.Errorf(http.StatusServiceUnavailable,
			"too many requests are in progress; retry later")
	}
}

// acquireTransfer is called at most once for a request, and never while it has a slot of requests.
func (q *request) acquireTransfer() error {
	err := q.acquire(q.handler.transfers)
	q.transferring = err == nil
	return err
}

func (q *request) releaseTransfer() {
	if q.transferring {
		<-q.handler.transfers
	}
}
