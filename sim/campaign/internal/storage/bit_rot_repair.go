package storage

import (
	"bytes"
	"slices"
	"strings"
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/chance"
	"odradek/sim/fault"
)

// AfterHeal expects the flips of the fault phase to be repaired.
func (s *BitRot) AfterHeal() {
	if s.run.Shape.ClusterRot() == shape.RotScrubbed {
		s.awaitRepairs()
	}
}

// CorruptReplicas flips bits in a healed cluster, and expects every replica to recover its original
// bytes. If the background scrub is enabled, it corrupts a different batch in each replica
// of a partition. Otherwise it corrupts the leader's log and makes a follower re-replicate all of
// it.
func (s *BitRot) CorruptReplicas() {
	r := s.run
	draw := chance.New(r.Shape.Seed, "corrupt replicas")
	for range 2 {
		if r.Shape.ClusterRot() != shape.RotScrubbed {
			checkpointNewLogs(r)
		}
		id, before := drawReplicated(r, &draw)
		if r.World.Failure() != nil || len(before) == 0 {
			return
		}
		if r.Shape.ClusterRot() == shape.RotScrubbed {
			s.corruptAll(id, before, &draw)
			s.corruptMetadata(&draw)
		} else {
			r.WithFaults(func() { s.corruptLeader(id, before, &draw) }, fault.NodeKill)
		}
		s.awaitRepairs()
		expectBatches(r, id, before)
	}
}

// checkpointNewLogs checkpoints every log that has records but no checkpoint yet. Otherwise, when
// corruptLeader deletes a follower's log, the follower may restore it from its own journal and
// never fetch the leader's corrupt batch.
func checkpointNewLogs(r *harness.Run) {
	for id := range r.Replicas(true) {
		for _, n := range r.Cluster.All {
			for i, shard := range n.Shards() {
				one := shard.Replica(id)
				if one != nil && one.Log.SyncedEndOffset() == 0 && one.Log.LogEndOffset() > 0 {
					n.Spawn(i, "checkpoint", func(*task.Task, *env.World) { one.Log.RequestCheckpoint() })
				}
			}
		}
	}
	r.World.RunFor(2 * time.Second)
}

// drawReplicated chooses a partition with at least three ISR members, and returns its leader's
// committed batches.
func drawReplicated(r *harness.Run, draw *chance.Stream) (kafka.TopicPartition, []storedBatch) {
	var ids []kafka.TopicPartition
	for id, leader := range r.Replicas(true) {
		if p := r.NewestImage().Partition(id); p != nil && len(p.ISR) > 2 &&
			p.Leader != kafka.NoBroker && leader.HighWatermark() > leader.Log.LocalStartOffset() {
			ids = append(ids, id)
		}
	}
	if len(ids) == 0 {
		return kafka.TopicPartition{}, nil
	}
	id := ids[draw.Below(uint64(len(ids)))]
	committed, _ := r.Commits.Committed(id)
	leader := r.Cluster.Node(r.NewestImage().Partition(id).Leader)
	return id, slices.DeleteFunc(storedBatches(leader, id),
		func(b storedBatch) bool { return b.NextOffset() > committed })
}

// flipTriesMax bounds the attempts to flip a bit. An attempt fails during a sync, or if the flip
// would be undetectable; see movesWithinGap.
const flipTriesMax = 8

// flipOneOf tries to flip a bit in one of the batches, and reports whether it succeeded.
func (s *BitRot) flipOneOf(n *harness.Node, id kafka.TopicPartition, all []storedBatch,
	draw *chance.Stream) bool {
	for range min(len(all), flipTriesMax) {
		if s.inject(drawFlip(n, id, all[draw.Below(uint64(len(all)))], true, draw)) {
			return true
		}
	}
	return false
}

// corruptAll corrupts a different batch in each replica. For a compacted partition it leaves one
// replica intact: replicas may have been compacted differently, and can then be repaired only from
// a replica that has no corruption at all.
func (s *BitRot) corruptAll(id kafka.TopicPartition, before []storedBatch, draw *chance.Stream) {
	r := s.run
	members, end := r.NewestImage().Partition(id).ISR, before[len(before)-1].NextOffset()
	if mayBeCompacted(r, id) {
		members = members[:len(members)-1]
	}
	for _, member := range members {
		n := r.Cluster.Node(member)
		s.flipOneOf(n, id, slices.DeleteFunc(storedBatches(n, id), func(b storedBatch) bool {
			return b.NextOffset() > end ||
				slices.ContainsFunc(s.flips, func(f flip) bool { return f.base == b.BaseOffset() })
		}), draw)
	}
}

