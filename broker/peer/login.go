package peer

import (
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// LogIn authenticates a connection, using send for its requests. It returns the session lifetime in
// milliseconds, or 0 for no limit.
type LogIn func(send func(kmsg.Request) (kmsg.Response, error)) (sessionMs int64, err error)

// authenticate authenticates or reauthenticates a connection, and closes it on failure. No other
// task sends on the connection meanwhile.
func (p *Peer) authenticate(t *task.Task, c *connection, timeout time.Duration) error {
	c.renewAt = kafka.Never
	if p.LogIn == nil {
		return nil
	}
	done := false
	defer func() { // deferred so that it also runs if the task is cancelled
		if !done {
			c.close()
		}
	}()
	var sentAt kafka.Instant
	sessionMs, err := p.LogIn(func(q kmsg.Request) (kmsg.Response, error) {
		sentAt = t.Now()
		return c.roundTrip(t, q, timeout)
	})
	if sessionMs > 0 {
		c.renewAt = sentAt.Plus(kafka.Milliseconds(sessionMs) / 4 * 3)
	}
	if err == nil && p.conn != c {
		err = env.ErrClosed
	}
	done = err == nil
	return err
}
