package scenarios

import (
	"slices"

	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/image"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
	"odradek/sim/fault"
	"odradek/sim/invariants"
)

// LoseDisk removes some replicated partition directories or a node's whole disk. The node must
// re-replicate everything.
func LoseDisk(r *harness.Run, checker *invariants.Checker) {
	draw := chance.New(r.Shape.Seed, "lost disk")
	n := r.Cluster.All[draw.Below(uint64(len(r.Cluster.All)))]
	wholly := draw.OneIn(2) && !cannotFindCluster(n) && n.QuorumCanSpare() && !hasOnlyCopy(n) &&
		!isAheadOfStaticVoter(n)
	var behind, ahead *harness.Node
	if wholly && !r.Shape.Durability.SoleCopies {
		behind, ahead = leaveVoterBehind(r, n)
	}
	if !killToLoseData(n) {
		r.AwaitReplicas()
		return
	}
	if wholly {
		checker.DiskLost(n.Node)
		n.Inject(fault.DiskBitRot, "the whole disk is lost", func() { n.RestoreFiles(nil) })
		// Clear the cluster ID only if no kraft.version upgrade was requested. After an upgrade, the
		// configured voter list may be outdated.
		if !r.Cluster.KRaftUpgradeRequested {
			n.ClusterID = "" // the node must get the cluster ID from the other voters
		}
	} else {
		lost := partitionDirs(n)
		for i := range 1 + draw.Below(4) {
			if len(lost) > 0 {
				dir := lost[(i+draw.Uint64())%uint64(len(lost))]
				n.Disk().RemoveAll(dir)
			}
		}
	}
	if behind != nil {
		r.Reconnect(behind)
		r.Isolate(ahead)
		r.World.RunFor(isolationTime)
		r.Reconnect(ahead)
	} else if wholly {
		needNewVoter(r, n)
		needSnapshot(r, n)
	}
	r.AwaitReplicas()
}

// leaveVoterBehind prepares the worst case for replacing the disk of n, one of three voters with
// kraft.version=1. It isolates a second voter until that voter lacks committed metadata, and
// returns it as behind and the third voter as ahead. The caller then reconnects behind and isolates
// ahead. n must not vote for behind, whose election would lose that metadata. Both results are nil
// in any other kind of cluster.
func leaveVoterBehind(r *harness.Run, n *harness.Node) (behind, ahead *harness.Node) {
	own := n.Quorum()
	static := func(n *harness.Node) bool { return n.Quorum() == nil || !n.Quorum().Dynamic() }
	if r.Shape.DynamicQuorum || r.Cluster.Any(static) ||
		!own.Votes() || len(own.Voters()) != 3 {
		return nil, nil
	}
	for _, v := range own.Voters() {
		if other := r.Cluster.Node(v.ID); other != n && behind == nil && !other.Quorum().Leads() {
			behind = other
		} else if other != n {
			ahead = other
		}
	}
	if behind == nil {
		return nil, nil
	}
	has := behind.Quorum().Log
	r.Isolate(behind)
	r.Within(isolationTime, func() bool { return own.HighWatermark() > has.LogEndOffset() })
	return behind, ahead
}

// cannotFindCluster reports whether the node would fail to find its cluster with an empty disk. The
// first node of a dynamic quorum learns of the cluster only from the requests that it receives as a
// voter, and it does not trust those requests in a secured cluster.
func cannotFindCluster(n *harness.Node) bool {
	return n.Run.Shape.DynamicQuorum && n.ID == n.Run.Cluster.Brokers[0].ID &&
		(n.Run.Shape.Traits.Secured || n.Quorum() == nil || !n.Quorum().Votes())
}

// isAheadOfStaticVoter reports whether another voter both uses a static voter set and lacks
// metadata that n has. That voter cannot distinguish n's new disk from the old one, so it could be
// elected with n's vote and lose that metadata (KIP-853).
func isAheadOfStaticVoter(n *harness.Node) bool {
	own := n.Quorum()
	return n.IsController() && n.Run.Cluster.Any(func(other *harness.Node) bool {
		q := other.Quorum()
		if !other.IsController() {
			return false
		} else if q == nil {
			return !own.Dynamic()
		}
		return other != n && !q.Dynamic() && q.Log.FlushedEndOffset() < own.Log.LogEndOffset()
	})
}

// hasOnlyCopy reports whether the node has the only replica of any partition.
func hasOnlyCopy(n *harness.Node) bool {
	return isAloneAmong(n, func(p *image.Partition) []kafka.BrokerID { return p.Replicas })
}

// isAloneAmong reports whether, for any partition p, the list brokers(p) contains only n. The list
// may be the ISR, for example.
func isAloneAmong(n *harness.Node, brokers func(*image.Partition) []kafka.BrokerID) bool {
	for topic := range n.Run.NewestImage().Topics() {
		for _, p := range topic.Partitions() {
			if slices.Equal(brokers(p), []kafka.BrokerID{n.ID}) {
				return true
			}
		}
	}
	return false
}

// partitionDirs returns the sorted directories of the node's replicated partitions.
func partitionDirs(n *harness.Node) (dirs []string) {
	held := map[string]bool{}
	for topic := range n.Run.NewestImage().Topics() {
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

// killToLoseData kills the node, and reports whether the cluster must survive the loss of its data.
// It returns false if one replica may acknowledge a write and the node ends up as the last
// ISR member, because only an operator may accept the loss of records that no other replica has.
func killToLoseData(n *harness.Node) bool {
	r := n.Run
	if !r.Shape.Durability.SoleCopies || !n.QuorumCanSpare() {
		n.Kill()
		return true
	}
	n.TakeDown()
	fenced := func() bool { b := r.NewestImage().Broker(n.ID); return b == nil || b.Fenced }
	r.Within(isolationTime, fenced)
	r.World.RunAt(r.World.Now(), n.ComeBack)
	return fenced() && !isAloneAmong(n, func(p *image.Partition) []kafka.BrokerID {
		if len(p.Replicas) == 1 {
			return nil // the scenario never removes a sole replica
		}
		return p.ISR
	})
}