func mayBeCompacted(r *harness.Run, id kafka.TopicPartition) bool {
	return !slices.ContainsFunc(r.Ledger.Topics,
		func(t *harness.Topic) bool { return t.ID == id.Topic && !t.Compacted })
}

// corruptMetadata flips a bit in a metadata record that a node has applied.
func (s *BitRot) corruptMetadata(draw *chance.Stream) {
	id := kafka.TopicPartition{Topic: kafka.MetadataTopicID()}
	n := s.run.Cluster.All[draw.Below(uint64(len(s.run.Cluster.All)))]
	if shards := n.Shards(); len(shards) > 0 {
		s.flipOneOf(n, id, slices.DeleteFunc(storedBatches(n, id), func(b storedBatch) bool {
			return b.LastOffset() > shards[0].Metadata().Provenance().LastOffset
		}), draw)
	}
}

// corruptLeader flips a bit in the leader's log and deletes a follower's log.
func (s *BitRot) corruptLeader(id kafka.TopicPartition, before []storedBatch, draw *chance.Stream) {
	r := s.run
	p := r.NewestImage().Partition(id)
	leader := r.Cluster.Node(p.Leader)
	follower := r.Cluster.Node(p.ISR[(slices.Index(p.ISR, p.Leader)+1)%len(p.ISR)])
	if !s.flipOneOf(leader, id, before, draw) {
		return
	}
	follower.Kill()
	dir := logOf(leader, id).Dir()
	follower.DiskOf(dir).RemoveAll(dir)
	r.AwaitReplicas()
	// If the leader changed for an unrelated reason, or the batch is in the bucket, no replica fetches
	// the corrupt batch, so it is never detected. Undo the flip.
	f, now, copied := s.flips[0], r.NewestImage().Partition(id), logOf(follower, id)
	skipped := copied != nil && copied.HasOffloaded() && copied.LocalStartOffset() >= f.next
	if l := logOf(leader, id); l != nil && now != nil &&
		(now.LeaderEpoch > p.LeaderEpoch || skipped) && f.remains() && len(l.Corruptions()) == 0 {
		r.Await("the unread bit flips back", harness.StepTimeout, func() bool {
			return !f.remains() || flipBack(r, f.node.DiskOf(dir), f.file, f.at, f.mask)
		})
	}
}

// awaitRepairs expects every flipped batch to be repaired or deleted, and the cluster to converge.
func (s *BitRot) awaitRepairs() {
	r := s.run
	for until := r.World.Now().Plus(harness.ConvergenceTimeout); r.World.Failure() == nil; {
		s.flips = slices.DeleteFunc(s.flips, func(f flip) bool { return !f.remains() })
		if len(s.flips) == 0 {
			break
		}
		if f := s.flips[0]; r.World.Now() >= until {
			r.Violation("IL-CorruptionRepaired", "A corrupt batch is repaired from another replica.",
				f.node.Name(), "%s still has a corrupt batch at offset %d", f.file, f.base)
			return
		}
		r.World.RunFor(100 * time.Millisecond)
	}
	r.AwaitConvergence("no replica is being repaired", func() harness.Blocker {
		for _, leading := range []bool{true, false} {
			for _, one := range r.Replicas(leading) {
				if all := one.Log.Corruptions(); len(all) > 0 {
					return harness.Blocker{Rule: "IL-CorruptionRepaired", Reason: all[0].Error()}
				}
			}
		}
		return harness.Blocker{}
	})
	r.World.RunFor(harness.SettleTime) // a leadership transfer may be in flight
	r.AwaitReplicas()
}

// expectBatches expects each replica to have the batches that the leader had before the flips. It
// skips compacted logs, whose records the final scan checks.
func expectBatches(r *harness.Run, id kafka.TopicPartition, before []storedBatch) {
	for _, n := range r.Cluster.Brokers {
		l := logOf(n, id)
		if l == nil || mayBeCompacted(r, id) || r.World.Failure() != nil {
			continue
		}
		var stored []byte
		for _, name := range n.DiskOf(l.Dir()).Names(l.Dir()) {
			if strings.HasSuffix(name, ".log") {
				content, _ := n.DiskOf(l.Dir()).Contents(l.Dir() + "/" + name)
				stored = append(stored, content...)
			}
		}
		stored = append(stored, l.Unwritten()...)
		for _, want := range before {
			if _, rest, found := bytes.Cut(stored, want.Batch); found {
				stored = rest
			} else if want.BaseOffset() >= l.LocalStartOffset() {
				r.Violation("I-RepairKeepsRecords", "A repair loses and changes no batch.", n.Name(),
					"%s lacks the batch at offset %d", l.Dir(), want.BaseOffset())
				return
			}
		}
	}
}
