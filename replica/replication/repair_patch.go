package replication

import (
	"errors"
	"fmt"
	"slices"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
	"odradek/replica/salvage"
)

const (
	// patchBytesMax is the largest range that is overwritten in place; it is held in memory.
	patchBytesMax = 32 << 20
	// patchFetchBytesMin is the smallest fetch from a peer.
	patchFetchBytesMin = 32 << 10
)

// A batchSource returns intact batches from another copy of a log, starting at an offset. The
// batches are valid until the next call. Below the returned high watermark, the batches are
// committed and the source omits none.
type batchSource func(t *task.Task, offset kafka.Offset, bytesMax int64) (
	batches []batch.Batch, highWatermark kafka.Offset, _ error)

// patch overwrites a corrupt range with the first copy that fits, from a peer or a local stray.
func (r *repair) patch(t *task.Task, c *log.Corruption) error {
	h, m := r.hosted, r.hosted.manager
	p, err := m.Image.Partition(h.Partition), errNoPeer
	if p == nil {
		return err
	} else if c.Length > patchBytesMax {
		return fmt.Errorf("%d bytes are too many to overwrite in place", c.Length)
	}
	for _, id := range p.Replicas {
		if id == m.Node.NodeID || r.ended() {
			continue
		}
		from, ok := m.source(h.Partition, id)
		if !ok {
			continue
		}
		err = r.patchFrom(t, c, from.fetch, "broker", id)
		if from.Close(); err == nil {
			return nil
		}
		err = fmt.Errorf("copy from broker %d: %w", id, err)
	}
	for _, stray := range m.store.StraysOf(t, h.Partition) {
		if r.ended() {
			break
		}
		failed := r.patchFrom(t, c, readerOf(stray), "directory", stray.Dir)
		if failed == nil {
			return nil
		}
		err = fmt.Errorf("%w; copy from %s: %s", err, stray.Dir, failed.Error())
	}
	return err
}

// readCorrupt returns the bytes of a corrupt range, or nil if they cannot be read.
func (p *partition) readCorrupt(t *task.Task, c *log.Corruption) batch.Batch {
	file, err := p.Dir.Disk.Open(c.File)
	if err != nil {
		return nil
	}
	stored := make(batch.Batch, c.Length)
	_, err = file.ReadAt(t, stored, kafka.Position(c.Position))
	if errors.Join(err, file.Close()) != nil || len(stored) < batch.HeaderSize {
		return nil
	}
	return stored
}

// patchFrom overwrites a corrupt range with the batches of one source, which attrs identify in the
// log message.
func (r *repair) patchFrom(t *task.Task, c *log.Corruption, source batchSource,
	attrs ...any) error {
	h, m := r.hosted, r.hosted.manager
	copies, err := h.copiesOf(t, c, c.Offset, source)
	if start := h.Log.LocalStartOffset(); err != nil && c.Offset < start {
		copies, err = h.copiesOf(t, c, start, source) // only a stray still returns deleted records
	}
	if err == nil || h.Log.Confirms(t, c, copies) {
		err = h.Log.Repair(t, c, copies)
	}
	if err != nil && !errors.Is(err, log.ErrInterrupted) && h.Log.Failed() == nil {
		if copies = h.identify(t, c, copies, source); copies != nil {
			err = h.Log.Repair(t, c, copies)
			m.World.Trace.Sometimes("a batch is repaired from an incomplete copy", err == nil)
		}
	}
	if errors.Is(err, log.ErrInterrupted) {
		return nil
	} else if err == nil {
		m.repairs.Patched++
		m.World.Log.Info("repaired a corrupt batch from a peer", append(h.LogAttrs("file", c.File,
			"offset", c.Offset, "bytes", c.Length), attrs...)...)
	} else if failed := h.Dir.Journal.Failed(); failed != nil {
		h.Dir.Fail(failed)
	}
	return err
}

var errUnconfirmed = errors.New("its batches are not known to be the committed ones")

// copiesOf returns a source's batches from an offset to the end of a corrupt range. It may return
// batches along with an error, in which case they are incomplete or may come from a diverging log.
func (p *partition) copiesOf(t *task.Task, c *log.Corruption, offset kafka.Offset,
	source batchSource) (copies []batch.Batch, unconfirmed error) {
	size := 0
	for offset < c.End {
		batches, highWatermark, err := source(t, offset, max(c.Length, patchFetchBytesMin))
		if err != nil {
			return copies, err
		} else if len(batches) == 0 {
			return copies, fmt.Errorf("it has no batch at offset %d", offset)
		}
		for _, b := range batches {
			// A batch above the source's high watermark is trusted only if its leader epoch matches the
			// local log's at that offset. Two batches with the same offset and leader epoch hold the same
			// records (KIP-101).
			matters := offset < c.End && b.NextOffset() > p.Log.LocalStartOffset()
			if matters && b.NextOffset() > highWatermark && (b.BaseOffset() > offset ||
				b.LeaderEpoch() < 0 || b.LeaderEpoch() != p.Log.EpochAt(b.LastOffset())) {
				unconfirmed = errUnconfirmed
			}
			if offset = b.NextOffset(); b.BaseOffset() < c.End {
				copies, size = append(copies, slices.Clone(b)), size+len(b)
			}
		}
		if size > patchBytesMax {
			return copies, log.ErrDifferentCopy
		}
	}
	return copies, unconfirmed
}

// identify returns those of the source's batches that match the corrupt range's remaining bytes on
// disk, or nil unless salvage.Identify is certain of them or the digests confirm them.
func (p *partition) identify(t *task.Task, c *log.Corruption, copies []batch.Batch,
	source batchSource) (found []batch.Batch) {
	stored := p.readCorrupt(t, c)
	if stored == nil {
		return nil
	}
	// Compaction may have left a gap between c.Offset and the corrupt batch. If the source still has
	// records in that gap, or cannot read it, copies may end before the corrupt batch. In that case,
	// fetch again from the base offset that is stored in the corrupt batch.
	if base := stored.BaseOffset(); base > c.Offset && base < c.End &&
		(len(copies) == 0 || copies[len(copies)-1].NextOffset() <= base) {
		base = max(base, p.Log.LocalStartOffset())
		more, _ := p.copiesOf(t, c, base, source) // Identify tolerates incomplete copies
		copies = append(copies, more...)
	}
	if len(copies) == 0 {
		return nil
	}
	var isCertain bool
	p.manager.World.OnWorker(t, func() { found, isCertain = salvage.Identify(stored, copies) })
	if isCertain || p.Log.Confirms(t, c, found) {
		return found
	}
	return nil
}

// readerOf returns a source that reads segment files.
func readerOf(files salvage.Files) batchSource {
	return func(t *task.Task, offset kafka.Offset, bytesMax int64) ([]batch.Batch, kafka.Offset,
		error) {
		found, err := files.Read(t, offset, min(bytesMax, repairStepBytes))
		if err != nil {
			return nil, 0, err
		}
		defer found.File.Close()
		records, err := found.ReadAll(t)
		return intactBatches(records, offset), kafka.NoOffset, err
	}
}
