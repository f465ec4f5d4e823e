package campaign

import (
	"slices"

	"odradek/controller/raft"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/sim/chance"
	"odradek/sim/trace"
)

// Somebody copies a node's disk while it runs, and puts the copy back later: a backup is restored,
// or a virtual machine goes back to a snapshot. The node has the same identity, and
// records, votes and metadata of the past, among them what was cut off or deleted since. It has to
// get the present from the others, so that is done when they have all of it.
// The broker epoch reveals the copy, unless it is from a durable broker's last process.

// oldDiskOneIn is how many runs of several nodes there are for each in which a disk is copied.
const oldDiskOneIn = 4

// oldDisk is a copy of a node's files.
type oldDisk struct {
	of    *node
	files map[string][]byte
	// process is the incarnation that was running.
	process  int
	restored bool
}

// copyDisk has a disk copied at some moment while faults are on.
func (r *Run) copyDisk() {
	draw := chance.New(r.shape.seed, "old disk")
	if r.shape.nodes < 2 || !draw.OneIn(oldDiskOneIn) {
		return
	}
	n := r.cluster.all[draw.Below(uint64(len(r.cluster.all)))]
	r.world.RunAt(r.world.Now().Plus(draw.Between(0, r.shape.lasts)), func() {
		// With a disk on which it is the only voter it would be a cluster of its own.
		if q := n.Quorum(); q != nil && n.Serves() && (!q.Votes() || len(q.Voters()) > 2) {
			r.oldDisk = &oldDisk{of: n, files: n.copyFiles(), process: n.Incarnations()}
		}
	})
}

// putOldDiskBack ends the node whose disk was copied, and has it start with the copy.
func (r *Run) putOldDiskBack() {
	if r.oldDisk == nil {
		return
	}
	r.awaitAgreement()
	n := r.oldDisk.of
	detectable := n.Incarnations() > r.oldDisk.process && n.Serves() || r.shape.durability.background
	recoverable := !n.isLastInSync() || detectable && r.behind() == unrest{}
	if r.world.Failure() != nil || r.cluster.refused() || !n.othersDecide() || n.hasOnlyCopy() ||
		!recoverable || slices.ContainsFunc(r.cluster.all, n.hasMoreMetadataThan) {
		return
	}
	n.Kill()
	n.restoreFiles(r.oldDisk.files)
	r.world.Trace().Alarm(trace.Note{At: r.world.Now(), Who: n.Name(), Kind: "gets back",
		Subject: "an old copy of its disk"})
	r.invariants.told[n.ID], r.invariants.logs[n.ID] = raft.State{}, &logSeen{}
	if r.oldDisk.restored = true; !detectable {
		r.invariants.restored = n
	}
	r.awaitReplicas()
	r.invariants.restored = nil
}

// isLastInSync reports whether a partition counts on the node alone. A cluster may have seemed at
// rest by metadata that its nodes have only now got beyond.
func (n *node) isLastInSync() bool {
	return n.isAloneAmong(func(p *image.Partition) []kafka.BrokerID { return p.ISR })
}

// hasMoreMetadataThan reports whether the node may have metadata that another has not on disk.
func (n *node) hasMoreMetadataThan(other *node) bool {
	q := other.Quorum()
	return other != n && (q == nil || q.Log.FlushedEndOffset() < n.Quorum().Log.LogEndOffset())
}
