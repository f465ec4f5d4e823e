package harness

import (
	"cmp"
	"slices"

	"odradek/core/kafka"
	"odradek/jepsen/check"
	"odradek/sim/client"
)

// A replica derives producer state from its log. If a producer's batches were deleted before the
// replica became leader, the replica may not know the producer. The replica then either appends a
// retried batch a second time or rejects that batch as out of order, as Apache Kafka does. Only
// batches sent to such a leader are exempt from the idempotence checks. A leader that deletes
// batches during its own term must remember their producers.

// leadership is the beginning of a node's term as the leader of a partition.
type leadership struct {
	leader      kafka.BrokerID
	incarnation int
	// began is the last event number before the term.
	began          int64
	logStartOffset kafka.Offset
}

// delivery is one attempt to send a batch.
type delivery struct {
	to          kafka.BrokerID
	incarnation int
	call        *client.Call
}

// MayLackState reports whether p may have reached a leader that does not know its producer. That is
// a leader that, when its term began, had already deleted the producer's previous acknowledged
// batch.
func (r *Recorder) MayLackState(p *Produced) bool {
	return slices.ContainsFunc(r.terms[p.Partition], func(t leadership) bool {
		return t.logStartOffset > p.Previous && slices.ContainsFunc(p.deliveries, t.mayHandle)
	})
}

// mayOutliveProducer reports whether an attempt to send p can have arrived after its producer had
// expired. An attempt without a response may arrive until the brokers are healthy.
func (r *Recorder) mayOutliveProducer(p *Produced) bool {
	if !p.Idempotent() || (p.Sends == 1 && p.Outcome == check.OK) {
		return false
	}
	by := cmp.Or(r.run.HealthySince, check.Never)
	if p.Outcome == check.OK {
		by = max(by, p.Return)
	}
	return r.run.ProducerMayExpire(p, by)
}

func (t leadership) mayHandle(d delivery) bool {
	return d.to == t.leader && d.incarnation == t.incarnation &&
		(d.call.Returned == 0 || t.began < d.call.Returned)
}

// BeginTerm records that a broker's process has become the leader of a partition.
func (r *Recorder) BeginTerm(id kafka.TopicPartition, leader kafka.BrokerID, incarnation int,
	logStartOffset kafka.Offset) {
	if r.terms == nil {
		r.terms = map[kafka.TopicPartition][]leadership{}
	}
	r.terms[id] = append(r.terms[id], leadership{leader, incarnation, int64(r.events), logStartOffset})
}

// SentTo records an attempt to send the batch to a broker's process.
func (p *Produced) SentTo(to kafka.BrokerID, incarnation int, call *client.Call) {
	p.deliveries = append(p.deliveries, delivery{to, incarnation, call})
}
