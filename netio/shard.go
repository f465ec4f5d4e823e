package netio

import (
	"container/list"
	"fmt"
	"runtime"
	"runtime/debug"
	"sync/atomic"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
)

// Shard is one event loop of a node, with its tasks, sockets and buffers. It implements env.Network
// and diskio.Reactor. Only Post may be called from another thread.
type Shard struct {
	node   *Node
	index  int
	loop   *task.Loop
	clock  clock
	poller *poller
	memory memory
	mail   mailboxes
	posts  posts
	waker  waker
	disk   Disk

	listening []*listener
	conns     []*conn
	// These lists of connections are processed once per turn:
	//   - dirty: data is queued and needs a flush.
	//   - input: the socket is readable, or delivery of frames restarts.
	//   - ended: the socket is closed, and ConnHandler.Closed is pending.
	dirty, dirtyNow []*conn
	input, inputNow []*conn
	ended, endedNow []*conn
	// receivers and senders serve the connections from input and dirty.
	receivers, senders rotation
	unread             unread
	jobLimits          map[jobKey]*jobLimit
	// waitingForMemory holds the connections throttled by BufferedBytesMax, oldest first.
	waitingForMemory []*conn
	// evictable holds the unauthenticated connections, oldest first.
	evictable list.List
	// exempt is the one connection that may read beyond BufferedBytesMax; see admits.
	exempt *conn
	// memoryTimer calls onMemoryTimeout. It is pending, and memoryTimerSet is set, while connections
	// are throttled.
	memoryTimer    *task.Timer
	memoryTimerSet bool
	// queueAdvanced is set if the head of waitingForMemory was resumed since memoryTimer was set.
	queueAdvanced bool

	// scratch is the shared read buffer; see receive.go.
	scratch       []byte
	scratchBuffer buffer
	frames        []*pooledFrame
	pieces        []*piece
	// plaintext and ciphertext are the shared TLS buffers, allocated on first use.
	plaintext, ciphertext []byte
	sendBuffers
	// bufferedBytes is the size of all unreleased frames, including partial ones. deliveredBytes is
	// the size of the delivered ones.
	bufferedBytes  int64
	deliveredBytes int64
	lingers        int
	// limitedBytes is the part of bufferedBytes held by unauthenticated connections, to which
	// Options.InitialFrameBytesMax applies. If it exceeds limitedBytesMax, some of them are evicted.
	limitedBytes, limitedBytesMax int64

	// trimAt is the next time at which idle buffers are unmapped.
	trimAt kafka.Instant
	// more is set if tasks were still ready to run at the end of the last turn.
	more bool
	// loaded is set if the last turn had several events. More are then likely to be ready, and a poll
	// gets them at less cost than a sleep. Otherwise the poll would be a wasted system call.
	loaded bool
	// closing is set during shutdown. It blocks new connections, frames and messages.
	closing bool
	// stop is set by any thread to stop the shard.
	stop atomic.Bool
}

func newShard(n *Node, index int) (*Shard, error) {
	p, err := newPoller()
	if err != nil {
		return nil, err
	}
	s := &Shard{node: n, index: index, poller: p}
	s.clock.start = n.start
	s.loop = task.NewLoop(s.clock.read())
	s.clock.loop, s.loop.ReadClock = s.loop, s.clock.read
	s.memoryTimer = s.loop.NewTimer(s.onMemoryTimeout)
	s.receivers.serve = (*conn).serveInput
	s.senders.serve = (*conn).serveOutput
	s.unread = unread{shared: map[sharedKey]int{}, check: s.loop.NewTimer(s.closeStalledReaders)}
	s.jobLimits = map[jobKey]*jobLimit{}
	s.mail = mailboxes{shard: s, needsWake: make([]bool, n.count)}
	for range n.count {
		s.mail.incoming = append(s.mail.incoming, newLane())
	}
	if err := s.waker.open(p); err != nil {
		s.release()
		return nil, err
	}
	s.scratchBuffer = s.memory.alloc(scratchBytes)
	if s.scratchBuffer.bytes == nil {
		s.release()
		return nil, errNoMemory
	}
	s.scratch = s.scratchBuffer.bytes
	return s, nil
}

// release closes the descriptors of a shard that is not running.
func (s *Shard) release() {
	s.waker.close()
	s.poller.close()
}

// Loop returns the shard's task loop.
func (s *Shard) Loop() *task.Loop { return s.loop }

// Index returns the shard's zero-based index in its node.
func (s *Shard) Index() int { return s.index }

// Watch calls ready on the shard's thread whenever fd, a non-blocking eventfd or pipe, becomes
// readable. It is edge-triggered, so ready need not drain fd. The watch ends when fd is closed or,
// with the portable backend, when the shard stops.
func (s *Shard) Watch(fd int, ready func()) error {
	return s.poller.addDescriptor(fd, handlerFunc(ready))
}

// Post runs fn on the shard's thread, between tasks. Any thread may call it. It returns false, and
// fn never runs, if the shard has stopped.
func (s *Shard) Post(fn func()) bool {
	if !s.posts.add(fn) {
		return false
	}
	s.waker.wake()
	return true
}

// world returns the environment that is passed to Config.Boot.
func (s *Shard) world(seed *random) *env.World {
	return &env.World{
		Loop:     s.loop,
		Clock:    &s.clock,
		Random:   seed.Fork(fmt.Sprintf("shard %d", s.index)),
		Network:  s,
		Disk:     s.disk,
		Shards:   &s.mail,
		Trace:    noTrace{},
		OnWorker: s.runInBackground,
		Halt:     s.halt,

		ReadClock: s.clock.read,
	}
}

