package checks

import (
	"slices"
	"strings"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/replica"
	"odradek/sim/campaign/internal/harness"
)

// state is an abstract state of the quorum or of a partition. It omits node IDs, offsets and
// epochs, so that runs have states in common.
type state struct {
	subject string
	// members is sorted, and ends with zeros.
	members [membersMax]traits
}

// membersMax bounds the members of a state. Further ones are ignored.
const membersMax = 8

// traits describes one member of the quorum or one replica.
type traits uint16

const (
	down traits = 1 << iota
	closed
	leader
	follower
	leaderless
	observer
	oldEpoch
	inISR
	inELR
	reassigned
	aheadOfLeader
	belowLeaderStart
	openTransaction
)

// traitNames has the name of each bit of traits.
var traitNames = [...]string{"down", "closed", "leader", "follower", "leaderless", "observer",
	"old-epoch", "isr", "elr", "reassigned", "ahead-of-leader", "below-leader-start",
	"open-transaction"}

// when returns t if the condition holds, and otherwise no trait.
func (t traits) when(condition bool) traits {
	if condition {
		return t
	}
	return 0
}

// add inserts a member, whose traits must not be zero.
func (s *state) add(member traits) {
	for i, other := range s.members {
		if member > other {
			s.members[i], member = member, other
		}
	}
}

// String returns a text such as "partition: follower+isr, leader+isr, down".
func (s state) String() string {
	var members []string
	for _, member := range s.members {
		var names []string
		for bit, name := range traitNames {
			if member&(1<<bit) != 0 {
				names = append(names, name)
			}
		}
		if member != 0 {
			members = append(members, strings.Join(names, "+"))
		}
	}
	return s.subject + ": " + strings.Join(members, ", ")
}

func quorumState(r *harness.Run) state {
	s, newest := state{subject: "quorum"}, r.QuorumLeader()
	for _, n := range r.Cluster.All {
		q := n.Quorum()
		if q == nil {
			s.add(down)
			continue
		}
		member := leader.when(q.Leads()) | leaderless.when(q.Leader() == kafka.NoBroker)
		member |= follower.when(member == 0) | observer.when(!q.Votes())
		if newest != nil {
			led := newest.Quorum()
			member |= oldEpoch.when(q.Epoch() < led.Epoch()) |
				aheadOfLeader.when(q.Log.LogEndOffset() > led.Log.LogEndOffset()) |
				belowLeaderStart.when(q.Log.LogEndOffset() < led.Log.LogStartOffset())
		}
		s.add(member)
	}
	return s
}

func partitionState(r *harness.Run, topic string, index kafka.Partition, p *image.Partition) state {
	s := state{subject: "partition"}
	if internalTopic(topic) != "" {
		s.subject = "coordinator partition"
	}
	var led *replica.Replica
	if n := r.Cluster.Node(p.Leader); n != nil {
		led = n.Replica(topic, index)
	}
	for _, id := range p.Replicas {
		member := inISR.when(slices.Contains(p.ISR, id)) | inELR.when(slices.Contains(p.ELR, id)) |
			reassigned.when(slices.Contains(p.AddingReplicas, id) ||
				slices.Contains(p.RemovingReplicas, id))
		if n := r.Cluster.Node(id); n == nil || !n.Up() {
			member |= down
		} else {
			member |= replicaTraits(n.Replica(topic, index), led, p)
		}
		s.add(member)
	}
	return s
}

// replicaTraits describes a running broker's replica. Both replicas may be nil.
func replicaTraits(one, led *replica.Replica, p *image.Partition) traits {
	if one == nil || one.Log.Failed() != nil {
		return closed
	}
	member := oldEpoch.when(one.Epoch() < p.LeaderEpoch)
	if one.Leads() {
		member |= leader | openTransaction.when(one.LastStableOffset() < one.HighWatermark())
	} else {
		member |= follower
	}
	if led != nil {
		member |= aheadOfLeader.when(one.Log.LogEndOffset() > led.Log.LogEndOffset()) |
			belowLeaderStart.when(one.Log.LogEndOffset() < led.Log.LogStartOffset())
	}
	return member
}
