package campaign

import (
	"slices"

	"odradek/controller/raft"
	"odradek/core/kafka"
	"odradek/core/metadata/record"
)

// needNewVoter waits for a node with a new disk to become one of three voters. Its leader is cut
// off when the third one has the record that says so, and the node has not. So the third one needs
// the vote of a node that takes itself for an observer. Source: KIP-853.
func (r *Run) needNewVoter(n *node) {
	if !r.shape.joins || len(r.cluster.all) != 3 || r.world.Failure() != nil {
		return
	}
	within := func(holds func() bool) bool {
		r.world.RunWhile(r.world.Now().Plus(electionLasts), func() bool { return !holds() })
		return holds()
	}
	if !within(func() bool { return n.isVoterFor(r.quorumLeader()) }) || n.Quorum().Votes() {
		return
	}
	leader := r.quorumLeader()
	third := r.cluster.all[slices.IndexFunc(r.cluster.all,
		func(other *node) bool { return other != n && other != leader })]
	r.world.Cut(leader.Node.Node, n.Node.Node)
	if within(func() bool { return n.isVoterFor(third) }) && r.quorumLeader() == leader &&
		len(third.Quorum().Voters()) == 3 {
		r.isolate(leader)
		r.world.RunFor(isolationLasts) // and so it is fenced, too
		elected := func() bool { now := r.quorumLeader(); return now != nil && now != leader }
		r.world.RunWhile(r.world.Now().Plus(convergesWithin), func() bool { return !elected() })
		if !elected() && r.world.Failure() == nil {
			r.invariants.breaks("RL-ObserverVotes", "A new voter votes before it knows that it is one.", n,
				"node %d needs its vote, and is not elected in %v", third.ID, convergesWithin)
		}
		r.connect(leader)
	}
	r.world.Mend(leader.Node.Node, n.Node.Node)
}

// isVoterFor reports whether another node, which may be nil, has this one and its present disk
// among the voters.
func (n *node) isVoterFor(other *node) bool {
	own := n.Quorum()
	return own != nil && other != nil && other.Quorum() != nil &&
		slices.ContainsFunc(other.Quorum().Voters(), func(v record.VoterNode) bool {
			return own.Self.Is(raft.Voter{ID: v.ID, Directory: kafka.TopicID(v.DirectoryID)})
		})
}
