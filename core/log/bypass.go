package log

import (
	"encoding/binary"
	"fmt"

	"odradek/core/assert"
	"odradek/core/batch"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/task"
)

// A batch in the journal reaches the device twice. For a large one that costs more than a sync of
// its segment, so the journal gets only its header, and the commit also syncs the segment:
//
//	segment   | a | B B B B B B B B | c |      both are flushed concurrently;
//	journal   | a | header of B | c |          see recover_commit.go
//
// Recovery cannot write such a batch again, so nothing that it replays may touch it:
//
//   - It makes anew the segments behind the durable point. So only the segment that has the durable
//     point of the newest State is bypassed into. A roll brings a checkpoint.
//   - It replays a cut, and the batches that were cut off. So nothing is bypassed between a cut and
//     the next checkpoint, and a cut begins with a sync of the files if something was before it.

// bypassedBytesMin is from which size on a batch bypasses the journal. docs/measurements.md has the
// cross-over.
const bypassedBytesMin = 256 << 10

// bypass says whether a log's large batches may bypass the journal.
type bypass struct {
	// base is that of the segment for which they may, or NoOffset.
	base kafka.Offset
	// last is the entry of the last batch that has, cut that of the last cut.
	last, cut journal.Sequence
}

// journalBatch appends the entry of a batch that was written to the active segment.
func (l *Log) journalBatch(s *segment, position kafka.Position, b batch.Batch) {
	// Recovery needs the record of a control batch, too.
	if len(b) >= l.home.limits.bypassedBytes && s.waiting == 0 && !b.IsControl() {
		if s.base == l.bypass.base {
			l.bypass.last = l.writer.AppendHeader(s.bypassed(position, b), l.logEndOffset)
			return
		}
		if l.syncedSequence < l.bypass.cut || l.chain.status != dirDurable {
			l.writer.RequestCheckpoint()
		}
	}
	l.writer.Append(journal.Data, s.base, position, b, l.logEndOffset)
}

// bypassed describes a batch of the segment for the journal.
func (s *segment) bypassed(position kafka.Position, b batch.Batch) journal.Bypassed {
	header := b[:batch.HeaderSize:batch.HeaderSize]
	if s.blankTail {
		header = binary.LittleEndian.AppendUint32(header, blankSectors(b, position))
	}
	return journal.Bypassed{
		Segment: s, Base: s.base, Position: position,
		Header: header, Bytes: len(b), Unsynced: s.blankTail,
	}
}

// allowBypass is called when the journal has a State with the log's durable point.
func (l *Log) allowBypass() {
	if l.syncedSequence >= l.bypass.cut && l.chain.status == dirDurable {
		l.bypass.base = l.durable.base
	}
}

// Sync implements journal.Syncer.
func (s *segment) Sync(t *task.Task) error {
	assert.That(!s.retired, "a segment is retired only after its entries are committed")
	s.acquire()
	defer s.release()
	s.blankTail = true // later batches go into later frames, which are written after this sync
	return s.syncBatches(t)
}

// headerOf checks the data of a Header or UnsyncedHeader entry, and returns its batch's length.
func headerOf(e *journal.Entry) (header batch.Batch, size int64, err error) {
	want := batch.HeaderSize
	if e.Kind == journal.UnsyncedHeader {
		want = unsyncedHeaderSize
	}
	if len(e.Data) == want {
		header = e.Data[:batch.HeaderSize]
		if size = header.SizeInHeader(); size >= batch.HeaderSize && !header.IsControl() {
			return header, size, nil
		}
	}
	return nil, 0, fmt.Errorf("%w: log %v: entry %d is not a record batch header",
		journal.ErrCorrupt, e.Log, e.Sequence)
}

// applyHeader takes in a batch that is in its segment already. Like all that is durable there,
// it is not read.
func (r *recovery) applyHeader(l *RecoveredLog, header batch.Batch, at place) error {
	c, err := r.open(l)
	if err != nil {
		return err
	}
	s := c.active()
	if err := s.mustEndAt(l.Dir, at); err != nil {
		return err
	}
	if end := at.position + header.SizeInHeader(); s.file.Size() < end {
		return fmt.Errorf("%w: %s has %d bytes, but %d were durably written",
			ErrCorrupt, s.name, s.file.Size(), end)
	}
	l.touched = true
	s.note(header, DefaultConfig().IndexIntervalBytes)
	return nil
}
