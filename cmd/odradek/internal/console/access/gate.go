package access

import (
	"context"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"odradek/client/saslcheck"
	"odradek/cmd/odradek/internal/console/web"
	"odradek/netio/httpguard"
)

const (
	// MaintenanceInterval is how often to call Gate.Maintain. It determines how long a session stays
	// valid after a password change.
	MaintenanceInterval = 30 * time.Second
	// verificationsMax limits concurrent SASL exchanges, which cost a connection and a key
	// derivation each. Sign-in and maintenance have separate limits.
	verificationsMax = 8
)

// Options configure a Gate. All fields are required.
type Options struct {
	Cluster  *Cluster
	Exposure Exposure
	Logger   *slog.Logger
	// Now is the clock for session expiry and throttling.
	Now func() time.Time
}

// Gate attaches a session to each request, and serves /sign-in and /sign-out.
type Gate struct {
	options Options
	// shared is the session of all visitors if there is no sign-in.
	shared   *web.Session
	sessions sessionStore
	// byClient and byAccount limit failed sign-ins. byClient is keyed by the client's address, and
	// byAccount by address and user name, so that failures from another address cannot lock a user
	// out.
	byClient, byAccount *httpguard.Throttle
	signInSlots         chan struct{}
	// visited is set if a request has arrived since the last Maintain. Maintain repeats Detect only if
	// it is set.
	visited atomic.Bool

	mutex sync.Mutex
	// detected is set once it is known whether sign-in is required. Sign-in is required if mechanisms
	// is not empty.
	detected   bool
	mechanisms []string
}

// NewGate returns a gate without contacting the cluster. The caller must call Close.
func NewGate(o Options) (*Gate, error) {
	shared, err := o.Cluster.newSession("", o.Cluster.SASL)
	if err != nil {
		return nil, err
	}
	return &Gate{options: o, shared: shared, detected: o.Cluster.SASL != nil,
		byClient:    httpguard.NewThrottle(50, time.Second),
		byAccount:   httpguard.NewThrottle(5, time.Minute),
		signInSlots: make(chan struct{}, verificationsMax)}, nil
}

// Close ends all sessions.
func (g *Gate) Close() {
	g.sessions.close()
	g.shared.Close()
}

// Handler returns a handler that passes admitted requests to next.
func (g *Gate) Handler(next http.Handler) http.Handler {
	own := http.MaxBytesHandler(g.signInRoutes(), formBytesMax)
	errorPages := web.NewRouter(web.Options{Logger: g.options.Logger})
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasPrefix(r.URL.Path, "/assets/access/") {
			own.ServeHTTP(w, r)
			return
		}
		if isAsset(r) {
			next.ServeHTTP(w, r)
			return
		}
		signIn, err := g.admit(r.Context())
		switch isOwn := r.URL.Path == signInPath || r.URL.Path == signOutPath; {
		case err != nil:
			web.AuditRejection(r, web.Explain(err).Status, err.Error())
			errorPages.ServeError(w, r, err)
		case isOwn && signIn:
			own.ServeHTTP(w, r)
		case isOwn:
			web.AuditOf(r).Skip()
			http.Redirect(w, r, "/", http.StatusSeeOther)
		case signIn:
			g.serveUser(w, r, next)
		default:
			web.AuditOf(r).Shared = true
			next.ServeHTTP(w, r.WithContext(web.WithSession(r.Context(), g.shared)))
		}
	})
}

// admit reports whether visitors must sign in. It returns an error if no page may be served.
func (g *Gate) admit(ctx context.Context) (signIn bool, err error) {
	g.visited.Store(true)
	if detected, _ := g.state(); !detected {
		if err := g.Detect(ctx); err != nil {
			return false, web.Errorf(http.StatusServiceUnavailable, "Cannot reach the cluster: %v.", err)
		}
	}
	signIn = g.RequiresSignIn()
	if err := g.options.Exposure.Check(signIn); err != nil {
		return false, web.Errorf(http.StatusForbidden,
			"All pages are disabled, because %v. Restart the console to see the options.", err)
	}
	return signIn, nil
}

func (g *Gate) serveUser(w http.ResponseWriter, r *http.Request, next http.Handler) {
	s := g.sessions.acquire(sessionToken(r), g.options.Now())
	if s == nil {
		requireSignIn(w, r)
		return
	}
	web.AuditOf(r).User = s.user
	defer func() { g.sessions.release(s, g.options.Now()) }()
	next.ServeHTTP(w, r.WithContext(web.WithSession(r.Context(), s.web)))
}

// Detect determines whether users must sign in. It fails if no broker responds.
func (g *Gate) Detect(ctx context.Context) error {
	if g.options.Cluster.SASL != nil {
		return nil
	}
	mechanisms, err := g.options.Cluster.verifier().Mechanisms(ctx)
	if err != nil {
		return err
	}
	g.mutex.Lock()
	defer g.mutex.Unlock()
	g.detected = true
	if len(mechanisms) > 0 {
		g.mechanisms = mechanisms
	}
	return nil
}

// RequiresSignIn reports whether Detect has ever found a SASL listener.
func (g *Gate) RequiresSignIn() bool {
	_, mechanisms := g.state()
	return len(mechanisms) > 0
}

func (g *Gate) state() (detected bool, mechanisms []string) {
	g.mutex.Lock()
	defer g.mutex.Unlock()
	return g.detected, g.mechanisms
}

// Maintain ends the sessions that have expired or whose credentials a broker now rejects. Brokers
// keep connections open after a password change, so Maintain verifies the credentials on a new
// connection. An outage does not end sessions.
func (g *Gate) Maintain(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, MaintenanceInterval)
	defer cancel()
	now := g.options.Now()
	g.byClient.Prune(now)
	g.byAccount.Prune(now)
	var checks sync.WaitGroup
	if g.visited.Swap(false) {
		checks.Go(func() { _ = g.Detect(ctx) }) // on failure, the previous result stays valid
	}
	slots := make(chan struct{}, verificationsMax)
	for _, s := range g.sessions.expire(now) {
		slots <- struct{}{}
		checks.Go(func() {
			defer func() { <-slots }()
			if saslcheck.IsRejection(g.options.Cluster.verifier().Verify(ctx, s.credentials)) {
				g.options.Logger.Info("console session ended: credentials rejected", "user", s.user)
				g.sessions.remove(s)
			}
		})
	}
	checks.Wait()
}
