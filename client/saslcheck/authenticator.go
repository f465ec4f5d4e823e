package saslcheck

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"time"

	"odradek/client/clientconfig"
	"odradek/netio/httpguard"
	"odradek/netio/wait"
)

// Error is the reason why a request cannot be admitted.
type Error struct {
	// Status is that of the HTTP response.
	Status  int
	Message string
}

// Error implements error.
func (e *Error) Error() string { return e.Message }

func errorf(status int, format string, args ...any) error {
	return &Error{status, fmt.Sprintf(format, args...)}
}

const (
	// CredentialLifetime is how long accepted credentials and their permissions are cached.
	CredentialLifetime = 5 * time.Second
	// failureLifetime is how long a rejection or an outage is cached.
	failureLifetime = time.Second
	// sessionIdleMax is how long unused credentials stay exempt from the throttles.
	sessionIdleMax = 10 * time.Minute
	sessionsMax    = 10_000
	// exchangesMax limits concurrent SASL exchanges, which cost a connection and a key derivation
	// each.
	exchangesMax = 8
)

// Options configure an Authenticator. Only WithCluster is optional.
type Options struct {
	// Brokers has a SASL listener.
	Brokers *Verifier
	// Server names the HTTP server in messages, as in "schema registry".
	Server string
	Logger *slog.Logger
	Now    func() time.Time
	// WithCluster makes User.Load also request the operations on the cluster.
	WithCluster bool
}

// Authenticator presents a request's credentials to a broker, and asks that broker which operations
// they permit on a topic. It never evaluates an ACL itself. It is safe for concurrent use.
//
// Invariants:
//   - A broker's decision is used for at most CredentialLifetime.
//   - An outage is never reported as a rejection or a denial.
//   - Only a salted hash identifies cached credentials. No password or token is logged.
type Authenticator struct {
	options  Options
	lifetime context.Context
	stop     context.CancelFunc
	salt     string
	// byClient and byAccount limit the number of different credentials that are rejected. A client
	// that repeats an outdated password therefore does not lock out others at its address.
	byClient, byAccount *httpguard.Throttle
	// Credentials that were accepted last time have their own slots, which guesses cannot occupy.
	attempts, renewals chan struct{}

	mutex    sync.Mutex
	sessions map[sessionKey]*authSession
	// mechanisms are those of the listener. They are valid until mechanismsExpire.
	mechanisms       []string
	mechanismsExpire time.Time
}

// sessionKey is the salted hash of an Authorization header. It never leaves the process, so it
// need not be an HMAC.
type sessionKey [sha256.Size]byte

// NewAuthenticator returns an authenticator without contacting the cluster. The caller must call
// Close.
func NewAuthenticator(o Options) *Authenticator {
	a := &Authenticator{options: o, salt: rand.Text(), sessions: map[sessionKey]*authSession{},
		byClient:  httpguard.NewThrottle(50, time.Second),
		byAccount: httpguard.NewThrottle(5, time.Minute),
		attempts:  make(chan struct{}, exchangesMax), renewals: make(chan struct{}, exchangesMax)}
	a.lifetime, a.stop = context.WithCancel(context.Background())
	go func() { // exits on Close
		for wait.Sleep(a.lifetime, 2*CredentialLifetime) {
			a.prune()
		}
	}()
	return a
}

// Close closes the connections to the brokers.
func (a *Authenticator) Close() { a.stop() }

// User is the authenticated sender of one request.
type User struct {
	*Authenticator
	given   clientconfig.Credentials // Mechanism is set only for a token
	address string                   // IP:PORT
	session *authSession
	verdict *verdict
}

// Name returns the user's name, for messages.
func (u *User) Name() string {
	if u.given.Mechanism == Bearer {
		return TokenSubject(u.given.Password)
	}
	return u.given.User
}

// Authenticate returns the sender of a request. The error is an *Error.
func (a *Authenticator) Authenticate(ctx context.Context, r *http.Request) (*User, error) {
	u, header := &User{Authenticator: a, address: r.RemoteAddr}, r.Header.Get("Authorization")
	var basic bool
	if scheme, token, _ := strings.Cut(header, " "); strings.EqualFold(scheme, "Bearer") {
		u.given.Mechanism, u.given.Password = Bearer, strings.TrimSpace(token)
	} else if u.given.User, u.given.Password, basic = r.BasicAuth(); !basic {
		return nil, errorf(http.StatusUnauthorized, "the %s requires authentication: send your Kafka "+
			"user and password as Basic credentials, or a bearer token", a.options.Server)
	}
	key := sessionKey(sha256.Sum256([]byte(a.salt + header)))
	u.session = a.session(key)
	if u.verdict = u.session.current(a.options.Now()); u.verdict == nil {
		if err := u.session.lock(ctx); err != nil {
			return nil, err
		}
		defer u.session.unlock()
		if u.verdict = u.session.current(a.options.Now()); u.verdict == nil {
			u.verdict = u.verify()
		}
		if !u.session.decided {
			a.discard(key, u.session)
		}
	}
	if u.verdict.err != nil {
		return nil, u.verdict.err
	}
	return u, nil
}

// session returns the session with a key, which it creates if necessary.
func (a *Authenticator) session(key sessionKey) *authSession {
	a.mutex.Lock()
	defer a.mutex.Unlock()
	s := a.sessions[key]
	if s == nil {
		if len(a.sessions) >= sessionsMax {
			a.evict()
		}
		s = &authSession{turn: make(chan struct{}, 1)}
		a.sessions[key] = s
	}
	return s
}

// evict deletes one of a few random sessions, if possible one whose credentials are not accepted.
func (a *Authenticator) evict() {
	const sample = 16
	seen := 0
	for key, s := range a.sessions {
		seen++
		if v := s.verdict.Load(); v == nil || v.err != nil || seen == sample {
			delete(a.sessions, key)
			return
		}
	}
}

func (a *Authenticator) discard(key sessionKey, s *authSession) {
	a.mutex.Lock()
	defer a.mutex.Unlock()
	if a.sessions[key] == s {
		delete(a.sessions, key)
	}
}

// prune deletes idle sessions and expired permissions.
func (a *Authenticator) prune() {
	now := a.options.Now()
	a.byClient.Prune(now)
	a.byAccount.Prune(now)
	a.mutex.Lock()
	defer a.mutex.Unlock()
	for key, s := range a.sessions {
		switch v := s.verdict.Load(); {
		case v == nil || now.Sub(v.expires) > sessionIdleMax:
			delete(a.sessions, key)
		case now.After(v.expires):
			s.verdict.CompareAndSwap(v, &verdict{expires: v.expires, err: v.err})
		}
	}
}
