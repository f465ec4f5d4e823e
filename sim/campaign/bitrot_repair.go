package campaign

import (
	"bytes"
	"slices"
	"strings"
	"time"

	"odradek/core/kafka"
	"odradek/sim/chance"
)

// corruptReplicas flips bits in a healed cluster, and expects every replica to end with the bytes
// that it had before. With a scrub, all replicas of a partition are corrupt at once, in different
// batches. Without one the leader is corrupt, and a follower has to replicate its whole log.
func (r *Run) corruptReplicas() {
	if r.shape.clusterRot() == noRot || r.cluster.refused() {
		return
	}
	r.awaitRepairs()
	draw := chance.New(r.shape.seed, "corrupt replicas")
	for range 2 {
		id, before := r.drawReplicated(&draw)
		if r.world.Failure() != nil || len(before) == 0 {
			return
		}
		if r.shape.clusterRot() == rotScrubbed {
			r.corruptAll(id, before, &draw)
			r.corruptMetadata(&draw)
		} else {
			r.corruptLeader(id, before, &draw)
		}
		r.awaitRepairs()
		r.expectBatches(id, before)
	}
}

// drawReplicated chooses a partition with three replicas or more, and returns its leader's batches.
func (r *Run) drawReplicated(draw *chance.Stream) (kafka.TopicPartition, []storedBatch) {
	var ids []kafka.TopicPartition
	for id, leader := range r.replicas(true) {
		if p := r.newestImage().Partition(id); p != nil && len(p.ISR) > 2 &&
			p.Leader != kafka.NoBroker && leader.HighWatermark() > leader.Log.LogStartOffset() {
			ids = append(ids, id)
		}
	}
	if len(ids) == 0 {
		return kafka.TopicPartition{}, nil
	}
	id := ids[draw.Below(uint64(len(ids)))]
	committed, _ := r.invariants.leaderKnows(id)
	leader := r.cluster.Node(r.newestImage().Partition(id).Leader)
	return id, slices.DeleteFunc(leader.storedBatches(id),
		func(b storedBatch) bool { return b.NextOffset() > committed })
}

// flipOneOf tries to flip a bit in one of some batches.
func (n *node) flipOneOf(id kafka.TopicPartition, all []storedBatch, draw *chance.Stream) bool {
	for range min(len(all), 8) {
		if n.flipBit(id, all[draw.Below(uint64(len(all)))], true, draw) {
			return true
		}
	}
	return false
}

// corruptAll flips a different batch in each replica. Replicas that were compacted differently can
// only be repaired from one that is wholly intact, so a compacted partition keeps one.
func (r *Run) corruptAll(id kafka.TopicPartition, before []storedBatch, draw *chance.Stream) {
	members, end := r.newestImage().Partition(id).ISR, before[len(before)-1].NextOffset()
	if r.mayBeCompacted(id) {
		members = members[:len(members)-1]
	}
	for _, member := range members {
		n := r.cluster.Node(member)
		n.flipOneOf(id, slices.DeleteFunc(n.storedBatches(id), func(b storedBatch) bool {
			return b.NextOffset() > end ||
				slices.ContainsFunc(r.flips, func(f flip) bool { return f.base == b.BaseOffset() })
		}), draw)
	}
}

func (r *Run) mayBeCompacted(id kafka.TopicPartition) bool {
	return !slices.ContainsFunc(r.ledger.topics,
		func(t *topic) bool { return t.id == id.Topic && !t.compacted })
}

// corruptMetadata flips a bit in a metadata record that a node has applied.
func (r *Run) corruptMetadata(draw *chance.Stream) {
	id := kafka.TopicPartition{Topic: kafka.MetadataTopicID()}
	n := r.cluster.all[draw.Below(uint64(len(r.cluster.all)))]
	if shards := n.Shards(); len(shards) > 0 {
		n.flipOneOf(id, slices.DeleteFunc(n.storedBatches(id), func(b storedBatch) bool {
			return b.LastOffset() > shards[0].Metadata().Provenance().LastOffset
		}), draw)
	}
}

// corruptLeader flips a bit in the leader's log, and deletes a follower's.
func (r *Run) corruptLeader(id kafka.TopicPartition, before []storedBatch, draw *chance.Stream) {
	p := r.newestImage().Partition(id)
	leader := r.cluster.Node(p.Leader)
	follower := r.cluster.Node(p.ISR[(slices.Index(p.ISR, p.Leader)+1)%len(p.ISR)])
	if !leader.flipOneOf(id, before, draw) {
		return
	}
	follower.Kill()
	follower.Disk().RemoveAll(leader.logOf(id).Dir())
	r.awaitReplicas()
	// If the leader has changed for another reason, nothing has read the batch, and nothing will.
	f, now := r.flips[0], r.newestImage().Partition(id)
	if l := leader.logOf(id); l != nil && now != nil && now.LeaderEpoch > p.LeaderEpoch &&
		f.remains() && len(l.Corruptions()) == 0 {
		r.await("the unread bit flips back", endPatience, func() bool {
			return !f.remains() || leader.Disk().Corrupt(f.file, f.at, f.mask)
		})
	}
}

// awaitRepairs expects every flipped batch to be repaired or deleted, and the cluster to converge.
func (r *Run) awaitRepairs() {
	for until := r.world.Now().Plus(convergesWithin); r.world.Failure() == nil; {
		r.flips = slices.DeleteFunc(r.flips, func(f flip) bool { return !f.remains() })
		if len(r.flips) == 0 {
			break
		}
		if f := r.flips[0]; r.world.Now() >= until {
			r.breaks("IL-CorruptionRepaired", "A corrupt batch is repaired from another replica.",
				f.on.Name(), "%s still has a corrupt batch at offset %d", f.file, f.base)
			return
		}
		r.world.RunFor(100 * time.Millisecond)
	}
	r.awaitRest("no replica is being repaired", func() unrest {
		for _, leading := range []bool{true, false} {
			for _, one := range r.replicas(leading) {
				if all := one.Log.Corruptions(); len(all) > 0 {
					return unrest{"IL-CorruptionRepaired", all[0].Error()}
				}
			}
		}
		return unrest{}
	})
	r.world.RunFor(calmLasts) // a hand-over may be in flight
	r.awaitReplicas()
}

// expectBatches expects each replica to have the batches that the leader had before the flips.
// Of a compacted log, the final scan checks the records.
func (r *Run) expectBatches(id kafka.TopicPartition, before []storedBatch) {
	for _, n := range r.cluster.nodes {
		l := n.logOf(id)
		if l == nil || r.mayBeCompacted(id) || r.world.Failure() != nil {
			continue
		}
		var stored []byte
		for _, name := range n.Disk().Names(l.Dir()) {
			if strings.HasSuffix(name, ".log") {
				content, _ := n.Disk().Contents(l.Dir() + "/" + name)
				stored = append(stored, content...)
			}
		}
		for _, want := range before {
			if _, rest, found := bytes.Cut(stored, want.Batch); found {
				stored = rest
			} else if want.BaseOffset() >= l.LogStartOffset() {
				r.breaks("I-RepairKeepsRecords", "A repair loses and changes no batch.", n.Name(),
					"%s lacks the batch at offset %d", l.Dir(), want.BaseOffset())
				return
			}
		}
	}
}
