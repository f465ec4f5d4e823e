package harness

import (
	"odradek/broker"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/replica"
)

// brokerTrace reports every event of a broker, and every rare place that it reaches, as a state
// transition. So new code gets aimed faults by calling Trace.Event or Trace.Sometimes.
type brokerTrace struct {
	env.Trace
	node *Node
}

// Event implements env.Trace.
func (c brokerTrace) Event(kind, subject string, a, b int64) {
	c.Trace.Event(kind, subject, a, b)
	r := c.node.Run
	if r.Shape.Nodes > 1 {
		switch kind {
		case replica.Leader.String():
			r.hurry()
			c.node.termBegins(subject, kafka.Partition(a))
		case broker.Appends:
			c.node.HasNews()
		}
	}
	for _, hook := range r.hooks.event {
		hook(c.node, kind, subject)
	}
	if subject == kafka.ConsumerOffsetsTopic || subject == kafka.TransactionStateTopic ||
		subject == kafka.ShareGroupStateTopic {
		kind += " " + subject
	}
	c.node.Transition(kind)
}

// Sometimes implements env.Trace.
func (c brokerTrace) Sometimes(site string, hit bool) {
	if c.Trace.Sometimes(site, hit); hit {
		c.node.Transition(site)
	}
}

// termBegins records that the node has become the leader of a partition.
func (n *Node) termBegins(topic string, partition kafka.Partition) {
	if one := n.Replica(topic, partition); one != nil {
		n.Run.Recorder.BeginTerm(one.Partition, n.ID, n.Incarnations(), one.Log.LogStartOffset())
	}
}
