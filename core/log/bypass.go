package log

import (
	"fmt"

	"odradek/core/batch"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/log/internal/logstate"
	"odradek/core/log/internal/segment"
)

// A journaled batch is written to the device twice. For a large batch that costs more than a sync
// of its segment, so the journal gets only its header, and the commit also syncs the segment:
//
//	segment   | a | B B B B B B B B | c |      both are flushed concurrently;
//	journal   | a | header of B | c |          see recover_commit.go
//
// Recovery cannot rewrite such a batch, so replay must never overwrite it:
//   - Replay recreates the segments after the durable point. An append may therefore bypass the
//     journal only if its segment contains the durable point of the newest State. A roll requests a
//     checkpoint, which moves that point to the new segment.
//   - Replay repeats a truncation, and the appends that it removed. No batch therefore bypasses the
//     journal between a truncation and the next checkpoint. If a batch bypassed the journal before
//     a truncation, the truncation first syncs the files.

// bypassedBytesMin is the smallest batch that bypasses the journal. It is the break-even point:
// with 1 to 64 partitions, bypassing gave 0.6 to 0.8 times the throughput for batches of 32 KiB,
// 0.9 to 1.4 times for 256 KiB, and 1.3 to 1.5 times for 1,000 KiB.
const bypassedBytesMin = 256 << 10

// bypass tracks whether a log's large batches may bypass the journal.
type bypass struct {
	// base is the base offset of the only segment whose batches may bypass the journal, or NoOffset.
	base kafka.Offset
	// last is the journal sequence of the last bypassed batch, and truncation that of the last
	// truncation.
	last, truncation journal.Sequence
}

// journalBatch appends the entry of a batch that was written to the active segment.
func (l *Log) journalBatch(s *segment.Segment, position kafka.Position, b batch.Batch) {
	// Control batches are always journaled whole: recovery needs the marker, not just the header.
	if len(b) >= l.home.limits.bypassedBytes && s.BufferedBytes == 0 && !b.IsControl() {
		if s.Base == l.bypass.base {
			l.bypass.last = l.writer.AppendHeader(s.Bypassed(position, b), l.logEndOffset)
			return
		}
		if l.syncedSequence < l.bypass.truncation || l.chain.Status != segment.DirDurable {
			l.writer.RequestCheckpoint()
		}
	}
	l.writer.Append(journal.Data, s.Base, position, b, l.logEndOffset)
}

// allowBypass lets large batches bypass the journal in the segment with the durable point, if that
// is safe. Call it when the journal has a State with the current durable point.
func (l *Log) allowBypass() {
	if l.syncedSequence >= l.bypass.truncation && l.chain.Status == segment.DirDurable {
		l.bypass.base = l.durable.Base
	}
}

// headerOf validates a Header or UnsyncedHeader entry, and returns its batch's header and size.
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

// applyHeader replays a bypassed batch. The batch is already durable in its segment, so it is not
// read.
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
