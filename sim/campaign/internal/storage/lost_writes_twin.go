package storage

import (
	"encoding/binary"
	"hash/crc32"
	"path"
	"slices"

	"odradek/broker"
	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/replica"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/fault"
)

// The most plausible misdirected write comes from a twin: a log whose batches have the same sizes,
// offsets and leader epochs, but other contents. Clients with fixed-size records produce twins. The
// clients of a run do not, so the workload derives one from the target.

// One tick in twinOneIn chooses a target in a cluster, whose fault phase is longer.
const twinOneIn = 6

// twin is a replica that is about to receive a write of its twin.
type twin struct {
	*replica.Replica
	// synced was the end of its synced batches when the victim's process was at position.
	synced  kafka.Offset
	process int
	position
}

// stepTwin chooses a target, or overwrites it once its batches cannot be part of the last commit. A
// power loss exposes the damage.
func (w *LostWrites) stepTwin() {
	n, target := w.victim, w.twin
	if len(n.Shards()) == 0 || !w.run.Shape.Allows(fault.DiskMisdirectedWrite, fault.NodePowerLoss) {
		return
	}
	if target == nil || target.process != n.Incarnations() {
		w.twin = w.chooseTwin()
		return
	}
	if w.journalWrites[target.shard] <= target.writes+2 {
		return
	}
	w.twin = nil
	w.noteWrite("")
	w.run.WithFaults(func() { w.writeTwin(target) }, fault.DiskMisdirectedWrite)
	added := len(n.Disk().BadBlocks()) - len(w.positions)
	w.run.Sometimes("campaign: a log receives batches of equal size from another", added > 0)
	if added > 0 {
		w.positions = append(w.positions, slices.Repeat([]position{target.position}, added)...)
		w.run.WithFaults(n.PowerLoss, fault.NodePowerLoss)
	}
}

func (w *LostWrites) chooseTwin() *twin {
	if !w.isStandalone() && !w.draw.OneIn(twinOneIn) {
		return nil
	}
	var all []*twin
	for i, shard := range w.victim.Shards() {
		for _, r := range shard.Replicas() {
			synced := min(r.Log.SyncedEndOffset(), r.HighWatermark())
			if synced > r.Log.LogStartOffset() {
				all = append(all, &twin{r, synced, w.victim.Incarnations(), position{i, w.journalWrites[i]}})
			}
		}
	}
	if len(all) == 0 {
		return nil
	}
	return all[w.draw.Below(uint64(len(all)))]
}

// noteTruncation records the segments that were already damaged when the victim truncated their
// log.
//
// Limit of IL-ReplicasIdentical: A truncation drops the digest of a span that is damaged, and the
// next scrub accepts the batches that it finds there. A second misdirected write in between is
// undetectable, so the workload aims none at such a segment.
func (w *LostWrites) noteTruncation(n *harness.Node, e harness.Event) {
	if n != w.victim || e.Kind != broker.TruncationEvent {
		return
	}
	for _, b := range n.Disk().BadBlocks() {
		if path.Dir(b.Name) == log.DirName(e.Subject, kafka.Partition(e.A)) {
			w.mayLackDigests[b.Name] = true
		}
	}
}

// writeTwin overwrites some blocks of one of the target's segments.
func (w *LostWrites) writeTwin(target *twin) {
	d := w.victim.Disk()
	names := segmentNames(w.victim, target.Replica)
	if len(names) == 0 {
		return
	}
	name := names[w.draw.Below(uint64(len(names)))]
	if w.mayLackDigests[name] {
		return
	}
	contents, _ := d.Contents(name)
	changed := 0
	for {
		b, _, err := batch.Next(contents[changed:])
		if err != nil || b.Check() != nil || b.NextOffset() > target.synced {
			break
		}
		alter(b)
		w.twinCRCs[b.CRC()] = true
		changed += len(b)
	}
	blocks := (changed + env.BlockSize - 1) / env.BlockSize
	if blocks == 0 {
		return
	}
	first := int(w.draw.Below(uint64(blocks)))
	end := first + 1 + int(w.draw.Below(uint64(blocks-first)))
	d.Misdirect(name, first, contents[first*env.BlockSize:min(end*env.BlockSize, len(contents))])
}

// alter changes a byte of a batch, usually in its last value, and updates the CRC.
func alter(b batch.Batch) {
	b[len(b)-2]++
	sum := crc32.Checksum(b[crcEnd:], crc32.MakeTable(crc32.Castagnoli))
	binary.BigEndian.PutUint32(b[crcAt:], sum)
}

// firstTwinBatch returns the offset of a twin's batch in a replica of the victim, or NoOffset.
func (w *LostWrites) firstTwinBatch(own *replica.Replica) kafka.Offset {
	for all := segments(w.victim, own); ; {
		b, rest, err := batch.Next(all)
		if err != nil {
			return kafka.NoOffset
		}
		if w.twinCRCs[b.CRC()] && b.NextOffset() > own.Log.LogStartOffset() {
			return b.BaseOffset()
		}
		all = rest
	}
}
