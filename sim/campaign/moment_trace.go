package campaign

import (
	"odradek/broker"
	"odradek/broker/coordinators"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/replica"
)

// momentTrace waits for moments at which brokers are worth to be looked at, or to be harmed.
type momentTrace struct {
	env.Trace
	node *node
}

// Event implements env.Trace.
func (c momentTrace) Event(kind, subject string, a, b int64) {
	c.Trace.Event(kind, subject, a, b)
	switch kind {
	case replica.Leader.String():
		c.node.run.hurry()
	case broker.Appends:
		c.node.HasNews()
		if subject == transacted || subject == derived {
			c.node.HasWritten()
		}
	case coordinators.Writes:
		if subject == kafka.TransactionStateTopic {
			c.node.HasWritten()
		}
	case broker.EndsTransaction:
		c.node.HasWritten()
	case broker.SnapshotInstalled:
		c.node.run.invariants.snapshotInstalled(c.node)
	case broker.LogIsCut, broker.VotersChange, broker.ISRChanges:
		// A moment later a follower has fetched what it should have had or kept, or a leader has
		// committed what it should have waited for.
		if invariants := c.node.run.invariants; invariants != nil {
			invariants.look()
		}
	}
}
