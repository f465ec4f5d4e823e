package harness

import (
	"odradek/broker"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/replica"
)

// brokerTrace reports each broker event, and each coverage site that is hit, to the simulator as a
// state transition. The simulator injects faults after transitions, so new code becomes a target
// just by calling Trace.Event or Trace.Sometimes.
type brokerTrace struct {
	env.Trace
	node *Node
}

// Event implements env.Trace.
func (t brokerTrace) Event(kind, subject string, a, b int64) {
	t.Trace.Event(kind, subject, a, b)
	r := t.node.Run
	if r.Shape.Nodes > 1 {
		switch kind {
		case replica.Leader.String():
			r.hurry()
			t.node.recordTerm(subject, kafka.Partition(a))
		case broker.Appends:
			t.node.HasNews()
		}
	}
	for _, hook := range r.hooks.event {
		hook(t.node, kind, subject)
	}
	if subject == kafka.ConsumerOffsetsTopic || subject == kafka.TransactionStateTopic ||
		subject == kafka.ShareGroupStateTopic {
		kind += " " + subject
	}
	t.node.Transition(kind)
}

// Sometimes implements env.Trace.
func (t brokerTrace) Sometimes(site string, hit bool) {
	if t.Trace.Sometimes(site, hit); hit {
		t.node.Transition(site)
	}
}

// recordTerm records that the node has become the leader of a partition.
func (n *Node) recordTerm(topic string, partition kafka.Partition) {
	if one := n.Replica(topic, partition); one != nil {
		n.Run.Recorder.BeginTerm(one.Partition, n.ID, n.Incarnations(), one.Log.LogStartOffset())
	}
}
