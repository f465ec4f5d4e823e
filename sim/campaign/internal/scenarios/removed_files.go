package scenarios

import (
	"bytes"
	"path"
	"slices"
	"time"

	"odradek/core/metadata/image"
	"odradek/core/task"
	"odradek/sim/campaign/internal/clients"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
	"odradek/sim/fault"
)

// removalNoticedWithin bounds the time for which a node may run without its files.
const removalNoticedWithin = 5 * time.Second

// RemoveOpenFiles unmounts the disk of a running node, or removes or empties files of a replicated
// partition. The node has one log directory, so it must exit. No record may be lost.
func RemoveOpenFiles(r *harness.Run) {
	draw := chance.New(r.Shape.Seed, "removed files")
	replicas := r.Cluster.Brokers[:min(3, len(r.Cluster.Brokers))]
	o := clients.AddTopicOwner(r, "remover", "removed-files")
	o.Do("the topic is created", func(t *task.Task) {
		o.Create(t, false, min(2, len(replicas)), replicas...)
	})
	o.Await("the ISR is complete",
		func(p *image.Partition) bool { return len(p.ISR) == len(replicas) })
	o.Commit("a batch is committed", o.NextBatch)
	r.World.RunFor(2 * time.Second) // the batch reaches its segment
	if r.AwaitReplicas(); r.World.Failure() != nil {
		return
	}
	n := replicas[draw.Below(uint64(len(replicas)))]
	isSpare := len(replicas) == 3 && n.QuorumCanSpare()
	first := o.Topic.Name + "-0/00000000000000000000.log"
	original, _ := n.Disk().Contents(first)
	n.KeepDown()
	n.HaltCauses.FilesRemoved = true
	isUnmounted := !isSpare || !removeReplicaFiles(n, o.Topic.Name+"-0", &draw)
	if isUnmounted {
		n.Inject(fault.DiskBitRot, "the disk is unmounted", func() { n.Disk().SetDetached(true) })
	}
	deadline := r.World.Now().Plus(removalNoticedWithin)
	// An append that reopens an emptied segment hides the truncation, which is then plain corruption.
	if isSpare && r.Shape.SegmentsOpen == 0 && draw.OneIn(2) {
		o.DiskImpaired = true
		o.Commit("a batch is committed after the removal", o.NextBatch)
	}
	r.World.RunWhile(deadline, n.Up)
	// The scrub may come first, and have a peer repair an emptied segment.
	contents, _ := n.Disk().Contents(first)
	isRepaired := !isUnmounted && len(original) > 0 && bytes.HasPrefix(contents, original)
	if n.Up() && !isRepaired && r.World.Failure() == nil {
		n.Violation("IL-RemovalNoticed", "A node whose files are removed stops acknowledging.",
			"it still runs after %v", removalNoticedWithin)
	}
	n.Disk().SetDetached(false)
	n.HaltCauses.FilesRemoved = false
	n.StartsAtHeal = n.Incarnations()
	r.World.RunAt(r.World.Now(), n.ComeBack)
	if !n.Up() {
		n.AwaitServing(n.Incarnations())
	}
	r.AwaitReplicas()
	o.Close()
}

// removeReplicaFiles removes a replica's directory, or removes or empties its active segment. It
// returns false in the runs in which it does nothing.
func removeReplicaFiles(n *harness.Node, dir string, draw *chance.Stream) (removed bool) {
	segments := slices.DeleteFunc(n.Disk().Names(dir),
		func(name string) bool { return path.Ext(name) != ".log" })
	if len(segments) != 1 {
		return false // a later segment may be empty, and is then recreated without a failure
	}
	active := path.Join(dir, segments[0])
	switch draw.Below(4) {
	case 0:
		return n.Disk().RemoveAll(dir)
	case 1:
		return n.Disk().RemoveAll(active)
	case 2:
		return n.Disk().Empty(active)
	}
	return false
}
