package campaign

import (
	"slices"

	"odradek/core/kafka"
	"odradek/sim/client"
)

// A replica derives producer state from its log. If a producer's batches were deleted before the
// replica became leader, it may not know them: it appends a retry again or rejects it as out of
// order, as Apache Kafka does. Only batches sent to such a leader are exempt from the idempotence
// checks. A leader that deletes batches during its own term must remember their producers.

// leadership is the beginning of a node's term as the leader of a partition.
type leadership struct {
	leader      kafka.BrokerID
	incarnation int
	// began is the last stamp before the term.
	began          int64
	logStartOffset kafka.Offset
}

// delivery is one attempt to send a batch.
type delivery struct {
	to          kafka.BrokerID
	incarnation int
	call        *client.Call
}

// termBegins records that the node has become the leader of a partition.
func (n *node) termBegins(topic string, partition kafka.Partition) {
	one, record := n.Replica(topic, partition), &n.run.record
	if one == nil || n.run.shape.nodes < 2 {
		return
	}
	if record.terms == nil {
		record.terms = map[kafka.TopicPartition][]leadership{}
	}
	record.terms[one.Partition] = append(record.terms[one.Partition],
		leadership{n.ID, n.Incarnations(), int64(record.events), one.Log.LogStartOffset()})
}

// delivers records that a batch was sent in a request.
func (r *Run) delivers(p *produced, conn *client.Conn, call *client.Call) {
	for _, n := range r.cluster.nodes {
		if r.shape.nodes > 1 && (conn.Broker() == n.ID || conn.Broker() == kafka.NoBroker) {
			p.deliveries = append(p.deliveries, delivery{n.ID, n.Incarnations(), call})
		}
	}
}

// mayLackState reports whether a batch may have reached a leader whose log, when its term began,
// started after the producer's previous acknowledged batch.
func (r *recorder) mayLackState(p *produced) bool {
	return slices.ContainsFunc(r.terms[p.Partition], func(t leadership) bool {
		return t.logStartOffset > p.previous && slices.ContainsFunc(p.deliveries, t.mayHandle)
	})
}

func (t leadership) mayHandle(d delivery) bool {
	return d.to == t.leader && d.incarnation == t.incarnation &&
		(d.call.Returned == 0 || t.began < d.call.Returned)
}
