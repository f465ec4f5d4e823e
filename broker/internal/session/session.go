package session

import (
	"odradek/broker/internal/authorize"
	"odradek/core/assert"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/shard"
	"odradek/core/wire"
)

// inFlightRequestsMax limits the in-flight requests of a connection. It lets one connection fill a
// group commit without overloading the broker.
const inFlightRequestsMax = 1024

// slotBufferBytesMax is the largest response buffer that a slot keeps for reuse. Larger responses
// are rare, and keeping their buffers on many connections would waste memory.
const slotBufferBytesMax = 16 << 10

// Session is the broker's side of one connection. It sends responses in request order.
//
// Kafka processes one request per connection at a time. Here Produce requests overlap, so that
// pipelined requests share a group commit. Any other request waits for earlier ones and blocks
// later ones, so effects occur in request order.
type Session struct {
	server *Server
	Conn   env.Conn
	// Caller is the client as of the last request. The value is immutable; a change replaces it with a
	// copy.
	Caller *kafka.Caller
	// auth is nil unless the listener has SASL.
	auth *authentication
	// slots is a ring buffer of the in-flight requests. Its length is a power of two.
	slots []slot
	// first is the number of the oldest in-flight request, and next that of the next request.
	// Invariant: first <= next <= first + len(slots).
	first, next uint64
	// held is a request that waits for all earlier responses. The connection is paused while holding
	// is set.
	held    RawRequest
	holding bool
	// exclusive pauses the connection until no request is in flight.
	exclusive bool
	// produces is set if the most recently started request is a Produce.
	produces bool
	full     bool
	Closed   bool
	// closing is set if the connection will close after its pending responses.
	closing bool

	// ControllerListener is set for connections to the controller listener. Broker is the peer's ID
	// once it has registered or sent a heartbeat.
	ControllerListener bool
	Broker             kafka.BrokerID
	// Follower is set once the connection has carried a follower's fetch.
	Follower bool

	// lastActive is when the last request arrived.
	lastActive kafka.Instant
	// previous and following link the shard's connections.
	previous, following *Session
	// LongPoll is the fetch that waits for records, or nil. There is at most one, because a fetch
	// begins only on an idle connection.
	LongPoll Waiter

	// memoryBytes is the connection's part of shedder.used, or zero if it does not count. It
	// depends on the sizes of the largest requests, and on TLS.
	memoryBytes, largestRequest, largestCommit int
	encrypted                                  bool

	// quota is nil until a quota is looked up; muted is set while one throttles the connection.
	quota *sessionQuota
	muted bool
	// window slows a producer that outruns replication.
	window produceWindow
	// counting holds the metrics data of the request being started, until newTicket moves it to the
	// request's slot.
	counting countedRequest

	// costs and application predict the cost of the next request; see class.go.
	costs       costHistory
	application application

	// Commit holds the reusable OffsetCommit state of package groups.
	Commit shard.Attachment

	// Produced and Fetched cache the routes of the most recently used topics.
	Produced, Fetched shard.Attachment
	// permissions caches authorization results for Produce, Fetch and OffsetCommit.
	permissions authorize.Connection

	// SoftwareName and SoftwareVersion come from the client's ApiVersions request.
	SoftwareName, SoftwareVersion string
	// Telemetry holds the state of admin.TelemetryHandler.
	Telemetry shard.Attachment
	// Share holds the share sessions, and OnClose, if set, ends them when the connection closes.
	Share   shard.Attachment
	OnClose func()
}

// slot holds a response until all earlier ones are sent. Invariant: bytes is empty unless done is
// set.
type slot struct {
	done bool
	// bytes is a response that completed out of order. It is always a Produce response, because other
	// requests do not overlap.
	bytes []byte
	// silent is set for a request without a response (acks=0).
	silent bool
	// last closes the connection after this slot.
	last    bool
	counted countedRequest
}

// Ticket identifies one request of one connection.
type Ticket struct {
	Session *Session
	number  uint64
}

// newTicket reserves the next position in the response order.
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
	s.updateMemory()
}

// idle reports whether no request is in flight.
func (s *Session) idle() bool { return s.first == s.next }

func (s *Session) updatePause() {
	if s.Closed {
		return
	}
	s.Conn.Pause(s.full || s.holding || s.exclusive || s.closing || s.muted || s.window.full ||
		!s.server.Serving && !s.ControllerListener)
}

// Respond sends a complete response frame, including the length prefix. It copies the bytes before
// returning and pins files until they are sent. An oversized response closes only this connection.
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
		assert.That(c.File == nil, "a response with records is never queued")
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

// Disconnect closes the connection after the responses to all earlier requests. It is used when the
// protocol has no way to report an error.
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
	assert.That(k.number >= s.first && k.number < s.next, "a request gets one response")
	entry := &s.slots[k.number&uint64(len(s.slots)-1)]
	assert.That(!entry.done, "a request gets one response")
	return entry
}

// drain sends the completed responses at the head of the queue.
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

func (s *slot) release() {
	if s.bytes = s.bytes[:0]; cap(s.bytes) > slotBufferBytesMax {
		s.bytes = nil
	}
}

func (s *Session) pop() {
	assert.That(s.first < s.next, "only an in-flight request completes")
	if s.server.Counters != nil {
		s.countCompleted()
	}
	s.first++
	if s.full && s.next-s.first < inFlightRequestsMax/2 {
		s.full = false
		s.updatePause()
	}
}

// proceed starts the held request, or resumes reading, once the connection is idle.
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

// close releases the state of a closed connection. A waiting fetch expires. Appends continue, but
// their responses are discarded.
func (s *Session) close() {
	s.Closed = true
	s.releaseMemory()
	if s.auth != nil {
		s.auth.deadline.Stop()
	}
	s.releasePending()
	s.expireLongPoll()
	if s.OnClose != nil {
		s.OnClose()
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
	// Expire ends the wait, because the connection is closing or IsWoken is true.
	Expire()
}

func (s *Session) expireLongPoll() {
	if s.LongPoll != nil {
		s.LongPoll.Expire()
	}
}

// LongPolls returns the waiting fetches of the shard's connections.
func (s *Server) LongPolls() (polls []Waiter) {
	for c := s.sessions.first; c != nil; c = c.following {
		if c.LongPoll != nil {
			polls = append(polls, c.LongPoll)
		}
	}
	return polls
}
