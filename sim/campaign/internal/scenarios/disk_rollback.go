package scenarios

import (
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
	"odradek/sim/fault"
	"odradek/sim/invariants"
)

// This scenario copies a running node's disk and restores it later, like a backup or a VM snapshot.
// The node keeps its identity but has stale records, votes and metadata, including data since
// truncated or deleted. The node must catch up from the other nodes, so the restore waits until
// they have all data. The cluster detects the rollback from the outdated broker epoch on the
// restored disk. Detection fails only if the broker uses flush.policy=durable and has not restarted
// since the copy was made.

// DiskRollback is a copy of a node's files.
type DiskRollback struct {
	run *harness.Run
	// node is nil until the copy is made.
	node  *harness.Node
	files map[string][]byte
	// process identifies the broker process that was running when the copy was made.
	process int
}

// Copy schedules the copy during the fault phase.
func (d *DiskRollback) Copy(r *harness.Run) {
	d.run = r
	draw := chance.New(r.Shape.Seed, "old disk")
	n := r.Cluster.All[draw.Below(uint64(len(r.Cluster.All)))]
	r.World.RunAt(r.World.Now().Plus(draw.Between(0, r.Shape.FaultDuration)), func() {
		// Do not copy the disk of a sole voter: after the restore it would form its own cluster.
		if q := n.Quorum(); q != nil && n.Serves() && (!q.Votes() || len(q.Voters()) > 2) {
			d.node, d.files, d.process = n, n.CopyFiles(), n.Incarnations()
		}
	})
}

// Restore restarts the node from the copy.
func (d *DiskRollback) Restore(checker *invariants.Checker) {
	r, n := d.run, d.node
	if n == nil {
		return
	}
	r.AwaitQuorum()
	hasRestarted := n.Incarnations() > d.process && n.Serves()
	detectable := hasRestarted || r.Shape.Durability.BackgroundFlush
	recoverable := !isLastInSync(n) || (detectable && r.Unreplicated() == harness.Blocker{})
	isBehind := func(other *harness.Node) bool { return hasMoreMetadataThan(n, other) }
	if r.World.Failure() != nil || !n.QuorumCanSpare() || hasOnlyCopy(n) || !recoverable ||
		r.Cluster.Any(isBehind) {
		return
	}
	n.Kill()
	n.Inject(fault.DiskBitRot, "an old copy replaces the disk", func() { n.RestoreFiles(d.files) })
	checker.DiskRestored(n.Node)
	r.AwaitReplicas()
}

// isLastInSync reports whether the node is the only ISR member of any partition. That is possible
// even after AwaitReplicas, which may have seen outdated metadata.
func isLastInSync(n *harness.Node) bool {
	return isAloneAmong(n, func(p *image.Partition) []kafka.BrokerID { return p.ISR })
}

// hasMoreMetadataThan reports whether n may have metadata that is not on the disk of other.
func hasMoreMetadataThan(n *harness.Node, other *harness.Node) bool {
	q := other.Quorum()
	return other != n && (q == nil || q.Log.FlushedEndOffset() < n.Quorum().Log.LogEndOffset())
}
