package saslcheck

import (
	"context"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"odradek/client/rawconn"
)

// connectionIdleMax is how long a connection stays open for requests about further topics.
const connectionIdleMax = time.Second

// authSession is what is known about one password or token.
type authSession struct {
	verdict atomic.Pointer[verdict]
	// turn is a lock that a request holds while it talks to a broker. It guards the remaining fields.
	turn chan struct{}
	// decided is set once a broker has accepted or rejected the credentials.
	decided bool
	// mechanism is the one with which they were accepted, or "" after a rejection.
	mechanism string
	// conn is authenticated with the credentials. closer closes it.
	conn   *rawconn.Conn
	closer *time.Timer
}

// verdict is the result of verifying credentials.
type verdict struct {
	expires time.Time
	err     error
	// operations maps the topics that were asked about to their authorized operations, an int32.
	operations sync.Map
	cluster    atomic.Int32
}

// current returns the verdict, or nil if it has expired.
func (s *authSession) current(now time.Time) *verdict {
	if v := s.verdict.Load(); v != nil && now.Before(v.expires) {
		return v
	}
	return nil
}

func (s *authSession) lock(ctx context.Context) error {
	select {
	case s.turn <- struct{}{}:
		return nil
	case <-ctx.Done():
		return errUnavailable
	}
}

func (s *authSession) unlock() { <-s.turn }

// errUnavailable omits the cause, which is logged, because anyone can provoke it.
var errUnavailable = errorf(http.StatusServiceUnavailable,
	"check credentials and ACLs: no broker responded; retry when the cluster is reachable")