// halt stops the whole node. The rest of the turn runs, but nothing more is sent.
func (s *Shard) halt(reason error) {
	s.closing = true
	s.node.fail(&Halted{Reason: reason})
	s.node.stopAll()
}

// run is the shard's main function. It returns when the node stops. A panic fails the node.
func (s *Shard) run(boot func(w *env.World)) {
	if !s.node.sharedThreads {
		dedicateThread(s.index)
	}
	defer s.node.running.Done()
	runningShards.Add(1)
	defer runningShards.Add(-1)
	defer s.shutDown()
	defer s.catch()
	if !s.openDisk() {
		return
	}
	boot(s.world(s.node.seed))
	for !s.stop.Load() {
		s.step()
	}
}

func (s *Shard) openDisk() bool {
	if s.node.openDisk == nil {
		return true
	}
	disk, err := s.node.openDisk(s)
	if err != nil {
		s.node.fail(err)
		s.node.stopAll()
		return false
	}
	s.disk = disk
	return true
}

// step runs one turn: poll, sleep if idle, deliver frames and messages, run tasks, send.
func (s *Shard) step() {
	events, busy := 0, s.busy()
	if busy || s.loaded {
		events = s.poller.poll()
	}
	if events == 0 && !busy {
		events = s.sleep()
	}
	s.loaded = events > 1
	now := s.clock.read()
	s.loop.Advance(now) // callbacks compute deadlines from the current time
	s.poller.dispatch(events)
	s.posts.run()
	s.mail.deliver()
	s.loop.Lap("events and messages")
	s.receive()
	s.more = s.loop.Turn(now)
	s.mail.wakeReceivers()
	if s.stop.Load() {
		return // do not flush: after Stop, shutDown flushes; after a halt, nothing may be sent
	}
	s.flush()
	if s.limitedBytes > s.limitedBytesMax {
		s.evictLimited()
	}
	s.notifyAllClosed()
	s.resumeWaiting()
	s.watchUnread()
	s.mail.wakeReceivers() // closing a connection can send messages too
	if now >= s.trimAt {
		s.trimAt = now.Plus(trimInterval)
		s.memory.trim()
		processors.Store(int64(runtime.GOMAXPROCS(0)))
	}
	s.loop.Lap("close connections")
	s.loop.EndTurn()
}

// busy reports whether work is pending that needs no event.
func (s *Shard) busy() bool {
	return s.more || len(s.dirty) > 0 || len(s.input) > 0 || len(s.ended) > 0 ||
		s.receivers.pending() || s.senders.pending() || s.loop.NextDeadline() <= s.loop.Now()
}

// sleep waits for an event, the next deadline, or a wake-up.
func (s *Shard) sleep() int {
	s.waker.asleep.Store(true)
	defer s.waker.asleep.Store(false)
	if s.posts.pending.Load() || !s.mail.empty() || s.stop.Load() {
		return s.poller.poll() // work arrived before asleep was set, so no interrupt will follow
	}
	next := s.loop.NextDeadline()
	if s.memory.canTrim() {
		next = min(next, s.trimAt)
	}
	timeout := forever
	if next != kafka.Never {
		if timeout = next.Since(s.clock.read()); timeout <= 0 {
			return s.poller.poll()
		}
	}
	n := s.poller.sleep(timeout)
	if n == 0 { // io_uring can interrupt the sleep before its eventfd is readable, so poll again
		n = s.poller.poll()
	}
	return n
}

// notifyAllClosed calls ConnHandler.Closed for the connections that have ended.
func (s *Shard) notifyAllClosed() {
	s.endedNow, s.ended = s.ended, s.endedNow[:0]
	for i, c := range s.endedNow {
		s.endedNow[i] = nil
		c.notifyClosed()
	}
}

// catch turns a panic into the node's failure and records the state of the tasks.
func (s *Shard) catch() {
	value := recover()
	if value == nil {
		return
	}
	s.node.fail(&Failure{
		Shard: s.index, Value: value, Stack: debug.Stack(), Stories: s.loop.Stories(),
	})
	s.node.stopAll()
}

// shutDown cancels the tasks and releases the shard's resources. Unless the node has failed, it
// first sends pending responses and calls ConnHandler.Closed for each connection.
func (s *Shard) shutDown() {
	defer s.catch() // a cancelled task's deferred call may panic too
	s.closing = true
	s.posts.close()
	graceful := s.node.failure() == nil
	for _, c := range s.conns {
		if graceful && c.dirty {
			c.serveOutput() // the responses of the last turn
		}
		c.end(env.ErrClosed)
	}
	if graceful {
		s.notifyAllClosed()
	}
	s.closeLoop()
	for len(s.listening) > 0 {
		s.listening[0].Close()
	}
	for _, slot := range s.poller.slots {
		if l, ok := slot.handler.(*linger); ok {
			closeSocket(l.fd)
		}
		if h, ok := slot.handler.(*handshake); ok {
			h.abort(env.ErrClosed)
		}
	}
	if s.disk != nil {
		s.disk.Close()
	}
	s.memory.free(s.scratchBuffer)
	s.release()
}

// closeLoop unwinds the tasks. A panic while doing so is recorded and does not abort the shutdown.
func (s *Shard) closeLoop() {
	defer s.catch()
	s.loop.Close()
}
