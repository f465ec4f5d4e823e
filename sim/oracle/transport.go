package oracle

import (
	"errors"
	"time"

	"odradek/core/env"
	"odradek/core/task"
	scripts "odradek/jepsen/oracle"
)

const (
	// replyTimeout is the wait before reporting "no reply". It exceeds any wait that a script
	// requests.
	replyTimeout = 2 * scripts.LongestWaitMillis * time.Millisecond
	// dialTimeout is ample for a lossless network.
	dialTimeout = time.Minute
	// largestReply far exceeds the size of any response to a script.
	largestReply = 64 << 20
)

// transport implements jepsen/oracle's Transport for one task on a client node. It waits in
// simulated time.
type transport struct {
	task   *task.Task
	world  *env.World
	broker env.Address
}

// Connect implements Transport.
func (t *transport) Connect() (scripts.Conn, error) { return t.dial(t.broker) }

func (t *transport) dial(address env.Address) (scripts.Conn, error) {
	c := &conn{task: t.task}
	limits := env.Options{FrameBytesMax: largestReply, UnsentBytesMax: largestReply}
	dialled, err := t.world.Network.Dial(t.task, address, limits, (*connHandler)(c),
		t.task.Now().Plus(dialTimeout))
	if err != nil {
		return nil, err
	}
	c.conn = dialled
	return c, nil
}

// Pause implements Transport.
func (t *transport) Pause(millis int64) {
	t.task.Sleep(time.Duration(millis) * time.Millisecond)
}

// conn is one connection of a script.
type conn struct {
	task *task.Task
	conn env.Conn
	// replies holds the received frames not yet consumed, followed by the end of the stream.
	replies task.Queue[reply]
	ended   bool
}

// reply is a frame, or the end of the stream.
type reply struct {
	frame  []byte
	closed bool
}

// Send implements Conn.
func (c *conn) Send(frame []byte) error {
	c.conn.Send([]env.Chunk{{Bytes: frame}})
	return nil
}

// Receive implements Conn.
func (c *conn) Receive() (frame []byte, closed bool, err error) {
	if c.ended {
		return nil, true, nil
	}
	r, err := c.replies.Take(c.task, c.task.Now().Plus(replyTimeout), "a reply")
	switch {
	case errors.Is(err, task.ErrDeadline):
		return nil, false, scripts.ErrNoReply
	case err != nil:
		return nil, false, err
	}
	c.ended = r.closed
	return r.frame, r.closed, nil
}

// Close implements Conn.
func (c *conn) Close() { c.conn.Close() }

// connHandler handles the network events of a conn.
type connHandler conn

// Opened implements env.ConnHandler.
func (d *connHandler) Opened(env.Conn) {}

// Received implements env.ConnHandler.
func (d *connHandler) Received(_ env.Conn, frame *env.Frame) {
	d.replies.Put(reply{frame: append([]byte(nil), frame.Payload...)})
	frame.Release()
}

// Closed implements env.ConnHandler. A reset is treated like a normal close.
func (d *connHandler) Closed(env.Conn, error) { d.replies.Put(reply{closed: true}) }
