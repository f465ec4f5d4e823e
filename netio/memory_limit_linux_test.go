//go:build !portable

package netio

import (
	"encoding/binary"
	"errors"
	"testing"

	"golang.org/x/sys/unix"

	"odradek/core/env"
)

// holdingHandler never releases a frame.
type holdingHandler struct {
	frames []*env.Frame
	causes []error
}

func (d *holdingHandler) Opened(env.Conn) {}
func (d *holdingHandler) Received(_ env.Conn, frame *env.Frame) {
	d.frames = append(d.frames, frame)
}
func (d *holdingHandler) Closed(_ env.Conn, cause error) {
	d.causes = append(d.causes, cause)
}

// connected opens a connection of the shard and returns the peer's socket.
func connected(
	t *testing.T, s *Shard, handler env.ConnHandler, options *env.Options,
) (c *conn, peer int) {
	t.Helper()
	pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_NONBLOCK, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = unix.Close(pair[1]) })
	c = &conn{shard: s, handler: handler, options: options, fd: pair[0]}
	if err := s.open(c); err != nil {
		t.Fatal(err)
	}
	return c, pair[1]
}

// limitedShard is a shard with a 1 KiB memory limit and a holdingHandler.
type limitedShard struct {
	*Shard
	holdingHandler
	t *testing.T
}

func newLimitedShard(t *testing.T) *limitedShard {
	s, err := newShard(&Node{count: 1}, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.release)
	return &limitedShard{Shard: s, t: t}
}

// receive opens a connection, sends frames of the given sizes, and reads as much as the shard
// admits.
func (s *limitedShard) receive(sizes ...int) *conn {
	options := &env.Options{FrameBytesMax: 1 << 20, BufferedBytesMax: 1 << 10}
	c, peer := connected(s.t, s.Shard, &s.holdingHandler, options)
	s.t.Cleanup(func() { c.end(env.ErrClosed) })
	for _, size := range sizes {
		frame := binary.BigEndian.AppendUint32(nil, uint32(size))
		if _, err := unix.Write(peer, append(frame, make([]byte, size)...)); err != nil {
			s.t.Fatal(err)
		}
	}
	c.readable(eventRead)
	return c
}

// Produce requests that wait for replication must not block the fetches that complete them.
func TestSmallRequestsPassAFullShard(t *testing.T) {
	s := newLimitedShard(t)
	s.receive(1024)
	for range 20 {
		if producer := s.receive(600); producer.heldBytes() != 0 {
			t.Fatalf("a waiting connection holds %d bytes", producer.heldBytes())
		}
	}
	follower := s.receive(100, 101)
	if follower.heldBytes() != 100 {
		t.Fatalf("the follower holds %d bytes, want only its first request", follower.heldBytes())
	}
	s.holdingHandler.frames[1].Release()
	s.resumeWaiting()
	follower.readable(eventRead)
	if follower.delivered != 101 || len(s.waitingForMemory) != 20 {
		t.Errorf("%d bytes delivered, %d connections wait", follower.delivered, len(s.waitingForMemory))
	}
}

func TestLongPollDoesNotBlockAnOversizedFrame(t *testing.T) {
	s := newLimitedShard(t)
	s.receive(100)
	if c := s.receive(100_000); c.delivered != 100_000 {
		t.Errorf("%d bytes delivered", c.delivered)
	}
}

// The connection that holds the most memory is closed if the queue of throttled connections does
// not advance, even while small requests are served.
func TestStuckQueueClosesTheLargestHolder(t *testing.T) {
	s := newLimitedShard(t)
	holder := s.receive(2048)
	s.receive(100, 100)
	waiter := s.receive(600)
	s.holdingHandler.frames[1].Release()
	s.resumeWaiting()
	if s.onMemoryTimeout(); holder.state == connEnded {
		t.Fatal("closed although the queue has advanced")
	}
	s.receive(100)
	s.holdingHandler.frames[2].Release()
	s.resumeWaiting()
	s.onMemoryTimeout()
	s.notifyAllClosed()
	if len(s.causes) != 1 || !errors.Is(s.causes[0], errMemoryEvicted) {
		t.Fatalf("closed with %v", s.causes)
	}
	s.holdingHandler.frames[0].Release()
	s.resumeWaiting()
	if waiter.readable(eventRead); waiter.delivered != 600 {
		t.Errorf("%d bytes delivered", waiter.delivered)
	}
}
