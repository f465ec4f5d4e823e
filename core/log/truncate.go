package log

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"odradek/core/internal/fileio"
	"odradek/core/kafka"
	"odradek/core/log/internal/digest"
	"odradek/core/log/internal/filename"
	"odradek/core/log/internal/logstate"
	"odradek/core/log/internal/producer"
	"odradek/core/log/internal/segment"
	"odradek/core/task"
)

// Truncate removes all records from offset on, and waits until that is durable. A follower calls it
// if its log diverges from the leader's. Meanwhile the caller must not append, read the truncated
// records or remove the log. Truncate waits for responses that are still sending those records; a
// stalled connection is closed after connections.max.idle.ms.
//
// An offset within a batch removes the whole batch. An offset below the local start offset is
// raised to it; use StartAt to go further back. ErrCorrupt means that a batch that would be kept is
// corrupt. The log is then either unchanged or offline (see Failed).
//
// Source: KIP-101, KIP-279; Kafka's UnifiedLog.truncateTo.
func (l *Log) Truncate(t *task.Task, offset kafka.Offset) error {
	if l.failed == nil && offset < l.logEndOffset {
		s := l.chain.Segments[l.chain.Find(offset)]
		l.awaitFile(t, s)
		// Only record foreign batches. rebuildProducers fails if it needs them.
		_ = l.compareDigests(t, s, digest.Range{End: s.Size})
	}
	l.forbidSwaps(t)
	defer l.allowSwaps()
	l.acquireToTruncate(t, max(offset, l.LocalStartOffset()))
	defer l.maintenance.Release()
	if err := l.Failed(); err != nil {
		return err
	}
	if offset >= l.logEndOffset {
		// There are no records to remove, but there may be an epoch entry to drop: this replica may have
		// begun an epoch as the leader without writing a batch (KAFKA-10706).
		l.epochs.Abandon(offset)
		return nil
	}
	l.truncating = true
	defer l.endTruncation()
	end := l.logEndOffset
	if err := l.truncate(t, max(offset, l.LocalStartOffset())); err != nil {
		err = fmt.Errorf("truncate %s to %d: %w", l.chain.Dir, offset, err)
		if !errors.Is(err, ErrCorrupt) || l.logEndOffset != end {
			l.home.Journal.Fail(err)
		}
		return err
	}
	l.observe(observer.LogSettled)
	active := l.chain.Active()
	if !active.Aborted.IsVerified() {
		active.Aborted.Outdated = true
	}
	l.rebuildSoon(active)
	return nil
}

// endTruncation allows appends again, and finishes the DeleteRecords calls that had to wait.
func (l *Log) endTruncation() {
	before := min(l.deferredStart, l.logEndOffset)
	l.truncating = false
	l.deferredStart = 0
	_ = l.DeleteRecords(before) // fails only if the log has
}

// acquireToTruncate takes the maintenance lock once no response is sending records from offset on.
func (l *Log) acquireToTruncate(t *task.Task, offset kafka.Offset) {
	for {
		l.maintenance.Acquire(t, otherMaintenance)
		if !l.isBeingSent(t, offset) {
			return
		}
		l.maintenance.Release() // checkpoints must continue during the wait
		t.Sleep(sentRetryInterval)
	}
}

// sentRetryInterval is how often a truncation checks whether responses are still sending the
// truncated records. That is rare, and usually ends with the next packets.
const sentRetryInterval = 10 * time.Millisecond

// isBeingSent reports whether a response has pinned the part of a segment that a truncation to
// offset removes. Later segments need no check: they are unlinked whole, and so stay readable.
// isBeingSent ignores errors, because the truncation itself will report them.
func (l *Log) isBeingSent(t *task.Task, offset kafka.Offset) bool {
	if l.Failed() != nil || offset >= l.logEndOffset {
		return false
	}
	to, err := l.locationOf(t, offset)
	if err != nil {
		return false
	}
	return l.chain.Segments[l.chain.Find(to.Base)].IsPinned(kafka.Position(to.Position))
}

