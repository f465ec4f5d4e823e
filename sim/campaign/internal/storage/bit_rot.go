package storage

import (
	"bytes"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/chance"
	"odradek/sim/disk"
	"odradek/sim/fault"
)

// In a cluster, bits flip only where another replica has an intact copy, so no record may be lost
// and every flip must be repaired. Bits flip during the fault phase and again after healing
// (bit_rot_repair.go). The later flips also hit base offsets, leader epochs and the metadata log.
// bit_rot_last_copy.go makes the intact copy unavailable.

// BitRot flips bits in the replicas of a cluster and checks that they are repaired.
type BitRot struct {
	run *harness.Run
	// flips are the corrupt batches that are not known to be repaired.
	flips []flip
}

// NewBitRot returns the scenario for a run.
func NewBitRot(r *harness.Run) *BitRot { return &BitRot{run: r} }

// Pending implements harness.InjectedCorruption.
func (s *BitRot) Pending() bool { return len(s.flips) > 0 }

// Affects implements harness.InjectedCorruption.
func (s *BitRot) Affects(id kafka.TopicPartition) bool {
	return slices.ContainsFunc(s.flips, func(f flip) bool { return f.id == id })
}

// storedBatch is a batch on a node's disk.
type storedBatch struct {
	batch.Batch
	file     string
	position int
}

// flip is a batch in which a bit has flipped, with its corrupt bytes.
type flip struct {
	storedBatch
	node *harness.Node
	id   kafka.TopicPartition
	// base and next are the batch's base offset and next offset before the flip.
	base, next kafka.Offset
	// at and mask locate the flipped bit in the file.
	at   int64
	mask byte
}

// logOf returns the node's open log of a partition, which may be the metadata partition, or nil.
func logOf(n *harness.Node, id kafka.TopicPartition) *log.Log {
	if q := n.Quorum(); q != nil && id.Topic == kafka.MetadataTopicID() {
		return q.Log
	}
	for _, shard := range n.Shards() {
		if one := shard.Replica(id); one != nil && one.Log.Failed() == nil {
			return one.Log
		}
	}
	return nil
}

// storedBatches parses the segment files of a log, each up to its first corrupt batch.
func storedBatches(n *harness.Node, id kafka.TopicPartition) (all []storedBatch) {
	l := logOf(n, id)
	if l == nil {
		return nil
	}
	for _, name := range n.DiskOf(l.Dir()).Names(l.Dir()) {
		base, err := strconv.ParseInt(strings.TrimSuffix(name, ".log"), 10, 64)
		if err != nil || kafka.Offset(base) >= l.LogEndOffset() {
			continue
		}
		file := l.Dir() + "/" + name
		content, _ := n.DiskOf(l.Dir()).Contents(file)
		for at := 0; ; {
			b, _, err := batch.Next(content[at:])
			if err != nil || b.Check() != nil {
				break
			}
			all = append(all, storedBatch{b, file, at})
			at += len(b)
		}
	}
	return liveBatches(all, l.LocalStartOffset(), l.LogEndOffset())
}

// liveBatches returns the batches in [start, end), omitting any batch whose offsets overlap those
// of the next batch. Such an overlap arises if a bit flip raised a batch's base offset, and the
// broker then deleted the batch's records instead of repairing it.
func liveBatches(all []storedBatch, start, end kafka.Offset) []storedBatch {
	for i, b := range slices.Backward(all) {
		if b.BaseOffset() < start || b.NextOffset() > end {
			all[i].Batch = nil
		} else {
			end = b.BaseOffset()
		}
	}
	return slices.DeleteFunc(all, func(b storedBatch) bool { return b.Batch == nil })
}

// remains reports whether the corrupt batch is still part of the node's log.
func (f *flip) remains() bool {
	if l := logOf(f.node, f.id); l != nil && l.LocalStartOffset() >= f.next {
		return false
	}
	return slices.ContainsFunc(f.node.Disks(), func(d *disk.Disk) bool { // include unmounted disks
		content, _ := d.Contents(f.file)
		return len(content) > f.position && bytes.HasPrefix(content[f.position:], f.Batch)
	})
}

// toggle flips the bit, and reports whether that was possible.
func (f *flip) toggle() bool {
	return f.node.DiskOf(path.Dir(f.file)).Corrupt(f.file, f.at, f.mask)
}

// flipBack undoes a flip, and reports whether that was possible now.
func flipBack(r *harness.Run, d *disk.Disk, file string, at int64, mask byte) (done bool) {
	r.Maintain(func() { done = d.Corrupt(file, at, mask) })
	return done
}

