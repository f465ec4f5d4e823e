package story

import (
	"fmt"
	"slices"
	"strings"

	"odradek/core/kafka"
	"odradek/core/order"
	"odradek/sim/trace"
)

// StepKind classifies a change of a partition.
type StepKind uint8

const (
	// StepChange is any change that the other kinds do not cover.
	StepChange StepKind = iota
	// StepElection is the controller's choice of a new leader.
	StepElection
	// StepTruncation is a running replica's removal of records from the end of its log.
	StepTruncation
	// StepLoss is a log that is shorter when it is reopened than when it was last open.
	StepLoss
)

// Step is one change of a partition, with an explanation.
type Step struct {
	trace.PartitionSample
	Kind StepKind
	// Text states what changed. Why gives the protocol rule that caused the change, and may be empty.
	Text, Why string
}

// partitionState is a partition's state before the sample that is being explained.
type partitionState struct {
	assignment *trace.Assignment
	replicas   map[kafka.BrokerID]*trace.ReplicaState
	// committed is the highest high watermark that each replica has had, capped at its log end offset.
	// A restart does not reset it.
	committed map[kafka.BrokerID]kafka.Offset
}

// Steps explains each sample of a partition by comparing it with the state before it.
func Steps(h *trace.PartitionHistory) []Step {
	p := partitionState{replicas: map[kafka.BrokerID]*trace.ReplicaState{},
		committed: map[kafka.BrokerID]kafka.Offset{}}
	steps := make([]Step, len(h.Samples))
	for i, sample := range h.Samples {
		if r := sample.Replica; r != nil {
			steps[i] = p.explainReplica(p.replicas[r.Broker], r)
			p.replicas[r.Broker] = r
			p.committed[r.Broker] = min(max(p.committed[r.Broker], r.HighWatermark), r.LogEndOffset)
		} else {
			steps[i] = p.explainAssignment(p.assignment, sample.Assignment)
			p.assignment = sample.Assignment
		}
		steps[i].PartitionSample = sample
	}
	return steps
}

// add appends a sentence to a step. The first sentence is the main one, and supplies Why.
func (s *Step) add(why, format string, args ...any) {
	if s.Text == "" {
		s.Why = why
	} else {
		s.Text += " "
	}
	s.Text += fmt.Sprintf(format, args...)
}

func (p *partitionState) explainAssignment(old, a *trace.Assignment) (s Step) {
	switch {
	case a.Deleted:
		s.add("Each broker removes its replica when it applies this change.", "The topic is deleted.")
		return s
	case old == nil:
		s.add("The controller decides the replicas, the leader and the ISR (in-sync replicas). "+
			"Brokers learn of each decision from the metadata log.",
			"The partition is assigned to %s.", brokerNames(a.Replicas))
		return s
	case a.Leader != old.Leader && a.Leader == kafka.NoBroker:
		s.add("No replica that is known to have every committed record is available. Clients cannot "+
			"produce until a leader is elected.", "The partition has no leader.")
	case a.Leader != old.Leader:
		s.Kind = StepElection
		s.add(p.whyElected(old, a), "The controller elects broker-%d as leader in epoch %d.",
			a.Leader, a.LeaderEpoch)
	}
	if !slices.Equal(old.Replicas, a.Replicas) {
		s.add("A reassignment adds the new replicas first, and removes the old ones once the new ones "+
			"are in the ISR.", "The replicas are now %s.", brokerNames(a.Replicas))
	}
	if left := order.Without(old.ISR, a.ISR...); len(left) > 0 {
		s.add("A replica leaves the ISR when it lags, fails or shuts down. The high watermark stops "+
			"waiting for it, unless it is in the ELR (eligible leader replicas).",
			"The ISR loses %s.", brokerNames(left))
	}
	if joined := order.Without(a.ISR, old.ISR...); len(joined) > 0 {
		s.add("A follower joins the ISR when it has caught up with the leader. The high watermark "+
			"waits for it, and it can be elected.", "The ISR gains %s.", brokerNames(joined))
	}
	if !slices.Equal(old.ELR, a.ELR) {
		s.add("Eligible leader replicas are outside the ISR but have every committed record.",
			"The ELR is now %s.", brokerNames(a.ELR))
	}
	if a.Leader == old.Leader && a.LeaderEpoch != old.LeaderEpoch {
		s.add("Requests that carry an older epoch are rejected.", "The leader epoch is now %d.",
			a.LeaderEpoch)
	}
	if s.Text == "" {
		s.add("The leader and the members of the ISR are unchanged.",
			"The controller updates the partition's metadata.")
	}
	return s
}

func (p *partitionState) whyElected(old, a *trace.Assignment) (why string) {
	if r := p.replicas[old.Leader]; r != nil && r.Status == trace.ReplicaDown {
		why = fmt.Sprintf("The previous leader, broker-%d, is down. ", old.Leader)
	}
	switch {
	case slices.Contains(old.ISR, a.Leader):
		return why + "The new leader comes from the ISR, whose members have every committed record. " +
			"Records that it lacks will be truncated from the other replicas."
	case slices.Contains(old.ELR, a.Leader):
		return why + "No ISR member is available, so the leader comes from the ELR (eligible leader " +
			"replicas), whose members also have every committed record."
	case len(a.ISR) > 1 || len(a.Replicas) < len(old.Replicas):
		return why + "The new leader joins the ISR in the same metadata update."
	case len(a.Replicas) == 1:
		return why + "It is the only replica."
	}
	return why + "The new leader was in neither the ISR nor the ELR, so it is not guaranteed to " +
		"have every committed record."
}

func brokerNames(ids []kafka.BrokerID) string {
	if len(ids) == 0 {
		return "empty"
	}
	names := make([]string, len(ids))
	for i, id := range ids {
		names[i] = fmt.Sprintf("broker-%d", id)
	}
	if last := len(names) - 1; last > 0 {
		return strings.Join(names[:last], ", ") + " and " + names[last]
	}
	return names[0]
}
