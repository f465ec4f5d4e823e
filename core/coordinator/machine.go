package coordinator

import (
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Machine decides for the coordinator of one partition. It is made empty, is given the
// partition's records by Apply, and is asked once Loaded was called. Its methods are called
// one at a time by one shard, and none waits. A machine that is not needed any more is dropped
// without a word: the runtime answers whoever still waits.
type Machine interface {
	// Parse reads a record of the log. It returns nil for a kind that this broker does not
	// have: the record stays in the log for one that does.
	Parse(key, value []byte) (Record, error)
	// Apply notes what a record says. It is given every record of the partition in the order
	// of the log: all that are there before Loaded, and then each that the machine has decided
	// on, when it is in the log.
	Apply(r Record)
	// Loaded says that all of the log was applied. It is called once.
	Loaded(m Moment) Decision
	// Handle decides on the first of some requests, and on as many of those behind it as can
	// be decided on by the same state and be written in the same batch. It returns how many
	// those are, at least one.
	Handle(m Moment, requests []Request) (d Decision, taken int)
	// NextDeadline is when Expire is to be called next, kafka.Never when nothing is waited for.
	NextDeadline() kafka.Instant
	// Expire decides on what has come due by now. It may leave some of it to the next call:
	// NextDeadline is in the past then.
	Expire(m Moment) Decision
}

// Verifier is a Machine that can assert what must hold of its state between any two steps. It looks
// at all of it.
type Verifier interface {
	Machine
	Verify()
}

// Transactional is a Machine whose partition takes records of producers' transactions.
type Transactional interface {
	Machine
	// ApplyOpen is Apply for a record of a producer's open transaction.
	ApplyOpen(producer kafka.ProducerID, r Record)
	// ApplyEnd notes that the end marker of a producer's transaction is in the log.
	ApplyEnd(producer kafka.ProducerID, committed bool)
}

// Request is a request that a machine is to answer.
type Request struct {
	Ticket Ticket
	From   Client
	Body   kmsg.Request
}

// Ticket names a request that was not answered yet. The runtime gives each a number of its
// own, which rises; the machine only gives it back.
type Ticket uint64

// Client is who asks, as its connection and its request header say.
type Client struct {
	// ID is the client.id.
	ID string
	// Host is the address it comes from, as Kafka shows it: "/127.0.0.1".
	Host string
	// Topics are those that the client's regular expressions may match; nil for all.
	Topics TopicFilter
}

// TopicFilter tells which topics a client is authorized to know of.
type TopicFilter interface{ MayDescribe(topic string) bool }

// Moment is when a machine is asked.
type Moment struct {
	// Now is for time-outs.
	Now kafka.Instant
	// Wall is for what records say.
	Wall kafka.Timestamp
}
