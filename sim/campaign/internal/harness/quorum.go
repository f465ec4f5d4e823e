package harness

import (
	"fmt"
	"slices"

	"odradek/controller/raft"
	"odradek/core/kafka"
	"odradek/core/metadata/record"
)

// AwaitQuorum waits until all nodes know the quorum leader, all metadata is committed and
// replicated, and no ISR change is pending. Many scenarios deliberately call only AwaitReplicas, so
// that they also run while some nodes have stale metadata.
func (r *Run) AwaitQuorum() {
	r.AwaitConvergence("all nodes have the same leader and the same metadata", r.QuorumBlocker)
}

// noQuorumLeader returns the blocker for a leaderless quorum. If some node is a voter according to
// another node, but does not know this itself, the blocker names that node.
//
// Rule RL-LeaderElected: The quorum elects a leader.
func (r *Run) noQuorumLeader() Blocker {
	for _, n := range r.Cluster.All {
		if q := n.Quorum(); q != nil && !q.Votes() && r.Cluster.Any(n.IsVoterFor) {
			return Blocker{"RL-ObserverVotes", "the quorum has no leader, and " + n.Name() +
				" does not know that it is a voter"}
		}
	}
	return Blocker{"RL-LeaderElected", "the quorum has no leader"}
}

// AllVotersFetched reports whether every voter has fetched from the leader, which must exist.
func (r *Run) AllVotersFetched() bool {
	for _, f := range r.QuorumLeader().Quorum().Followers() {
		if f.End == kafka.NoOffset {
			return false
		}
	}
	return true
}

// QuorumLeader returns the leader with the highest epoch, or nil.
func (r *Run) QuorumLeader() *Node {
	if leader := r.Cluster.QuorumLeader(); leader != nil {
		return r.Cluster.Node(leader.ID)
	}
	return nil
}

// QuorumBlocker returns the reason why AwaitQuorum would still wait, or the zero Blocker.
//
// Rule RL-WritesResolved: The quorum leader commits all its metadata records.
//
// Rule RL-RemovedLeaderResigns: A quorum leader that is removed from the voter set resigns.
//
// Rule RL-NotStuckProspective: Every node follows the quorum's leader in its epoch.
//
// Rule IL-MetadataConverges: Every shard of every node has the newest metadata.
func (r *Run) QuorumBlocker() Blocker {
	leader := r.QuorumLeader()
	if leader == nil {
		return r.noQuorumLeader()
	}
	led := leader.Quorum()
	end := led.Log.LogEndOffset()
	if led.HighWatermark() < end {
		return Blocker{"RL-WritesResolved", leader.Name() + " has uncommitted metadata records"}
	}
	if !led.Votes() {
		return Blocker{"RL-RemovedLeaderResigns", leader.Name() + " leads the quorum but is no voter"}
	}
	for _, n := range r.Cluster.All {
		if q := n.Quorum(); q == nil || q.Leader() != leader.ID || q.Epoch() != led.Epoch() {
			return Blocker{"RL-NotStuckProspective", n.Name() + " does not follow the quorum's leader"}
		}
		for _, shard := range n.Shards() {
			if shard.Metadata().Provenance().LastOffset != end-1 {
				return Blocker{"IL-MetadataConverges", n.Name() + " does not have the newest metadata"}
			}
		}
	}
	return r.pendingISRChange()
}

// pendingISRChange describes a leader with a pending ISR change.
//
// Rule IL-AlterPartitionResolves: No ISR change stays pending.
func (r *Run) pendingISRChange() Blocker {
	for id, one := range r.Replicas(true) {
		if p := one.Proposed(); p != nil {
			return Blockerf("IL-AlterPartitionResolves", "the leader of %s-%d has a pending ISR change to "+
				"%v",
				one.Topic, id.Partition, p.ISR)
		}
	}
	return Blocker{}
}

// staleVoterAddress describes a voter for which the quorum leader has a stale address.
func (r *Run) staleVoterAddress() string {
	for _, leader := range r.Cluster.All {
		q := leader.Quorum()
		if q == nil || !q.Leads() || !q.Dynamic() {
			continue
		}
		for _, v := range q.Voters() {
			name, host, port := r.Cluster.Node(v.ID).Controllers()
			want := record.Endpoint{Name: name, Host: host, Port: port}
			if len(v.Endpoints) != 1 || v.Endpoints[0] != want {
				return fmt.Sprintf("node %d listens on %v, but the metadata log has %v",
					v.ID, want, v.Endpoints)
			}
		}
	}
	return ""
}

// lostVoter returns an entry of the leader's voter set whose disk has been replaced, or nil. The
// node now has a new directory ID, and is not a voter until a record in the metadata log adds it
// again.
func (r *Run) lostVoter() *record.VoterNode {
	for _, leader := range r.Cluster.All {
		q := leader.Quorum()
		if q == nil || !q.Leads() || !q.Dynamic() {
			continue
		}
		for _, v := range q.Voters() {
			n := r.Cluster.Node(v.ID)
			if own := n.Quorum(); own != nil &&
				!own.Self.Is(raft.Voter{ID: v.ID, Directory: kafka.TopicID(v.DirectoryID)}) {
				return &v
			}
		}
	}
	return nil
}

// IsVoterFor reports whether the voter set of other, which may be nil, contains n with its current
// directory ID.
func (n *Node) IsVoterFor(other *Node) bool {
	own := n.Quorum()
	return own != nil && other != nil && other.Quorum() != nil &&
		slices.ContainsFunc(other.Quorum().Voters(), func(v record.VoterNode) bool {
			return own.Self.Is(raft.Voter{ID: v.ID, Directory: kafka.TopicID(v.DirectoryID)})
		})
}

// StartsWithout reports whether n can start while other is down. It cannot if it is a broker that
// joined a static quorum and other is its only --join address.
func (n *Node) StartsWithout(other *Node) bool {
	s := n.Run.Shape
	return !s.Roles.BrokersJoin || s.DynamicQuorum || n.IsController() || other.ID != s.Roles.Voters[0]
}

// QuorumCanSpare reports whether the quorum still has a majority of its voters without n.
func (n *Node) QuorumCanSpare() bool {
	q := n.Quorum()
	if q == nil {
		return false
	}
	voters, others := q.Voters(), 0
	for _, v := range voters {
		if v.ID != n.ID {
			others++
		}
	}
	return others > len(voters)/2
}
