package harness

import (
	"odradek/broker"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/replica"
	"odradek/sim/cluster"
)

// Each broker event, and each coverage site that is hit, is a state transition. The simulator
// injects faults after transitions, so new code becomes a target just by calling Trace.Event or
// Trace.Sometimes.

// onEvent is called for each trace event of the broker.
func (n *Node) onEvent(e cluster.Event) {
	r := n.Run
	if r.Shape.Nodes > 1 {
		switch e.Kind {
		case replica.Leader.String():
			r.hurry()
			n.recordTerm(e.Subject, kafka.Partition(e.A))
		case broker.Appends:
			n.HasUnreplicated()
		}
	}
	for _, hook := range r.hooks.event {
		hook(n, e)
	}
	if e.Subject == kafka.ConsumerOffsetsTopic || e.Subject == kafka.TransactionStateTopic ||
		e.Subject == kafka.ShareGroupStateTopic {
		e.Kind += " " + e.Subject
	}
	n.Transition(e.Kind)
}

// siteTrace reports the coverage sites that a broker hits.
type siteTrace struct {
	env.Trace
	node *Node
}

// Sometimes implements env.Trace.
func (t siteTrace) Sometimes(site string, hit bool) {
	t.Trace.Sometimes(site, hit)
	if hit {
		t.node.Transition(site)
	}
}

// recordTerm records that the node has become the leader of a partition.
func (n *Node) recordTerm(topic string, partition kafka.Partition) {
	if one := n.Replica(topic, partition); one != nil {
		n.Run.Recorder.BeginTerm(one.Partition, n.ID, n.Incarnations(), one.Log.LogStartOffset())
	}
}
