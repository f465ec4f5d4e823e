package campaign

import (
	"slices"

	"odradek/controller/raft"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/sim/chance"
	"odradek/sim/trace"
)

// loseDisk takes from a node what others have, too, in one of three runs with several nodes: some
// partitions' directories, or its whole disk, as when a new one takes its place. The node has to
// get all of it back from the others.
func (r *Run) loseDisk() {
	draw := chance.New(r.shape.seed, "lost disk")
	if r.shape.nodes < 2 || r.world.Failure() != nil || r.cluster.refused() || !draw.OneIn(3) {
		return
	}
	n := r.cluster.all[draw.Below(uint64(len(r.cluster.all)))]
	wholly := draw.OneIn(2) && !n.beginsCluster() && n.othersDecide() && !n.hasOnlyCopy() &&
		!n.holdsUpMajority()
	var behind, ahead *node
	if wholly && !r.shape.durability.defaultMinISR {
		behind, ahead = r.leaveVoterBehind(n)
	}
	if !n.killToLoseData() {
		r.awaitReplicas()
		return
	}
	what := ""
	if wholly {
		r.invariants.forget(n)
		for _, name := range n.Disk().Names("") {
			n.Disk().RemoveAll(name)
		}
		what = "its disk"
	} else {
		lost := n.partitionDirs()
		for i := range 1 + draw.Below(4) {
			if len(lost) > 0 {
				dir := lost[(i+draw.Uint64())%uint64(len(lost))]
				n.Disk().RemoveAll(dir)
				what += " " + dir
			}
		}
	}
	r.world.Trace().Alarm(trace.Note{At: r.world.Now(), Who: n.Name(), Kind: "loses", Subject: what})
	if behind != nil {
		r.connect(behind)
		r.isolate(ahead)
		r.world.RunFor(isolationLasts)
		r.connect(ahead)
	} else if wholly {
		r.needNewVoter(n)
		r.needSnapshot(n)
	}
	r.awaitReplicas()
}

// leaveVoterBehind prepares the worst moment for one of three voters to get a new disk, in a
// cluster that has got kraft.version 1: it cuts another voter off until that lacks committed
// metadata. When the third one is away then, the new disk must not help that one to lead. Both are
// nil in other clusters.
func (r *Run) leaveVoterBehind(n *node) (behind, ahead *node) {
	own := n.Quorum()
	static := func(n *node) bool { return n.Quorum() == nil || !n.Quorum().Dynamic() }
	if r.shape.workload != Replication || r.shape.joins || r.cluster.any(static) || !own.Votes() ||
		len(own.Voters()) != 3 {
		return nil, nil
	}
	for _, v := range own.Voters() {
		if other := r.cluster.Node(v.ID); other != n && behind == nil && !other.Quorum().Leads() {
			behind = other
		} else if other != n {
			ahead = other
		}
	}
	if behind == nil {
		return nil, nil
	}
	has := behind.Quorum().Log
	r.isolate(behind)
	r.world.RunWhile(r.world.Now().Plus(isolationLasts),
		func() bool { return own.HighWatermark() <= has.LogEndOffset() })
	return behind, ahead
}

// beginsCluster reports whether a node on an empty disk cannot find its cluster: the first node
// relies on the requests that a voter receives, and does not trust them in a secured cluster.
func (n *node) beginsCluster() bool {
	return n.run.shape.joins && n.ID == n.run.cluster.nodes[0].ID &&
		(n.run.shape.traits.secured || n.Quorum() == nil || !n.Quorum().Votes())
}

// othersDecide reports whether the other voters are a majority. A new disk makes a node another
// voter.
func (n *node) othersDecide() bool {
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

// holdsUpMajority reports whether the node has metadata that another one lacks, whose settings name
// the voters, and not its log. That one can't tell the node's new disk from the old one, and would
// get its vote (KIP-853).
func (n *node) holdsUpMajority() bool {
	own := n.Quorum()
	return n.IsController() && n.run.cluster.any(func(other *node) bool {
		q := other.Quorum()
		if !other.IsController() {
			return false
		} else if q == nil {
			return !own.Dynamic()
		}
		return other != n && !q.Dynamic() && q.Log.FlushedEndOffset() < own.Log.LogEndOffset()
	})
}

// lostVoter finds a voter whose disk is gone: the node that has its id now is another one, and has
// no vote before the log says so. Nil if there is none.
func (r *Run) lostVoter() *record.VoterNode {
	for _, leader := range r.cluster.all {
		q := leader.Quorum()
		if q == nil || !q.Leads() || !q.Dynamic() {
			continue
		}
		for _, v := range q.Voters() {
			n := r.cluster.Node(v.ID)
			if own := n.Quorum(); own != nil &&
				!own.Self.Is(raft.Voter{ID: v.ID, Directory: kafka.TopicID(v.DirectoryID)}) {
				return &v
			}
		}
	}
	return nil
}

// hasOnlyCopy reports whether the node has a partition that no other has.
func (n *node) hasOnlyCopy() bool {
	return n.isAloneAmong(func(p *image.Partition) []kafka.BrokerID { return p.Replicas })
}

// isAloneAmong reports whether the node is all of a list of brokers, of any partition.
func (n *node) isAloneAmong(brokers func(*image.Partition) []kafka.BrokerID) bool {
	for topic := range n.run.newestImage().Topics() {
		for _, p := range topic.Partitions() {
			if slices.Equal(brokers(p), []kafka.BrokerID{n.ID}) {
				return true
			}
		}
	}
	return false
}

// partitionDirs are the directories of the partitions that the node and others have, in order.
func (n *node) partitionDirs() (dirs []string) {
	held := map[string]bool{}
	for topic := range n.run.newestImage().Topics() {
		for i, p := range topic.Partitions() {
			held[log.DirName(topic.Name, kafka.Partition(i))] = len(p.Replicas) > 1
		}
	}
	for _, name := range n.Disk().Names("") {
		if held[name] {
			dirs = append(dirs, name)
		}
	}
	return dirs
}
