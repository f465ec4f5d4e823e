package checks

import (
	"odradek/broker"
	"odradek/core/base/budget"
	"odradek/core/coordinator/group"
	"odradek/core/coordinator/sharestate"
	"odradek/core/coordinator/txn"
)

// findBudget finds memory that a shard still counts for state that it no longer has.
func (s *survey) findBudget(n *surveyedNode, shard *broker.Shard) {
	hasRestarted := n.Booted() >= s.departedAt
	used := shard.ClientStateBytes()
	excess := used[budget.Producers.String()]
	for _, r := range shard.Replicas() {
		excess -= r.Log.ProducerBytes()
	}
	if excess > 0 {
		s.oweResource(n, "%d bytes of its budget for producers that no log has", excess)
	}
	stored := storedKinds(n, shard, hasRestarted)
	for _, kind := range []budget.Kind{budget.Groups, budget.Transactions, budget.ShareState} {
		if kind == budget.ShareState && !hasRestarted {
			continue // leaders keep share partitions loaded
		}
		if bytes := used[kind.String()]; bytes != 0 && !stored[kind] {
			s.oweResource(n, "%d bytes of its budget for %v, but no such state", bytes, kind)
		}
	}
}

// storedKinds returns the kinds of state that the shard's coordinators may have.
func storedKinds(n *surveyedNode, shard *broker.Shard,
	hasRestarted bool) (stored [budget.Kinds]bool) {
	for _, c := range shard.Coordinators() {
		switch machine := c.Machine().(type) {
		case *txn.Coordinator:
			for range machine.Stored() {
				stored[budget.Transactions] = true
			}
		case *group.Coordinator:
			// Stored omits pending commits, and the groups without records that a restart removes.
			if !hasRestarted || hasOpenTransaction(n.Replica(c.Topic, c.Partition)) {
				stored[budget.Groups] = true
			}
			for range machine.Stored() {
				stored[budget.Groups] = true
			}
		case *sharestate.Coordinator:
			if len(machine.Keys()) > 0 {
				stored[budget.ShareState] = true
			}
		}
	}
	return stored
}