func (l *Log) truncate(t *task.Task, offset kafka.Offset) error {
	if l.config.FlushPolicy == Background || l.bypass.last > l.syncedSequence {
		// Sync the files first, to advance the durable point. Recovery cannot rely on the journal here:
		// for a large batch that bypassed it, the journal has only the header. Under the Background flush
		// policy no batches are journaled, so replay cannot restore the producer state either.
		if err := fileio.Retry(t, func() error { return l.syncFiles(t) }); err != nil {
			return err
		}
	}
	if err := l.writeSnapshots(t); err != nil {
		return err
	}
	to, err := l.locationOf(t, offset)
	if err != nil {
		return err
	}
	// Commit the State before truncating the files. Otherwise a crash would leave files that are
	// shorter than the last State's durable point.
	before := l.state()
	err = fileio.Retry(t, func() error { return l.rebuildProducers(t, to.Offset) })
	if err != nil {
		return err
	}
	if err := l.dropSnapshots(t, to.Offset); err != nil {
		return err
	}
	if o := l.home.observer; o != nil {
		o.LogTruncating(l, to.Offset)
	}
	l.logEndOffset = to.Offset
	l.notifyChange()
	l.flushedEndOffset = min(l.flushedEndOffset, to.Offset)
	l.hold.end = min(l.hold.end, to.Offset)
	l.tail.Clear()
	l.reads.Clear()
	l.compaction.noteTruncation(to.Offset)
	l.recentlyAborted = producer.DropAborted(l.recentlyAborted, to.Offset, math.MaxInt64)
	l.epochs.TruncateFromEnd(to.Offset)
	var truncated logstate.State
	err = fileio.Retry(t, func() (err error) {
		truncated, err = l.truncatedState(t, before, to)
		return err
	})
	if err != nil {
		return err
	}
	l.bypass.truncation = l.journalState(truncated)
	l.bypass.base = kafka.NoOffset
	if err := l.home.Journal.Await(t, l.bypass.truncation, kafka.Never); err != nil {
		return err
	}
	l.syncedSequence, l.durable = truncated.SyncedSequence, truncated.Durable
	if err := l.chain.Truncate(t, to.Offset, to.Base, to.Position); err != nil {
		return err
	}
	l.chain.Active().RestoreSpans(truncated.Segments[len(truncated.Segments)-1])
	if l.config.FlushPolicy == Background {
		// Replay will not repeat the truncation, so without a sync the old bytes could reappear after a
		// crash.
		return fileio.Retry(t, func() error { return l.syncFiles(t) })
	}
	return nil
}

// locationOf returns the start of the batch that contains offset.
func (l *Log) locationOf(t *task.Task, offset kafka.Offset) (found logstate.Location, err error) {
	err = fileio.Retry(t, func() (err error) {
		found, err = l.findLocation(t, offset)
		return err
	})
	return found, err
}

func (l *Log) findLocation(t *task.Task, offset kafka.Offset) (logstate.Location, error) {
	s := l.chain.Segments[l.chain.Find(offset)]
	if c := s.CorruptionFrom(offset); c != nil && c.Offset == offset {
		return logstate.Location{Base: s.Base, Position: c.Position, Offset: offset}, nil
	}
	if offset >= s.Next {
		return logstate.Location{Base: s.Base, Position: s.Size, Offset: s.Next}, nil
	}
	s.Acquire() // keep the pool from closing the file during a read
	defer s.Release()
	w := s.NewWalker(t)
	position, err := s.PositionBefore(&w, max(offset, s.Base))
	if err != nil {
		return logstate.Location{}, err
	}
	for {
		if position == s.Size { // an earlier truncation has left the segment's end in a gap
			return logstate.Location{Base: s.Base, Position: position, Offset: offset}, nil
		}
		h, err := w.At(position)
		if err != nil {
			return logstate.Location{}, err
		}
		if h.Next > offset {
			// If compaction has left a gap before the batch, offset is below h.Base and the log ends at
			// offset.
			return logstate.Location{Base: s.Base, Position: position, Offset: min(h.Base, offset)}, nil
		}
		position += h.Size
	}
}

