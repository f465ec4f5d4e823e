//go:build !portable

package netio

import (
	"bytes"
	"runtime"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
)

// meteredShard is a shard whose clock advances only by the cost of the frames that it receives. A
// frame has one byte, which is its cost in milliseconds.
type meteredShard struct {
	*limitedShard
	now      kafka.Instant
	received map[env.Conn]int
	total    int
}

func newMeteredShard(t *testing.T) *meteredShard {
	s := &meteredShard{limitedShard: newLimitedShard(t), received: map[env.Conn]int{}}
	s.loop = task.NewLoop(0)
	s.loop.ReadClock = func() kafka.Instant { return s.now }
	return s
}

func (s *meteredShard) Received(c env.Conn, frame *env.Frame) {
	s.now = s.now.Plus(time.Duration(frame.Payload[0]) * time.Millisecond)
	s.received[c]++
	s.total++
	frame.Release()
}

func (s *meteredShard) connect() (c *conn, peer int) {
	c, peer = connected(s.t, s.Shard, s, &env.Options{FrameBytesMax: 1, UnsentBytesMax: 1 << 30})
	c.priority = false
	s.t.Cleanup(c.Close)
	return c, peer
}

func (s *meteredShard) write(peer, frames int, cost byte) {
	if _, err := unix.Write(peer, bytes.Repeat([]byte{0, 0, 0, 1, cost}, frames)); err != nil {
		s.t.Fatal(err)
	}
}

func (s *meteredShard) turn() {
	s.poller.dispatch(s.poller.poll())
	s.Shard.receive()
	s.flush()
}

func TestConnectionsTakeTurns(t *testing.T) {
	const crowd, pipeline, rounds = 100, 40, 50
	s := newMeteredShard(t)
	client, toClient := s.connect()
	follower, toFollower := s.connect()
	follower.Prioritize()
	s.write(toClient, 1, 0)
	s.turn()
	for range crowd {
		_, peer := s.connect()
		s.write(peer, pipeline, 1)
	}
	for round := 1; round <= rounds; round++ {
		before := s.total
		s.write(toClient, 1, 0)
		s.write(toFollower, 1, 5)
		s.turn()
		if s.received[client] != 1+round || s.received[follower] != round {
			t.Fatalf("turn %d did not serve both the light client and the follower", round)
		}
		if n := s.total - before - 2; n < 1 || n > 2*framesPerClockRead {
			t.Fatalf("turn %d delivered %d expensive frames", round, n)
		}
	}
	for s.busy() {
		s.turn()
	}
	if want := crowd*pipeline + 2*rounds + 1; s.total != want {
		t.Errorf("delivered %d of %d frames", s.total, want)
	}
}

func TestEstablishedConnectionPassesNewOnes(t *testing.T) {
	s := newMeteredShard(t)
	client, toClient := s.connect()
	for range setupReads + 1 {
		s.write(toClient, 1, 0)
		s.turn()
	}
	crowd := make([]int, 100)
	for i := range crowd {
		_, crowd[i] = s.connect()
		s.write(crowd[i], 1, 0)
	}
	s.turn()
	for _, peer := range crowd {
		s.write(peer, 1, 1)
	}
	s.turn()
	s.write(toClient, 1, 0)
	s.receivers.spent = shareTime // as if more of the crowd had arrived first
	s.turn()
	if s.received[client] != setupReads+2 || !s.busy() {
		t.Error("the client waits for the new connections")
	}
	for s.busy() {
		s.turn()
	}
	if want := 2*len(crowd) + setupReads + 2; s.total != want {
		t.Errorf("delivered %d of %d frames", s.total, want)
	}
}

func TestSmallResponsePassesLargeOnesAndDisconnects(t *testing.T) {
	s := newMeteredShard(t)
	served := 0
	s.senders.serve = func(c *conn) time.Duration {
		served++
		return c.serveOutput() + lightShareTime
	}
	for range 50 {
		reader, _ := s.connect()
		reader.Send([]env.Chunk{{Bytes: make([]byte, 2*lightBytesMax)}})
		leaver, _ := s.connect()
		leaver.endOfStream()
	}
	small, _ := s.connect()
	small.Send([]env.Chunk{{Bytes: []byte("small")}})
	s.flush()
	if small.unsent != 0 || served != 3 {
		t.Errorf("%d bytes are unsent after serving %d connections", small.unsent, served)
	}
	for s.senders.pending() {
		s.flush()
	}
	if len(s.ended) != 50 || s.ResponseBytes() != 0 {
		t.Errorf("%d connections ended, and %d bytes are left", len(s.ended), s.ResponseBytes())
	}
}

func TestUnreadResponsesAreBounded(t *testing.T) {
	const size = 4 << 20
	s := newMeteredShard(t)
	closed := 0
	s.LimitResponses(size, func(env.Conn) { closed++ })
	response := make([]byte, size)
	for range 10 {
		c, _ := s.connect()
		c.SendShared(response)
	}
	s.flush()
	s.loop.Advance(s.loop.Now().Plus(unreadTimeout))
	s.closeStalledReaders()
	if s.ResponseBytes() != size || closed != 0 {
		t.Fatalf("a shared response takes %d bytes; %d closed", s.ResponseBytes(), closed)
	}
	recent, _ := s.connect()
	recent.Send([]env.Chunk{{Bytes: response}})
	s.flush()
	s.closeStalledReaders()
	if closed != 10 || recent.state != connOpen {
		t.Errorf("closed %d connections, want the 10 stalled ones", closed)
	}
	recent.Close()
	if s.ResponseBytes() != 0 || len(s.unread.shared) != 0 {
		t.Errorf("%d bytes are still counted", s.ResponseBytes())
	}
}

func TestJobsOfOneClassLeaveWorkersForOthers(t *testing.T) {
	s := newMeteredShard(t)
	defer s.loop.Close()
	var started atomic.Int32
	release := make(chan struct{})
	spawn := func(class task.Class, work func()) task.Handle {
		return s.loop.SpawnIn(class, "login", func(t *task.Task) { s.runInBackground(t, work) })
	}
	runWhile := func(condition func() bool) {
		for condition() {
			s.posts.run()
			s.loop.Turn(0)
			runtime.Gosched()
		}
	}
	for range 200 {
		spawn(task.Requests, func() {
			started.Add(1)
			<-release
		})
	}
	runWhile(func() bool { return started.Load() == 0 })
	runWhile(spawn(task.Requests+1, func() {}).Alive)
	runWhile(spawn(task.Priority, func() {}).Alive)
	if n := started.Load(); n != 1 {
		t.Errorf("%d jobs of one class run at once", n)
	}
	close(release)
	runWhile(func() bool { return s.loop.Tasks() > 0 })
	if started.Load() != 200 || len(s.jobLimits) != 0 {
		t.Errorf("%d jobs ran, and %d limits are left", started.Load(), len(s.jobLimits))
	}
}
