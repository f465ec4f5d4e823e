package peer

import (
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// LogIn logs a connection in by the requests that it gives to ask. It returns for how many
// milliseconds the session holds, 0 for no limit.
type LogIn func(ask func(kmsg.Request) (kmsg.Response, error)) (sessionMs int64, err error)

// logIn logs a connection in, for the first time or again, and closes it if that fails. Nobody else
// sends over it meanwhile.
func (p *Peer) logIn(t *task.Task, c *connection, timeout time.Duration) error {
	c.renewAt = kafka.Never
	if p.LogIn == nil {
		return nil
	}
	done := false
	defer func() { // also when the task is cancelled
		if !done {
			c.close()
		}
	}()
	var asked kafka.Instant
	sessionMs, err := p.LogIn(func(q kmsg.Request) (kmsg.Response, error) {
		asked = t.Now()
		return c.roundTrip(t, q, timeout)
	})
	if sessionMs > 0 {
		c.renewAt = asked.Plus(kafka.Milliseconds(sessionMs) / 4 * 3)
	}
	if err == nil && p.conn != c {
		err = env.ErrClosed
	}
	done = err == nil
	return err
}
