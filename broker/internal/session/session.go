package session

import (
	"odradek/broker/authorize"
	"odradek/broker/internal/shard"
	"odradek/core/assert"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/wire"
)

// inFlightRequestsMax is how many requests of one connection may be unanswered
// at a time: enough to fill a group commit from one connection, little enough
// that one client cannot fill the broker.
const inFlightRequestsMax = 1024

// slotBufferBytesMax is the largest buffer that a slot keeps for its next
// answer: bigger ones are rare and would add up over many connections.
const slotBufferBytesMax = 16 << 10

// Session is the broker's side of one connection: requests are taken in all the
// time and answered in the order in which they came.
//
// Kafka works on one request of a connection at a time. Here those of Produce
// overlap, so that a pipelining client shares one group commit; every other
// request waits until the ones before it are answered and holds up the ones
// behind it, so a client sees the effects in the order it asked for them.
type Session struct {
	server *Server
	Conn   env.Conn
	// Caller is the client, as of the last request. Who has one keeps it: what changes,
	// changes in a copy.
	Caller *kafka.Caller
	// auth is nil unless the listener has SASL.
	auth *authentication
	// slots is a ring of the requests that are not answered, in order. Its
	// length is a power of two.
	slots []slot
	// first is the number of the oldest unanswered request, next that of the
	// request to come. Invariant: first <= next <= first + len(slots).
	first, next uint64
	// held is a request that waits until all before it are answered; while
	// there is one, the connection is paused.
	held    RawRequest
	holding bool
	// exclusive is set while a held request is being worked on.
	exclusive bool
	// produces is set if the request that was begun last is a Produce.
	produces bool
	full     bool
	Closed   bool
	// closing is set when the connection is to be closed once everything
	// before this moment was answered.
	closing bool

	// ControllerListener: the connection is another node's. broker is which one, once it has said so.
	ControllerListener bool
	Broker             kafka.BrokerID

	// lastActive is when the last request came in.
	lastActive kafka.Instant
	// the list of the shard's connections
	previous, following *Session
	// waiting are the connection's fetches that wait for records.
	waiting []Waiter

	// quota is nil until a quota is looked up; muted is set while one throttles the connection.
	quota *sessionQuota
	muted bool
	// window holds back a producer that outruns replication.
	window produceWindow
	// counting is for the slot of the request that is being begun.
	counting countedRequest

	// commit is the connection's OffsetCommit, nil before the first.
	Commit shard.Attachment

	// produced and fetched are the topics that the connection named last.
	Produced, Fetched shard.Attachment
	// permissions remembers what the caller may produce, fetch and commit.
	permissions authorize.Connection

	// SoftwareName and SoftwareVersion are what the client said of itself in
	// ApiVersions.
	SoftwareName, SoftwareVersion string
	// instance is nil before the first request about telemetry.
	Telemetry shard.Attachment
}

// slot keeps one answer until it is its turn. Invariant: bytes is empty in a slot whose
// request is not done.
type slot struct {
	done bool
	// bytes holds an answer that came before its turn: one to a Produce, as all other requests
	// begin when everything before them is answered.
	bytes []byte
	// silent requests have no answer at all (acks=0).
	silent bool
	// last closes the connection after this answer.
	last    bool
	counted countedRequest
}

// Ticket names one request of one connection.
type Ticket struct {
	Session *Session
	number  uint64
}

// newTicket gives the next request its place in the order of answers.
func (s *Session) newTicket() Ticket {
	if s.next-s.first == uint64(len(s.slots)) {
		s.grow()
	}
	entry := &s.slots[s.next&uint64(len(s.slots)-1)]
	entry.done, entry.silent, entry.last = false, false, false
	if s.server.Counters != nil {
		entry.counted, s.counting = s.counting, countedRequest{}
	}
	s.next++
	if s.next-s.first >= inFlightRequestsMax {
		s.full = true
		s.updatePause()
	}
	return Ticket{s, s.next - 1}
}

func (s *Session) grow() {
	grown := make([]slot, max(4, 2*len(s.slots)))
	for n := s.first; n < s.next; n++ {
		grown[n&uint64(len(grown)-1)] = s.slots[n&uint64(len(s.slots)-1)]
	}
	s.slots = grown
}

// idle reports whether every request taken was answered.
func (s *Session) idle() bool { return s.first == s.next }

func (s *Session) updatePause() {
	if s.Closed {
		return
	}
	s.Conn.Pause(s.full || s.holding || s.exclusive || s.closing || s.muted || s.window.full ||
		!s.server.Serving && !s.ControllerListener)
}

