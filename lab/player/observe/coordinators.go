package observe

import (
	"slices"

	"odradek/broker"
	"odradek/broker/coordinators"
	"odradek/core/coordinator"
	"odradek/core/coordinator/group"
	"odradek/core/coordinator/txn"
	"odradek/core/kafka"
)

// coordinatorView follows the coordinator of one partition of an internal topic.
type coordinatorView struct {
	*coordinators.Coordinator
	node *nodeView
	// process is the incarnation of the node in which the coordinator runs.
	process int
	// machine, end and highWatermark are those of the last sample.
	machine       coordinator.Machine
	end           kafka.Offset
	highWatermark kafka.Offset
	// pending holds the changes whose records have not been replicated yet, oldest first. A
	// coordinator applies a record when it appends it, but a failover can still undo it.
	pending []pendingChange
}

type pendingChange struct {
	end   kafka.Offset
	apply func()
}

func (s *shardView) listCoordinators(shard *broker.Shard) {
	known := s.coordinators
	s.coordinators = nil
	for _, c := range shard.Coordinators() {
		view := &coordinatorView{Coordinator: c, node: s.node, process: s.node.Incarnations()}
		same := func(other *coordinatorView) bool { return other.Coordinator == c }
		if i := slices.IndexFunc(known, same); i >= 0 {
			view = known[i]
		}
		s.coordinators = append(s.coordinators, view)
	}
}

func (o *Observer) sampleCoordinator(c *coordinatorView) {
	if !o.inCharge(c) {
		return
	}
	// Applying records can take several turns, so their commit counts as a change too.
	moved := c.Log.LogEndOffset() != c.end || c.Log.HighWatermark() != c.highWatermark
	written := moved || c.Machine() != c.machine
	c.highWatermark = c.Log.HighWatermark()
	c.machine = c.Machine()
	c.end = c.Log.LogEndOffset()
	switch machine := c.machine.(type) {
	case *group.Coordinator:
		sampleGroups(o, c, machine, written)
	case *txn.Coordinator:
		if written {
			sampleTransactions(o, c, machine)
		}
	}
	for len(c.pending) > 0 && c.pending[0].end <= c.highWatermark {
		c.pending[0].apply()
		c.pending = c.pending[1:]
	}
}

// whenReplicated calls apply once all records that the coordinator has written are committed.
func (c *coordinatorView) whenReplicated(apply func()) {
	c.pending = append(c.pending, pendingChange{end: c.end, apply: apply})
}

// inCharge reports whether a coordinator is loaded and has not been replaced.
func (o *Observer) inCharge(c *coordinatorView) bool {
	if !c.node.Up() || c.node.Incarnations() != c.process || c.Machine() == nil {
		return false
	}
	topic := o.metadata.Topic(c.Topic)
	return topic != nil && topic.Partition(c.Partition).Leader == c.node.ID
}

// coordinatorName returns the node of a coordinator that is in charge, or "".
func (o *Observer) coordinatorName(c *coordinatorView) string {
	if !o.inCharge(c) {
		return ""
	}
	return c.node.Name()
}