// drawFlip chooses a bit of a batch. Half of the time it aims at the batch header. Unless anywhere
// is set, it avoids the base offset and the leader epoch: the CRC does not cover them, so a
// consumer could not detect the flip.
func drawFlip(n *harness.Node, id kafka.TopicPartition, b storedBatch, anywhere bool,
	draw *chance.Stream) flip {
	const beforeCRC = 17
	at := draw.Below(uint64([...]int{beforeCRC, beforeCRC, batch.HeaderSize, len(b.Batch),
		len(b.Batch), len(b.Batch)}[draw.Below(6)]))
	mask := byte(1) << draw.Below(8)
	if !anywhere && harness.OutsideChecksum(b.file, b.Batch, kafka.Position(at)) {
		at = harness.LeaderEpochEnd
	}
	f := flip{b, n, id, b.BaseOffset(), b.NextOffset(), int64(b.position) + int64(at), mask}
	f.Batch = slices.Clone(b.Batch)
	f.Batch[at] ^= mask
	return f
}

// inject flips the bit, and reports whether that was possible and detectable.
func (s *BitRot) inject(f flip) bool {
	if f.movesWithinGap() || !f.toggle() {
		return false
	}
	s.flips = append(s.flips, f)
	return true
}

// movesWithinGap reports whether the flip changes the batch's base offset so that the batch lands
// in an offset gap left by compaction and overlaps no other batch. Such a flip is undetectable in
// a span whose digest a repair or truncation has dropped.
func (f *flip) movesWithinGap() bool {
	from, end := min(f.base, f.BaseOffset()), max(f.next, f.NextOffset())
	if f.BaseOffset() == f.base || from < 0 || end > logOf(f.node, f.id).LogEndOffset() {
		return false
	}
	return !slices.ContainsFunc(storedBatches(f.node, f.id), func(b storedBatch) bool {
		return b.BaseOffset() != f.base && b.BaseOffset() < end && b.NextOffset() > from
	})
}

// Start flips bits until the faults end, in one replica of a partition at a time.
func (s *BitRot) Start() {
	r := s.run
	if r.Shape.ClusterRot() != shape.RotScrubbed {
		return
	}
	draw := chance.New(r.Shape.Seed, "flips among faults")
	var next func()
	next = func() {
		if !r.Healed {
			r.WithFaults(func() { s.rotOnce(&draw) }, fault.DiskBitRot)
			r.World.RunAt(r.World.Now().Plus(50*time.Millisecond+draw.Tail(100*time.Millisecond)), next)
		}
	}
	next()
}

func (s *BitRot) rotOnce(draw *chance.Stream) {
	r := s.run
	if len(r.Ledger.Topics) == 0 {
		return
	}
	t := r.Ledger.Topics[draw.Below(uint64(len(r.Ledger.Topics)))]
	id := t.Partition(int32(draw.Below(uint64(max(t.Partitions, 1)))))
	p := r.NewestImage().Partition(id)
	if p == nil || len(p.ISR) < 2 ||
		slices.ContainsFunc(s.flips, func(f flip) bool { return f.id == id && f.remains() }) {
		return
	}
	n := r.Cluster.Node(p.ISR[draw.Below(uint64(len(p.ISR)))])
	committed, _ := r.Commits.Committed(id)
	all := slices.DeleteFunc(storedBatches(n, id), func(b storedBatch) bool {
		return b.NextOffset() > min(committed, logOf(n, id).SyncedEndOffset())
	})
	if len(all) == 0 {
		return
	}
	b := all[draw.Below(uint64(len(all)))]
	// With background flushes, all other replicas can lose a committed batch in a power loss. In that
	// case, flip a bit only if another ISR member has synced the batch.
	if !r.Shape.Durability.BackgroundFlush || slices.ContainsFunc(p.ISR, func(m kafka.BrokerID) bool {
		return m != n.ID && hasSynced(r.Cluster.Node(m), id, b)
	}) {
		s.inject(drawFlip(n, id, b, false, draw))
	}
}

// hasSynced reports whether a node has a durable copy of a batch.
func hasSynced(n *harness.Node, id kafka.TopicPartition, b storedBatch) bool {
	return slices.ContainsFunc(storedBatches(n, id), func(own storedBatch) bool {
		return bytes.Equal(own.Batch, b.Batch) && own.NextOffset() <= logOf(n, id).SyncedEndOffset()
	})
}
