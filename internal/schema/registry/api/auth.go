package api

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"time"

	"odradek/internal/base/wait"
	"odradek/internal/client/clientconfig"
	"odradek/internal/schema/registry/state"
	"odradek/internal/security/httpguard"
	"odradek/internal/security/saslcheck"
)

// The error codes of authentication and authorization.
const (
	codeUnauthenticated = 40101
	codeDenied          = 40301
	codeThrottled       = 42901
	codeUnavailable     = 50301
)

const (
	// credentialLifetime is how long accepted credentials and their permissions are cached.
	credentialLifetime = 5 * time.Second
	// failureLifetime is how long a rejection or an outage is cached.
	failureLifetime = time.Second
	// sessionIdleMax is how long unused credentials stay exempt from the throttles.
	sessionIdleMax = 10 * time.Minute
	sessionsMax    = 10_000
	// exchangesMax limits concurrent SASL exchanges, which cost a connection and a key derivation
	// each.
	exchangesMax = 8
)

var errNoCredentials = state.Errorf(codeUnauthenticated, "the schema registry requires "+
	"authentication: send your Kafka user and password as Basic credentials, or a bearer token")

// AuthOptions configure an Authenticator. All fields are required.
type AuthOptions struct {
	// Brokers has a SASL listener and a timeout.
	Brokers *saslcheck.Verifier
	// Topic stores the schemas. Its ACLs govern whatever belongs to no other topic.
	Topic  string
	Logger *slog.Logger
	Now    func() time.Time
}

// Authenticator presents a request's credentials to a broker, and asks that broker which operations
// they permit on a topic. It never evaluates an ACL itself. It is safe for concurrent use. The
// broker's audit log has a denied DESCRIBE for each topic that a list omits. See
// docs/guides/schemas.md.
//
// Invariants:
//   - A broker's decision is used for at most credentialLifetime.
//   - An outage is never reported as a rejection or a denial.
//   - Only a salted hash identifies cached credentials. No password or token is logged.
type Authenticator struct {
	options  AuthOptions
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
func NewAuthenticator(o AuthOptions) *Authenticator {
	a := &Authenticator{options: o, salt: rand.Text(), sessions: map[sessionKey]*authSession{},
		byClient:  httpguard.NewThrottle(50, time.Second),
		byAccount: httpguard.NewThrottle(5, time.Minute),
		attempts:  make(chan struct{}, exchangesMax), renewals: make(chan struct{}, exchangesMax)}
	a.lifetime, a.stop = context.WithCancel(context.Background())
	go func() { // exits on Close
		for wait.Sleep(a.lifetime, 2*credentialLifetime) {
			a.prune()
		}
	}()
	return a
}

// Close closes the connections to the brokers.
func (a *Authenticator) Close() { a.stop() }

// user is the authenticated sender of one request.
type user struct {
	*Authenticator
	given   clientconfig.Credentials // Mechanism is set only for a token
	address string                   // IP:PORT
	session *authSession
	verdict *verdict
}

// Name returns the user's name, for messages.
func (u *user) Name() string {
	if u.given.Mechanism == saslcheck.Bearer {
		return saslcheck.TokenSubject(u.given.Password)
	}
	return u.given.User
}

// Authenticate returns the sender of a request. The error is a *state.Error.
func (a *Authenticator) Authenticate(ctx context.Context, r *http.Request) (*user, error) {
	u, header := &user{Authenticator: a, address: r.RemoteAddr}, r.Header.Get("Authorization")
	var basic bool
	if scheme, token, _ := strings.Cut(header, " "); strings.EqualFold(scheme, "Bearer") {
		u.given.Mechanism, u.given.Password = saslcheck.Bearer, strings.TrimSpace(token)
	} else if u.given.User, u.given.Password, basic = r.BasicAuth(); !basic {
		return nil, errNoCredentials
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