// Respond gives a request its whole response, length included. The bytes are
// copied before it returns; files are pinned until they have left. An answer that is too
// long for a frame closes the connection instead: what one client asks for must not stop
// the others.
func (k Ticket) Respond(chunks []env.Chunk) {
	s := k.Session
	if s.Closed {
		return
	}
	if wire.TooLong(chunks[0].Bytes) {
		k.Disconnect()
		return
	}
	if k.number == s.first {
		s.Conn.Send(chunks)
		s.pop()
		s.drain()
		return
	}
	entry := k.slot()
	for _, c := range chunks {
		assert.That(c.File == nil, "an answer with records is sent at once")
		entry.bytes = append(entry.bytes, c.Bytes...)
	}
	entry.done = true
}

// SkipResponse ends a request that has no response.
func (k Ticket) SkipResponse() {
	s := k.Session
	if s.Closed {
		return
	}
	entry := k.slot()
	entry.done, entry.silent = true, true
	if k.number == s.first {
		s.drain()
	}
}

// Disconnect closes the connection once everything before this request was
// answered: the client's request can't be answered in a way it would
// understand, or it asked for it.
func (k Ticket) Disconnect() {
	s := k.Session
	if s.Closed {
		return
	}
	entry := k.slot()
	entry.done, entry.silent, entry.last = true, true, true
	s.closing = true
	s.updatePause()
	if k.number == s.first {
		s.drain()
	}
}

func (k Ticket) slot() *slot {
	s := k.Session
	assert.That(k.number >= s.first && k.number < s.next, "a request is answered once")
	entry := &s.slots[k.number&uint64(len(s.slots)-1)]
	assert.That(!entry.done, "a request is answered once")
	return entry
}

// drain sends the answers whose turn has come.
func (s *Session) drain() {
	for !s.Closed && s.first < s.next {
		entry := &s.slots[s.first&uint64(len(s.slots)-1)]
		if !entry.done {
			break
		}
		if !entry.silent {
			s.server.chunk[0].Bytes = entry.bytes
			s.Conn.Send(s.server.chunk[:1])
			entry.release()
		}
		if entry.last {
			s.Conn.CloseAfterSend()
			s.Closed = true
			s.releasePending()
			return
		}
		s.pop()
	}
	s.proceed()
}

func (p *slot) release() {
	if p.bytes = p.bytes[:0]; cap(p.bytes) > slotBufferBytesMax {
		p.bytes = nil
	}
}

func (s *Session) pop() {
	assert.That(s.first < s.next, "only a request that was taken is answered")
	if s.server.Counters != nil {
		s.countCompleted()
	}
	s.first++
	if s.full && s.next-s.first < inFlightRequestsMax/2 {
		s.full = false
		s.updatePause()
	}
}

// proceed starts a held request when its turn has come, and lets the next ones
// in when it was answered.
func (s *Session) proceed() {
	if !s.idle() || s.Closed {
		return
	}
	if s.exclusive {
		s.exclusive = false
		s.updatePause()
	}
	if s.holding {
		s.holding = false
		s.begin(&s.held)
		s.updatePause()
	}
}

// close forgets everything: the connection is gone. Fetches that wait are let
// go; what is appended goes on to be acknowledged to nobody.
func (s *Session) close() {
	s.Closed = true
	if s.auth != nil {
		s.auth.deadline.Stop()
	}
	s.releasePending()
	for _, f := range s.waiting {
		f.Expire()
	}
	if s.muted {
		s.quota.unmute.Stop()
	}
}

func (s *Session) releasePending() {
	for n := s.first; n < s.next; n++ {
		s.slots[n&uint64(len(s.slots)-1)].release()
	}
	if s.holding {
		s.holding = false
		s.held.Frame.Release()
	}
}

// IsNewest reports whether no later request of the connection has begun.
func (k Ticket) IsNewest() bool { return k.number+1 == k.Session.next }

// Waiter is a long poll that is parked on a connection.
type Waiter interface {
	// Expire ends the wait, because the connection is closing.
	Expire()
}

func (s *Session) AddWaiting(f Waiter) { s.waiting = append(s.waiting, f) }

func (s *Session) RemoveWaiting(f Waiter) {
	for i, other := range s.waiting {
		if other == f {
			last := len(s.waiting) - 1
			s.waiting[i], s.waiting[last] = s.waiting[last], nil
			s.waiting = s.waiting[:last]
			return
		}
	}
}
