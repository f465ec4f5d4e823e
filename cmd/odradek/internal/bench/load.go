package bench

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"odradek/cmd/odradek/internal/rawconn"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/netio"
)

// commitLoad is the committers, on one thread: the broker's own network loop is also the
// cheapest client that there is, and what the client's core cannot do is not the broker's
// limit. It is the door of all connections.
type commitLoad struct {
	committers []*committer
	// begin is when the warming up is over.
	begin time.Time
	// count is how many commits were measured.
	count atomic.Int64
	halt  func(reason error)
}

// run commits until the context ends. Committer i talks to the broker at where[i].
func (l *commitLoad) run(ctx context.Context, where []string) error {
	node, err := netio.Start(netio.Config{Shards: 1, Boot: func(w *env.World) {
		l.halt = w.Halt
		for i := range l.committers {
			w.Loop.Spawn("connect", func(t *task.Task) { l.connect(t, w, i, env.Address(where[i])) })
		}
	}})
	if err != nil {
		return err
	}
	stop := context.AfterFunc(ctx, node.Stop)
	defer stop()
	err = node.Wait()
	var halted *netio.Halted
	if errors.As(err, &halted) {
		return halted.Reason
	}
	return err
}

// connect opens a committer's connection and sends its first commit.
func (l *commitLoad) connect(t *task.Task, w *env.World, i int, to env.Address) {
	options := env.Options{FrameBytesMax: rawconn.ResponseBytesMax,
		UnsentBytesMax: rawconn.ResponseBytesMax}
	conn, err := w.Network.Dial(t, to, options, l, kafka.Never)
	if err != nil {
		l.halt(err)
		return
	}
	c := l.committers[i]
	c.conn = conn
	conn.Attach(c)
	c.commit()
}

// Opened implements env.Door: nobody comes in.
func (l *commitLoad) Opened(env.Conn) {}

// Received implements env.Door.
func (l *commitLoad) Received(conn env.Conn, frame *env.Frame) {
	defer frame.Release()
	c := conn.Attached().(*committer)
	if err := c.answered(frame.Payload); err != nil {
		l.halt(err)
		return
	}
	if c.sent.After(l.begin) {
		c.took = append(c.took, time.Since(c.sent))
		l.count.Add(1)
	}
	c.commit()
}

// Closed implements env.Door. When the node stops, it closes every connection itself.
func (l *commitLoad) Closed(_ env.Conn, cause error) {
	switch {
	case cause == nil:
		l.halt(errors.New("the broker hung up"))
	case !errors.Is(cause, env.ErrClosed):
		l.halt(cause)
	}
}
