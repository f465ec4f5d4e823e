package campaign

import (
	"odradek/broker"
	"odradek/broker/coordinators"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/replica"
	"odradek/sim/chance"
	"odradek/sim/fault"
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
		c.node.termBegins(subject, kafka.Partition(a))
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

// transitionTrace reports every event of a broker, and every rare place that it reaches, as a state
// transition. So new code gets aimed faults by calling Trace.Event or Trace.Sometimes.
type transitionTrace struct {
	env.Trace
	node *node
}

// Event implements env.Trace.
func (c transitionTrace) Event(kind, subject string, a, b int64) {
	c.Trace.Event(kind, subject, a, b)
	if subject == kafka.ConsumerOffsetsTopic || subject == kafka.TransactionStateTopic {
		kind += " " + subject
	}
	c.node.Transition(kind)
}

// Sometimes implements env.Trace.
func (c transitionTrace) Sometimes(site string, hit bool) {
	if c.Trace.Sometimes(site, hit); hit {
		c.node.Transition(site)
	}
}

// transitionsOneIn is the share of single-node runs that may have faults after transitions.
const transitionsOneIn = 4

// limitTransitions removes those faults from the other single-node runs, and from Failover, which
// aims its own.
func (s *shape) limitTransitions(allowed fault.Set) fault.Set {
	draw := chance.New(s.seed, "transitions")
	if s.workload == Failover || s.nodes < 2 && !draw.OneIn(transitionsOneIn) {
		return allowed.Without(fault.NodeAfterTransition)
	}
	return allowed
}