// truncatedState returns the log's State after a truncation to a location.
func (l *Log) truncatedState(
	t *task.Task, before logstate.State, to logstate.Location,
) (logstate.State, error) {
	s := before
	s.Truncated, s.End = true, to
	s.FirstDirty, s.Aborted = l.compaction.firstDirty, l.recentlyAborted
	s.Epochs, s.Producers = l.epochs.Entries, l.producers
	for len(s.Segments) > 1 && s.Segments[len(s.Segments)-1].Base > to.Base {
		s.Segments = s.Segments[:len(s.Segments)-1]
	}
	last := &s.Segments[len(s.Segments)-1]
	last.Size, last.Next = to.Position, to.Offset
	active := l.chain.Segments[l.chain.Find(to.Base)]
	active.Acquire()
	defer active.Release()
	kept, err := active.Aborted.StateBelow(t, to.Offset)
	if err != nil {
		return s, err
	}
	last.Spans = active.SpansBelow(t, to.Position, to.Offset)
	last.Aborted = kept
	last.Aborted.Exclude(s.Aborted, to.Base, math.MaxInt64)
	if to.Offset >= s.Durable.Offset {
		return s, nil
	}
	// The new log end is below the durable point, so move the durable point back to the new end.
	// Recovery then skips all of this log's journal entries written so far.
	offsetEntries, err := active.Offsets.CountBelow(t, to.Offset)
	if err != nil {
		return s, err
	}
	timeEntries, err := active.Times.CountBelow(t, to.Offset)
	if err != nil {
		return s, err
	}
	s.Durable = logstate.DurablePoint{Location: to, Recount: true, Segment: segment.State{
		Base: to.Base, Next: to.Offset, Size: to.Position, Created: active.Created,
		OffsetEntries: offsetEntries, TimeEntries: timeEntries, Spans: last.Spans,
	}}
	s.SyncedSequence = l.home.Journal.Appended()
	return s, nil
}

// rebuildProducers restores the producer state as of end, from the newest snapshot at or below end
// and the batches after that snapshot. A snapshot has only each producer's last batch, so the
// earlier batches used to detect duplicates are carried over from the current state.
func (l *Log) rebuildProducers(t *task.Task, end kafka.Offset) error {
	if l.topic == kafka.MetadataTopic {
		// The metadata log has no producers. Scanning it could also fail needlessly, on corrupt batches
		// that a metadata snapshot has superseded.
		return nil
	}
	segments := l.chain.Segments[:l.chain.Find(end)+1]
	// The snapshot of the segment that contains end is always usable. The batches after an earlier one
	// may have been compacted.
	usable := func(offset kafka.Offset, known *producer.Table) bool {
		return offset == segments[len(segments)-1].Base || l.canReplayFrom(offset, known)
	}
	first, rebuilt, err := l.loadSnapshot(t, segments, usable)
	if err != nil {
		return err
	}
	from := segments[first].Base
	for _, s := range l.chain.Segments {
		if s.Next <= from || s.Base >= end {
			continue
		}
		err := s.Scan(t, 0, func(b segment.Scanned) error {
			if s.CorruptionAt(b.Position-1) != nil && b.Batch.BaseOffset() > from {
				// the scan skipped a corrupt range of deleted batches, so the state is outdated
				rebuilt.Clear()
			}
			if b.Batch.NextOffset() <= end {
				_, _ = rebuilt.Apply(b.Batch) // the .txnindex files already have the aborts
			}
			if b.Batch.NextOffset() == end {
				return errStop // stop before the batches to be truncated, which may be corrupt
			}
			return nil
		})
		if err != nil && err != errStop {
			return err
		}
	}
	rebuilt.MergeOlderBatches(t, &l.producers)
	l.producers = rebuilt
	l.notifyChange()
	return nil
}

// dropSnapshots durably removes the producer snapshots above end. They describe batches that are
// being truncated, and must not reappear after a crash, when other batches have those offsets.
func (l *Log) dropSnapshots(t *task.Task, end kafka.Offset) error {
	l.snapshots = slices.DeleteFunc(l.snapshots,
		func(s pendingSnapshot) bool { return s.offset > end })
	if l.snapshotAt > end {
		l.snapshotAt = kafka.NoOffset
	}
	entries, err := fileio.List(t, l.home.Disk, l.chain.Dir)
	if err != nil {
		return err
	}
	for _, entry := range entries {
		if offset, ok := filename.Parse(entry.Name, filename.SnapshotSuffix); ok && offset > end {
			if err := fileio.RemoveIfExists(l.home.Disk, l.chain.Dir+"/"+entry.Name); err != nil {
				return err
			}
		}
	}
	// Sync even if none was listed: a killed process may have removed one without a sync.
	return fileio.Retry(t, func() error { return l.home.Disk.SyncDir(t, l.chain.Dir) })
}
