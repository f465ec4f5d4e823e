package log

import (
	"fmt"

	"odradek/core/batch"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/log/internal/logstate"
	"odradek/core/log/internal/segment"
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
func (l *Log) journalBatch(s *segment.Segment, position kafka.Position, b batch.Batch) {
	// Recovery needs the record of a control batch, too.
	if len(b) >= l.home.limits.bypassedBytes && s.BufferedBytes == 0 && !b.IsControl() {
		if s.Base == l.bypass.base {
			l.bypass.last = l.writer.AppendHeader(s.Bypassed(position, b), l.logEndOffset)
			return
		}
		if l.syncedSequence < l.bypass.cut || l.chain.Status != segment.DirDurable {
			l.writer.RequestCheckpoint()
		}
	}
	l.writer.Append(journal.Data, s.Base, position, b, l.logEndOffset)
}

// allowBypass is called when the journal has a State with the log's durable point.
func (l *Log) allowBypass() {
	if l.syncedSequence >= l.bypass.cut && l.chain.Status == segment.DirDurable {
		l.bypass.base = l.durable.Base
	}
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
func (r *recovery) applyHeader(l *RecoveredLog, header batch.Batch, at logstate.Location) error {
	c, err := r.open(l)
	if err != nil {
		return err
	}
	s := c.Active()
	if err := mustEndAt(s, l.Dir, at); err != nil {
		return err
	}
	if end := at.Position + header.SizeInHeader(); s.File.Size() < end {
		return fmt.Errorf("%w: %s has %d bytes, but %d were durably written",
			ErrCorrupt, s.Name, s.File.Size(), end)
	}
	l.touched = true
	s.Track(header, DefaultConfig().IndexIntervalBytes)
	return nil
}
