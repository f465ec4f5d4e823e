package storage

import (
	"bytes"
	"path"
	"slices"
	"strings"
	"time"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/replica"
	"odradek/sim/campaign/internal/checks"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/fault"
)

// AfterHeal exposes all remaining damage and expects the victim to repair it.
func (w *LostWrites) AfterHeal() {
	r, n := w.run, w.victim
	w.awaitReplicas()
	if w.draw.OneIn(2) {
		r.WithFaults(n.PowerLoss, fault.NodePowerLoss)
	}
	w.awaitReplicas()
	r.Maintain(n.Disk().EvictAll)
	w.noteVisible()
	r.World.RunFor(scrubTime)
	w.rewriteJournalBase()
	var left harness.Blocker
	for until := r.World.Now().Plus(harness.ConvergenceTimeout); r.World.Failure() == nil; {
		if w.awaitReplicas(); r.World.Failure() != nil {
			return
		}
		if left = w.difference(); left == (harness.Blocker{}) {
			break
		} else if r.World.Now() >= until {
			n.Violation(left.Rule, "After lost and misdirected writes, all replicas end up with the "+
				"same batches.", "%s", left.Reason)
			return
		}
		r.World.RunFor(scrubTime / 4)
	}
	r.World.RunFor(harness.SettleTime) // a leadership transfer may be in flight
	w.awaitReplicas()
	w.repaired = true
	if w.isStandalone() {
		return
	}
	checks.CompareReplicas(w.run, w.checker)
	if r.AwaitQuorum(); r.World.Failure() == nil {
		w.checker.CheckEpochs()
	}
}

// awaitReplicas waits until the victim serves and, in a cluster, all replicas are in sync.
func (w *LostWrites) awaitReplicas() {
	if !w.isStandalone() {
		w.run.AwaitReplicas()
		return
	}
	w.victim.AwaitServing(0)
}

// scrubTime is enough for a complete pass of the scrub, which starts once a second.
const scrubTime = 1500 * time.Millisecond

// difference describes a replica of the victim that is corrupt or differs from another replica.
//
// Rule IL-ReplicasIdentical: Within 30 s of a scrub, a node whose disk lost writes has no corrupt
// or foreign batch. It has the committed batches of the other replicas byte for byte, or their
// records if the log is compacted.
func (w *LostWrites) difference() harness.Blocker {
	const rule = "IL-ReplicasIdentical"
	for _, shard := range w.victim.Shards() {
		for id, own := range shard.Replicas() {
			if all := own.Log.Corruptions(); len(all) > 0 {
				return harness.Blockerf(rule, "%v", all[0])
			}
			if !isIntact(segments(w.victim, own)[w.deletedBytes(own):], own.Log.LogStartOffset()) {
				return harness.Blockerf(rule, "%s has a corrupt batch, and the offsets %d to %d",
					own.Log.Dir(), own.Log.LogStartOffset(), own.Log.LogEndOffset())
			}
			if at := w.firstTwinBatch(own); at != kafka.NoOffset {
				return harness.Blockerf(rule, "%s has another log's batch at offset %d", own.Log.Dir(), at)
			}
			for _, n := range w.run.Cluster.Brokers {
				other := n.Replica(own.Topic, id.Partition)
				if n == w.victim || other == nil || other.Partition != id || w.isCompacted(own) {
					continue
				}
				if at := firstDifference(w.victim, own, n, other); at != kafka.NoOffset {
					return harness.Blockerf(rule, "%s differs from the replica of %s at offset %d",
						own.Log.Dir(), n.Name(), at)
				}
			}
		}
	}
	return harness.Blocker{}
}

// isCompacted reports whether a partition's replicas may have been compacted differently.
// invariants.Checker.CompareReplicas compares the records of those.
func (w *LostWrites) isCompacted(r *replica.Replica) bool {
	policy, _ := w.run.NewestImage().Config(image.TopicResource(r.Topic)).Get(config.CleanupPolicy)
	return strings.Contains(policy, config.CleanupCompact)
}

// deletedBytes returns the size of the batches that were written below the log start offset.
func (w *LostWrites) deletedBytes(own *replica.Replica) (size int) {
	d := w.victim.Disk()
	for _, name := range segmentNames(w.victim, own) {
		for all := d.Intended(name); len(all) > 0; {
			b, rest, err := batch.Next(all)
			if err != nil || b.NextOffset() > own.Log.LogStartOffset() {
				return size
			}
			size += len(b)
			all = rest
		}
	}
	return size
}

// isIntact reports whether all batches have a valid CRC. Deleted records are not repaired, so it
// ignores a defect that may precede the log start offset.
func isIntact(batches []byte, start kafka.Offset) bool {
	for next := kafka.Offset(0); len(batches) > 0; {
		b, rest, err := batch.Next(batches)
		if err != nil || b.Check() != nil {
			return next < start
		}
		batches, next = rest, b.NextOffset()
	}
	return true
}

// firstDifference returns the offset of the first committed batch of b that a lacks, or NoOffset.
func firstDifference(m *harness.Node, a *replica.Replica, n *harness.Node,
	b *replica.Replica) kafka.Offset {
	from := max(a.Log.LogStartOffset(), b.Log.LogStartOffset())
	end := min(a.HighWatermark(), b.HighWatermark())
	got := segments(m, a)
	for want := segments(n, b); len(want) > 0; {
		one, rest, err := batch.Next(want)
		if err != nil {
			break
		}
		if want = rest; one.BaseOffset() < from || one.NextOffset() > end {
			continue
		}
		var found bool
		if _, got, found = bytes.Cut(got, one); !found {
			return one.BaseOffset()
		}
	}
	return kafka.NoOffset
}

// segments returns the concatenated segment files of a replica.
func segments(n *harness.Node, r *replica.Replica) (all []byte) {
	for _, name := range segmentNames(n, r) {
		contents, _ := n.Disk().Contents(name)
		all = slices.Concat(all, contents)
	}
	return all
}

func segmentNames(n *harness.Node, r *replica.Replica) (names []string) {
	for _, name := range n.Disk().Names(r.Log.Dir()) {
		if path.Ext(name) == ".log" {
			names = append(names, r.Log.Dir()+"/"+name)
		}
	}
	return names
}
