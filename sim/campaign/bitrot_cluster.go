package campaign

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/config"
	"odradek/sim/chance"
	"odradek/sim/trace"
)

// In a cluster, bits flip only where another replica has an intact copy. So nothing may be lost,
// and every flip has to be repaired. Bits flip among all other faults, and again after healing
// (bitrot_repair.go), where they also hit base offsets, leader epochs and the metadata log.

// rot is the kind of bit rot in a cluster run.
type rot int

const (
	noRot rot = iota
	// rotScrubbed has a fast scrub. rotUnscrubbed has none, so only replication finds the flips.
	rotScrubbed
	rotUnscrubbed
)

func (s *shape) clusterRot() rot {
	if s.nodes < 2 || s.workload == Failover || s.noFlips {
		return noRot
	}
	draw := chance.New(s.seed, "cluster bit rot")
	return [8]rot{rotScrubbed, rotScrubbed, rotUnscrubbed}[draw.Below(8)]
}

// scrubSettings make the scrub fast in some runs. Most runs of a single node disable it.
func (s *shape) scrubSettings() []config.Entry {
	draw := chance.New(s.seed, "scrub")
	switch {
	case s.clusterRot() == rotScrubbed,
		s.nodes == 1 && s.examiners == 0 && (s.bitRot && draw.OneIn(2) || draw.OneIn(32)):
		return []config.Entry{{Name: config.ScrubBytesPerSecond, Value: "1000000000"},
			{Name: config.ScrubIntervalMs, Value: "1000"}}
	case s.nodes == 1 || s.clusterRot() == rotUnscrubbed:
		return []config.Entry{{Name: config.ScrubBytesPerSecond, Value: "0"}}
	}
	return nil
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
	on *node
	id kafka.TopicPartition
	// base and next are the true offsets.
	base, next kafka.Offset
	// at and mask are the bit in the file.
	at   int64
	mask byte
}

// logOf is the node's open log of a partition or of the metadata, or nil.
func (n *node) logOf(id kafka.TopicPartition) *log.Log {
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
func (n *node) storedBatches(id kafka.TopicPartition) (all []storedBatch) {
	l := n.logOf(id)
	if l == nil {
		return nil
	}
	for _, name := range n.Disk().Names(l.Dir()) {
		base, err := strconv.ParseInt(strings.TrimSuffix(name, ".log"), 10, 64)
		if err != nil || kafka.Offset(base) >= l.LogEndOffset() {
			continue
		}
		file := l.Dir() + "/" + name
		content, _ := n.Disk().Contents(file)
		for at := 0; ; {
			b, _, err := batch.Next(content[at:])
			if err != nil || b.Check() != nil {
				break
			}
			if b.BaseOffset() >= l.LogStartOffset() {
				all = append(all, storedBatch{b, file, at})
			}
			at += len(b)
		}
	}
	return all
}

// remains reports whether the corrupt batch is still part of the node's log.
func (f *flip) remains() bool {
	if l := f.on.logOf(f.id); l != nil && l.LogStartOffset() >= f.next {
		return false
	}
	content, _ := f.on.Disk().Contents(f.file)
	return len(content) > f.position && bytes.HasPrefix(content[f.position:], f.Batch)
}

// flipBit flips a bit of a batch, in half of the cases in its header. Unless anywhere is set, it
// spares the base offset and the leader epoch, which a consumer cannot check.
func (n *node) flipBit(id kafka.TopicPartition, b storedBatch, anywhere bool,
	draw *chance.Stream) bool {
	const beforeCRC = 17
	at := draw.Below(uint64([...]int{beforeCRC, beforeCRC, batch.HeaderSize, len(b.Batch),
		len(b.Batch), len(b.Batch)}[draw.Below(6)]))
	mask := byte(1) << draw.Below(8)
	if !anywhere && unguarded(b.file, b.Batch, kafka.Position(at)) {
		at = leaderEpochEnd
	}
	f := flip{b, n, id, b.BaseOffset(), b.NextOffset(), int64(b.position) + int64(at), mask}
	f.Batch = slices.Clone(b.Batch)
	f.Batch[at] ^= mask
	if f.movesWithinGap() || !n.Disk().Corrupt(b.file, f.at, mask) {
		return false
	}
	r := n.run
	r.flips = append(r.flips, f)
	r.world.Trace().Alarm(trace.Note{At: r.world.Now(), Who: n.Name(), Kind: "bit flips",
		Subject: fmt.Sprintf("%s, byte %d of the batch at offset %d", b.file, at, f.base)})
	return true
}

// movesWithinGap reports whether the flip moves a batch within a gap that compaction has left.
// Kafka's format has nothing by which to detect that.
func (f *flip) movesWithinGap() bool {
	from, end := min(f.base, f.BaseOffset()), max(f.next, f.NextOffset())
	if f.BaseOffset() == f.base || from < 0 || end > f.on.logOf(f.id).LogEndOffset() {
		return false
	}
	return !slices.ContainsFunc(f.on.storedBatches(f.id), func(b storedBatch) bool {
		return b.BaseOffset() != f.base && b.BaseOffset() < end && b.NextOffset() > from
	})
}

// mayBeCorrupt reports whether a consumer may be sent a batch that fails its CRC.
func (r *Run) mayBeCorrupt(id kafka.TopicPartition) bool {
	return r.shape.bitRot || slices.ContainsFunc(r.flips, func(f flip) bool { return f.id == id })
}

// rotPeriodically flips bits until the faults end, in one replica of a partition at a time.
func (r *Run) rotPeriodically() {
	if r.shape.clusterRot() != rotScrubbed {
		return
	}
	draw := chance.New(r.shape.seed, "flips among faults")
	var next func()
	next = func() {
		if !r.calm {
			r.rotOnce(&draw)
			r.world.RunAt(r.world.Now().Plus(50*time.Millisecond+draw.Tail(100*time.Millisecond)), next)
		}
	}
	next()
}

func (r *Run) rotOnce(draw *chance.Stream) {
	if len(r.ledger.topics) == 0 {
		return
	}
	t := r.ledger.topics[draw.Below(uint64(len(r.ledger.topics)))]
	id := t.partition(int32(draw.Below(uint64(max(t.partitions, 1)))))
	p := r.newestImage().Partition(id)
	if p == nil || len(p.ISR) < 2 ||
		slices.ContainsFunc(r.flips, func(f flip) bool { return f.id == id && f.remains() }) {
		return
	}
	n := r.cluster.Node(p.ISR[draw.Below(uint64(len(p.ISR)))])
	committed, _ := r.invariants.leaderKnows(id)
	all := slices.DeleteFunc(n.storedBatches(id), func(b storedBatch) bool {
		return b.NextOffset() > min(committed, n.logOf(id).SyncedEndOffset())
	})
	if len(all) > 0 {
		n.flipBit(id, all[draw.Below(uint64(len(all)))], false, draw)
	}
}
