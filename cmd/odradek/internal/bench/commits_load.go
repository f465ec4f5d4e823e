package bench

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"odradek/client/rawconn"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/netio"
)

// commitLoad runs all committers on one thread. It implements env.ConnHandler, the callbacks
// through which the event loop delivers connection events. It uses the broker's event loop instead
// of rawconn, because the loop needs less CPU for many connections and the client must not be the
// bottleneck.
type commitLoad struct {
	committers []*committer
	// begin is the end of the warm-up.
	begin time.Time
	// count is the number of measured commits.
	count atomic.Int64
	halt  func(reason error)
}

// run commits until ctx is done. Committer i connects to addresses[i].
func (l *commitLoad) run(ctx context.Context, addresses []string) error {
	node, err := netio.Start(netio.Config{Shards: 1, Boot: func(w *env.World) {
		l.halt = w.Halt
		for i := range l.committers {
			w.Loop.Spawn("connect", func(t *task.Task) { l.connect(t, w, i, env.Address(addresses[i])) })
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

// Opened implements env.ConnHandler. There are no inbound connections.
func (l *commitLoad) Opened(env.Conn) {}

// Received implements env.ConnHandler.
func (l *commitLoad) Received(conn env.Conn, frame *env.Frame) {
	defer frame.Release()
	c := conn.Attached().(*committer)
	if err := c.handleResponse(frame.Payload); err != nil {
		l.halt(err)
		return
	}
	if c.sent.After(l.begin) {
		c.latencies = append(c.latencies, time.Since(c.sent))
		l.count.Add(1)
	}
	c.commit()
}

// Closed implements env.ConnHandler. It fails the run unless the cause is env.ErrClosed, which is
// how the event loop closes the connections at the end of the run.
func (l *commitLoad) Closed(_ env.Conn, cause error) {
	switch {
	case cause == nil:
		l.halt(errors.New("the broker closed the connection"))
	case !errors.Is(cause, env.ErrClosed):
		l.halt(cause)
	}
}
