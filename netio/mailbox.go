package netio

import (
	"sync"
	"sync/atomic"
	"time"

	"odradek/core/assert"
)

const (
	// laneChunkMessages is the capacity of a lane chunk. A chunk takes about 512 bytes, and each pair
	// of shards needs at least one.
	laneChunkMessages = 32
	// mailTimeMax bounds the time that a turn spends on messages, so that a busy sender cannot starve
	// the receiver's sockets. It exceeds the time after which task.Loop.Overloaded is true, so that
	// handlers can pass the remaining work to tasks, and later messages need not wait for it.
	mailTimeMax = 6 * time.Millisecond
	// messagesPerRound is the number of messages from one sender before the next is served.
	messagesPerRound = 16
)

// lane is an unbounded, lock-free, single-producer single-consumer queue from one shard to another.
// Chunks are recycled, so a steady flow does not allocate.
type lane struct {
	// tail belongs to the sender.
	tail *laneChunk
	// head and next belong to the receiver.
	head *laneChunk
	next int
	// spare is an empty chunk that the receiver has returned for reuse.
	spare atomic.Pointer[laneChunk]
}

type laneChunk struct {
	messages [laneChunkMessages]any
	// filled is the number of published messages. The receiver reads no further.
	filled atomic.Int32
	next   atomic.Pointer[laneChunk]
}

func newLane() *lane {
	c := new(laneChunk)
	return &lane{tail: c, head: c}
}

// put appends a message. Only the sending shard may call it.
func (l *lane) put(message any) {
	c := l.tail
	n := c.filled.Load()
	if n == laneChunkMessages {
		fresh := l.spare.Swap(nil)
		if fresh == nil {
			fresh = new(laneChunk)
		}
		fresh.messages[0] = message
		fresh.filled.Store(1)
		l.tail = fresh
		c.next.Store(fresh) // published last, so that a visible chunk is never empty
		return
	}
	c.messages[n] = message
	c.filled.Store(n + 1)
}

// take removes the oldest message. Only the receiving shard may call it.
func (l *lane) take() (message any, ok bool) {
	c := l.head
	if l.next == laneChunkMessages {
		following := c.next.Load()
		if following == nil {
			return nil, false
		}
		c.next.Store(nil)
		c.filled.Store(0)
		l.spare.Store(c)
		l.head, l.next = following, 0
		c = following
	}
	if l.next >= int(c.filled.Load()) {
		return nil, false
	}
	message = c.messages[l.next]
	c.messages[l.next] = nil
	l.next++
	return message, true
}

// empty reports whether no message is queued. Only the receiving shard may call it.
func (l *lane) empty() bool {
	if l.next == laneChunkMessages {
		return l.head.next.Load() == nil
	}
	return l.next >= int(l.head.filled.Load())
}

// waker wakes a sleeping shard. It interrupts the poller at most once per sleep, and never while
// the shard is awake.
type waker struct {
	asleep atomic.Bool
	interrupter
}

// wake interrupts the shard's sleep. Any thread may call it after queueing work for the shard.
func (w *waker) wake() {
	if w.asleep.Load() && w.asleep.CompareAndSwap(true, false) {
		w.interrupt()
	}
}

// posts is the queue of functions that other threads have posted to the shard.
type posts struct {
	mutex   sync.Mutex
	waiting []func()
	taken   []func()
	// pending is set while the waiting slice is not empty. It can be read without the mutex.
	pending atomic.Bool
	closed  bool
}

// add queues fn. It returns false if the shard has stopped.
func (p *posts) add(fn func()) bool {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	if p.closed {
		return false
	}
	p.waiting = append(p.waiting, fn)
	p.pending.Store(true)
	return true
}

// run calls the queued functions. Functions added meanwhile wait for the next call.
func (p *posts) run() {
	if !p.pending.Load() {
		return
	}
	p.mutex.Lock()
	p.taken, p.waiting = p.waiting, p.taken[:0]
	p.pending.Store(false)
	p.mutex.Unlock()
	for i, fn := range p.taken {
		p.taken[i] = nil
		fn()
	}
	p.taken = p.taken[:0]
}

// close rejects further posts and runs the queued ones.
func (p *posts) close() {
	p.mutex.Lock()
	p.closed = true
	p.mutex.Unlock()
	p.run()
}

// mailboxes implements env.Shards for one shard.
type mailboxes struct {
	shard   *Shard
	handler func(from int, message any)
	// incoming[i] carries the messages from shard i.
	incoming []*lane
	// needsWake[i] is set if this turn sent a message to shard i. toWake lists those shards.
	needsWake []bool
	toWake    []int
}

// Self returns this shard's index.
func (m *mailboxes) Self() int { return m.shard.index }

// Count returns the number of shards in the node.
func (m *mailboxes) Count() int { return len(m.incoming) }

// Send queues a message for a shard. The receiver is woken once, at the end of the turn.
func (m *mailboxes) Send(to int, message any) {
	m.shard.node.shards[to].mail.incoming[m.shard.index].put(message)
	if !m.needsWake[to] && to != m.shard.index {
		m.needsWake[to] = true
		m.toWake = append(m.toWake, to)
	}
}

// Receive sets the message handler. Messages stay queued until it is set.
func (m *mailboxes) Receive(handler func(from int, message any)) {
	assert.That(m.handler == nil, "Receive is called once")
	m.handler = handler
}

// deliver passes queued messages to the handler, for about mailTimeMax at most.
func (m *mailboxes) deliver() {
	if m.handler == nil || m.shard.closing {
		return
	}
	more := m.deliverRound()
	for more && m.shard.loop.SinceLap() < mailTimeMax {
		more = m.deliverRound()
	}
}

// deliverRound serves each sender once, and reports whether any may have more messages.
func (m *mailboxes) deliverRound() (more bool) {
	for from, l := range m.incoming {
		for n := 1; n <= messagesPerRound; n++ {
			message, ok := l.take()
			if !ok {
				break
			}
			m.handler(from, message)
			more = more || n == messagesPerRound
		}
	}
	return more
}

func (m *mailboxes) empty() bool {
	if m.handler == nil {
		return true
	}
	for _, l := range m.incoming {
		if !l.empty() {
			return false
		}
	}
	return true
}

// wakeReceivers wakes the shards to which this turn sent messages.
func (m *mailboxes) wakeReceivers() {
	for _, to := range m.toWake {
		m.needsWake[to] = false
		m.shard.node.shards[to].waker.wake()
	}
	m.toWake = m.toWake[:0]
}
