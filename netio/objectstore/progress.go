package objectstore

import (
	"context"
	"crypto/tls"
	"io"
	"net"
	"net/http/httptrace"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/netio/internal/sendqueue"
)

const (
	// stepBytes limits one read or write, so that a slow one does not look like a stall.
	stepBytes = 64 << 10
	// checksPerTimeout is how often progress is checked within an idle timeout.
	checksPerTimeout = 8
)

// progress counts the steps of one request. It is safe for concurrent use.
type progress struct {
	steps atomic.Int64
	// all counts the steps of all requests of the store.
	all *atomic.Int64
	// started is set once the request has left the store's queue.
	started atomic.Bool

	mutex sync.Mutex
	// socket is that of an upload, and unsent the last known length of its send queue.
	socket syscall.RawConn
	unsent int
}

type progressKey struct{}

// progressOf returns the progress of the request that ctx belongs to.
func progressOf(ctx context.Context) *progress {
	if p, ok := ctx.Value(progressKey{}).(*progress); ok {
		return p
	}
	return &progress{all: new(atomic.Int64)}
}

func (p *progress) step() {
	p.steps.Add(1)
	p.all.Add(1)
}

// position returns a number that changes when the request advances. A queued request advances with
// those ahead of it.
func (p *progress) position() int64 {
	if !p.started.Load() {
		return -1 - p.all.Load()
	}
	p.checkSocket()
	return p.steps.Load()
}

// watchSocket returns the context for an upload. A socket accepts megabytes at once, and may then
// need minutes to send them.
func (p *progress) watchSocket(ctx context.Context) context.Context {
	return httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		GotConn: func(info httptrace.GotConnInfo) {
			p.mutex.Lock()
			defer p.mutex.Unlock()
			p.socket = socketOf(info.Conn)
		}})
}

// socketOf returns nil if the connection has no socket.
func socketOf(conn net.Conn) syscall.RawConn {
	switch conn := conn.(type) {
	case *tls.Conn:
		return socketOf(conn.NetConn())
	case syscall.Conn:
		socket, _ := conn.SyscallConn()
		return socket
	}
	return nil
}

func (p *progress) checkSocket() {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	if p.socket == nil {
		return
	}
	_ = p.socket.Control(func(fd uintptr) { // a closed socket makes no progress
		if unsent, err := sendqueue.Bytes(int(fd)); err == nil && unsent != p.unsent {
			p.unsent = unsent
			p.step()
		}
	})
}

// progressReader counts each read as a step.
type progressReader struct {
	source   io.Reader
	progress *progress
}

func withProgress(ctx context.Context, source io.Reader) io.Reader {
	return progressReader{source, progressOf(ctx)}
}

// Read implements io.Reader.
func (r progressReader) Read(buffer []byte) (int, error) {
	n, err := r.source.Read(buffer[:min(len(buffer), stepBytes)])
	if n > 0 {
		r.progress.step()
	}
	return n, err
}

// awaitProgress waits for a result until the deadline has passed and position has not changed for
// the idle timeout. It then returns task.ErrDeadline.
func awaitProgress[T any](t *task.Task, result *task.Future[T], deadline kafka.Instant,
	idle time.Duration, position func() int64) (T, error) {
	const reason = "the object store"
	if idle <= 0 {
		return result.Await(t, deadline, reason)
	}
	last := position()
	deadline = max(deadline, t.Now().Plus(idle))
	for {
		check := t.Now().Plus(max(idle/checksPerTimeout, time.Millisecond))
		value, err := result.Await(t, min(check, deadline), reason)
		if result.Done() {
			return result.Await(t, deadline, reason)
		}
		if current := position(); current != last {
			last = current
			deadline = max(deadline, t.Now().Plus(idle))
		}
		if t.Now() >= deadline {
			return value, err
		}
	}
}
