package coordinator

import (
	"time"

	"odradek/core/kafka"
	"odradek/core/protocol/walltime"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Machine is the state machine of one coordinator partition. It starts empty, replays the log
// through Apply, and handles requests after Loaded. One shard calls its methods, one at a time, and
// none blocks. There is no Close: the runtime drops the machine and responds to any pending
// requests.
type Machine interface {
	// Parse decodes a record. It returns nil for an unknown record type, which stays in the log for
	// brokers that support it.
	Parse(key, value []byte) (Record, error)
	// Apply updates the state from a record. It receives every record in log order: the existing ones
	// before Loaded, and then the machine's own as they are appended.
	Apply(r Record)
	// Loaded is called once, after the whole log has been replayed.
	Loaded(m Moment) Decision
	// Handle handles the first request, and any following ones that can be evaluated against the same
	// state and written in the same batch. It returns the number handled, at least one.
	Handle(m Moment, requests []Request) (d Decision, taken int)
	// NextDeadline returns the time at which to call Expire, or kafka.Never.
	NextDeadline() kafka.Instant
	// Expire handles expired timeouts. If some are left for the next call, NextDeadline remains in the
	// past.
	Expire(m Moment) Decision
}

// Verifier is a Machine that can assert its invariants between steps. Verify scans the whole state.
type Verifier interface {
	Machine
	Verify()
}

// Transactional is a Machine whose partition accepts transactional records.
type Transactional interface {
	Machine
	// ApplyOpen is Apply for a record of a producer's open transaction.
	ApplyOpen(producer kafka.ProducerID, r Record)
	// ApplyEnd applies a producer's transaction marker.
	ApplyEnd(producer kafka.ProducerID, committed bool)
}

// Request is a client request for a Machine.
type Request struct {
	Ticket Ticket
	From   Client
	Body   kmsg.Request
}

// Ticket identifies a pending request. The runtime assigns increasing tickets, which are opaque to
// the machine.
type Ticket uint64

// Client identifies the sender of a request.
type Client struct {
	// ID is the client.id.
	ID string
	// Host is the client's address in Kafka's format: "/127.0.0.1".
	Host string
	// Topics limits the topics that the client's regex subscriptions can match. Nil allows all topics.
	Topics TopicFilter
}

// TopicFilter reports which topics a client is authorized to describe.
type TopicFilter interface{ MayDescribe(topic string) bool }

// Moment is the time of a step.
type Moment struct {
	// Now is the monotonic time, for timeouts.
	Now kafka.Instant
	// Wall is the wall-clock time, for timestamps in records.
	Wall kafka.Timestamp
	// SkippedMs is how far Wall may be ahead. It does not count towards the age of state.
	SkippedMs int64
	// Backlog is how long the oldest queued request has waited. It is set only for Expire.
	Backlog time.Duration
	// FutureAgeMs is the minimum age of state whose timestamp is in the future.
	FutureAgeMs int64
}

// Due returns the latest deadline that may expire. A queued request may renew a later one.
func (m Moment) Due() kafka.Instant { return m.Now.Plus(-m.Backlog) }

// Expiry returns the time by which state expires.
func (m Moment) Expiry() kafka.Timestamp { return m.Wall - kafka.Timestamp(m.SkippedMs) }

// AgeMs returns the age of state with a timestamp that a coordinator has assigned.
func (m Moment) AgeMs(timestamp kafka.Timestamp) int64 {
	if m.FutureAgeMs > 0 && walltime.IsFuture(timestamp, m.Wall) {
		return m.FutureAgeMs
	}
	return int64(m.Expiry() - timestamp)
}
