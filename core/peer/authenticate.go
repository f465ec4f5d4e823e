package peer

import (
	"fmt"
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"

	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	// credentialsWait is how long a request waits for credentials although its connection is usable.
	// It suffices for cached ones.
	credentialsWait = 50 * time.Millisecond
	// credentialsBackoff is the pause before the next connection if one has failed for lack of
	// credentials.
	credentialsBackoff = 200 * time.Millisecond
	// renewalIntervalMin is the minimum time between re-authentications (KIP-368), and between
	// attempts at them.
	renewalIntervalMin = time.Second
	// sessionMarginMax is the most time that a request is allowed for arriving within its session.
	sessionMarginMax = time.Second
)

// Authenticator authenticates a connection, using send for its requests. It returns the session
// lifetime in milliseconds, or 0 for no limit.
type Authenticator func(send func(kmsg.Request) (kmsg.Response, error)) (sessionMs int64, err error)

// Prepare obtains credentials from an outside service, and returns a Authenticator for one use.
type Prepare func(t *task.Task, deadline kafka.Instant) (Authenticator, error)

// session is the authentication state of a connection.
type session struct {
	// renewAt is the time from which the connection should reauthenticate before sending.
	renewAt kafka.Instant
	// usableUntil is the time from which it must.
	usableUntil kafka.Instant
	// renewableAt is the time before which the peer rejects a re-authentication.
	renewableAt kafka.Instant
	established bool
}

// keepUsable postpones the re-authentication or replacement of a connection, which is due, if it
// would fail, for as long as the session lasts. Neither can be abandoned once it has begun.
func (p *Peer) keepUsable(t *task.Task, c *connection, deadline kafka.Instant) {
	now := t.Now()
	if now >= c.usableUntil {
		if now < c.renewableAt && len(c.pending) == 0 {
			c.close()
		} else if now < c.renewableAt {
			t.SleepUntil(c.renewableAt)
		}
		return
	}
	retryAt := c.renewableAt
	if now >= retryAt {
		if _, err := p.Prepare(t, min(deadline, now.Plus(credentialsWait))); err == nil {
			return
		}
		left := min(c.usableUntil, now.Plus(unverifiedLifetime)).Since(now)
		retryAt = t.Now().Plus(max(left/4, renewalIntervalMin))
	}
	c.renewAt, c.expiresAt = min(max(c.renewAt, retryAt), c.usableUntil), max(c.expiresAt, retryAt)
}

// authenticate authenticates or reauthenticates a connection. No other task sends on the connection
// meanwhile. A failure closes it, unless nothing was sent and earlier requests await responses.
func (p *Peer) authenticate(t *task.Task, c *connection, timeout time.Duration) (err error) {
	authenticate := p.Authenticator
	if authenticate == nil && p.Prepare == nil {
		c.renewAt = kafka.Never
		return nil
	}
	keep := false
	defer func() { // deferred so that it also runs if the task is cancelled
		if !keep {
			c.close()
		}
	}()
	if p.Prepare != nil {
		if authenticate, err = p.Prepare(t, t.Now().Plus(timeout)); err != nil {
			keep, p.dialAt = c.established && len(c.pending) > 0, t.Now().Plus(credentialsBackoff)
			return fmt.Errorf("obtain this node's credentials: %w", err)
		}
	}
	var sentAt kafka.Instant
	sessionMs, err := authenticate(func(q kmsg.Request) (kmsg.Response, error) {
		sentAt = t.Now()
		return c.roundTrip(t, q, timeout)
	})
	if err == nil && p.conn != c {
		err = env.ErrClosed
	}
	if keep = err == nil; keep {
		c.start(sentAt, t.Now(), kafka.Milliseconds(sessionMs))
	}
	return err
}

// start records a session that the peer began at some time from sentAt to now.
func (s *session) start(sentAt, now kafka.Instant, lifetime time.Duration) {
	if s.established {
		s.renewableAt = now.Plus(renewalIntervalMin)
	}
	s.established, s.renewAt, s.usableUntil = true, kafka.Never, kafka.Never
	if lifetime > 0 {
		s.renewAt = sentAt.Plus(lifetime / 4 * 3)
		s.usableUntil = sentAt.Plus(lifetime - min(lifetime/8, sessionMarginMax))
	}
}
