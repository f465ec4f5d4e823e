package web

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// Session is one identity's connection to the cluster. It is safe for concurrent use.
type Session struct {
	// User is the name that signed in. It is empty if all visitors share the session.
	User string
	// Authorization has the credentials of User as the value of that HTTP header. Only a
	// saslcheck.Transport may send it.
	Authorization string

	client  *kgo.Client
	options []kgo.Opt
	state   sync.Map
	ctx     context.Context
	cancel  context.CancelFunc
}

// NewSession creates a session whose clients use options. It does not connect.
func NewSession(user string, options ...kgo.Opt) (*Session, error) {
	s := &Session{User: user, options: append([]kgo.Opt{
		kgo.ClientID("odradek-console"),
		kgo.DisableClientMetrics(),
		kgo.RetryTimeout(2 * time.Second),         // a page reports a dead broker instead of waiting
		kgo.MetadataMinAge(50 * time.Millisecond), // also the lifetime of kadm's metadata cache
	}, options...)}
	var err error
	if s.client, err = s.NewClient(); err != nil {
		return nil, err
	}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	return s, nil
}

// Client returns the client that the session's requests share. A broker serves each connection in
// order, so use NewClient for a long poll.
func (s *Session) Client() *kgo.Client { return s.client }

// NewClient creates another client with the session's identity. The caller closes it.
func (s *Session) NewClient(options ...kgo.Opt) (*kgo.Client, error) {
	return kgo.NewClient(slices.Concat(s.options, options)...)
}

// Close cancels the session's requests and closes its connections.
func (s *Session) Close() {
	s.cancel()
	s.client.Close()
}

// State returns the session's single value of type T, which starts as the zero value and needs its
// own lock. Keep caches in the session, because ACLs give each user a different view of the
// cluster.
func State[T any](s *Session) *T {
	value, _ := s.state.LoadOrStore((*T)(nil), new(T))
	return value.(*T)
}

type sessionKey struct{}

// WithSession returns a request context that makes handlers use the session s.
func WithSession(ctx context.Context, s *Session) context.Context {
	return context.WithValue(ctx, sessionKey{}, s)
}

func sessionOf(ctx context.Context) *Session {
	s, _ := ctx.Value(sessionKey{}).(*Session)
	return s
}
