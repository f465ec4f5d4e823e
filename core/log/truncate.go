package log

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"odradek/core/kafka"
	"odradek/core/log/internal/fileio"
	"odradek/core/log/internal/filename"
	"odradek/core/log/internal/logstate"
	"odradek/core/log/internal/producer"
	"odradek/core/log/internal/segment"
	"odradek/core/task"
)

// Truncate cuts off everything from offset on, and waits until that is durable:
// a follower calls it when the new leader's log goes another way. Nothing may be
// appended meanwhile, nothing read that is cut off, and the log not removed. What was read and
// is still to be sent is waited for: a connection that does not take it is closed
// after connections.max.idle.ms. An offset within a batch cuts the whole batch off;
// one below logStartOffset means logStartOffset: StartAt can go further back.
//
// ErrCorrupt: a batch that stays is corrupt; unless the log has failed, it is unchanged.
//
// Source: KIP-101, KIP-279; Kafka's UnifiedLog.truncateTo.
func (l *Log) Truncate(t *task.Task, offset kafka.Offset) error {
	if l.failed == nil && offset < l.logEndOffset {
		l.awaitFile(t, l.chain.Segments[l.chain.Find(offset)])
	}
	l.forbidSwaps(t)
	defer l.allowSwaps()
	l.acquireToCut(t, max(offset, l.logStartOffset))
	defer l.maintenance.Release()
	if err := l.Failed(); err != nil {
		return err
	}
	if offset >= l.logEndOffset {
		// There is nothing to cut but an epoch that this replica has led, or was
		// about to, without a batch: KAFKA-10706.
		l.epochs.Abandon(offset)
		return nil
	}
	l.truncating = true
	defer func() { l.truncating = false }()
	end := l.logEndOffset
	if err := l.truncate(t, max(offset, l.logStartOffset)); err != nil {
		err = fmt.Errorf("truncate %s to %d: %w", l.chain.Dir, offset, err)
		if !errors.Is(err, ErrCorrupt) || l.logEndOffset != end {
			l.home.Journal.Fail(err)
		}
		return err
	}
	active := l.chain.Active()
	if !active.Aborted.IsVerified() {
		active.Aborted.Outdated = true
	}
	l.rebuildSoon(active)
	return nil
}

// acquireToCut takes the maintenance lock when nothing is being sent from an offset on.
func (l *Log) acquireToCut(t *task.Task, offset kafka.Offset) {
	for l.maintenance.Acquire(t); l.isBeingSent(t, offset); l.maintenance.Acquire(t) {
		l.maintenance.Release() // the journal needs checkpoints, however long this takes
		t.Sleep(sentRetryInterval)
	}
}

// sentRetryInterval is how long a truncation waits before it looks again whether connections
// have sent what it cuts off. It is seldom anything, and then gone with the next packets.
const sentRetryInterval = 10 * time.Millisecond

// isBeingSent reports whether connections have something to send of a file, behind the place
// where it is to be cut. Files that are removed as a whole stay readable for them. An error is
// left for the truncation to find.
func (l *Log) isBeingSent(t *task.Task, offset kafka.Offset) bool {
	if l.Failed() != nil || offset >= l.logEndOffset {
		return false
	}
	to, err := l.placeOf(t, offset)
	if err != nil {
		return false
	}
	return l.chain.Segments[l.chain.Find(to.Base)].IsPinned(kafka.Position(to.Position))
}

func (l *Log) truncate(t *task.Task, offset kafka.Offset) error {
	if l.config.FlushPolicy == Background || l.bypass.last > l.syncedSequence {
		// The state below must be that of the durable point: nothing else would
		// tell what the producers were there, or give back a batch that has bypassed the journal.
		if err := fileio.Retry(t, func() error { return l.syncFiles(t) }); err != nil {
			return err
		}
	}
	if err := l.writeSnapshots(t); err != nil {
		return err
	}
	to, err := l.placeOf(t, offset)
	if err != nil {
		return err
	}
	// First the journal: were the files cut first, a crash would leave a log
	// that lacks what its newest State says is durable.
	before := l.state()
	err = fileio.Retry(t, func() error {
		err := l.rebuildProducers(t, to.Offset)
		if err != nil {
			l.producers = before.Producers
		}
		return err
	})
	if err != nil {
		return err
	}
	if err := l.dropSnapshots(t, to.Offset); err != nil {
		return err
	}
	l.logEndOffset = to.Offset
	l.notifyChange()
	l.flushedEndOffset = min(l.flushedEndOffset, to.Offset)
	l.tail.Clear()
	l.reads.Clear()
	l.compaction.cut(to.Offset)
	l.recentlyAborted = producer.DropAborted(l.recentlyAborted, to.Offset, math.MaxInt64)
	l.epochs.TruncateFromEnd(to.Offset)
	var cut logstate.State
	err = fileio.Retry(t, func() (err error) {
		cut, err = l.cutState(t, before, to)
		return err
	})
	if err != nil {
		return err
	}
	l.bypass.cut = l.journalState(cut)
	l.bypass.base = kafka.NoOffset
	if err := l.home.Journal.Await(t, l.bypass.cut, kafka.Never); err != nil {
		return err
	}
	l.syncedSequence, l.durable = cut.SyncedSequence, cut.Durable
	if err := l.chain.Truncate(t, to.Offset, to.Base, to.Position); err != nil {
		return err
	}
	if l.config.FlushPolicy == Background {
		// There are no entries to replay: without a sync the old bytes might
		// come back behind the new end.
		return fileio.Retry(t, func() error { return l.syncFiles(t) })
	}
	return nil
}

// placeOf finds the batch that holds offset.
func (l *Log) placeOf(t *task.Task, offset kafka.Offset) (found logstate.Location, err error) {
	err = fileio.Retry(t, func() (err error) {
		found, err = l.findPlace(t, offset)
		return err
	})
	return found, err
}

func (l *Log) findPlace(t *task.Task, offset kafka.Offset) (logstate.Location, error) {
	s := l.chain.Segments[l.chain.Find(offset)]
	if c := s.CorruptionFrom(offset); c != nil && c.Offset == offset {
		return logstate.Location{Base: s.Base, Position: c.Position, Offset: offset}, nil
	}
	if offset >= s.Next {
		return logstate.Location{Base: s.Base, Position: s.Size, Offset: s.Next}, nil
	}
	s.Acquire() // else its file may be closed, as one at rest, while this waits for it
	defer s.Release()
	w := s.NewWalker(t)
	position, err := s.PositionBefore(&w, max(offset, s.Base))
	if err != nil {
		return logstate.Location{}, err
	}
	for {
		h, err := w.At(position)
		if err != nil {
			return logstate.Location{}, err
		}
		if h.Next > offset {
			// Compaction may have left a gap before the batch.
			return logstate.Location{Base: s.Base, Position: position, Offset: min(h.Base, offset)}, nil
		}
		position += h.Size
	}
}

// cutState is the state of the log when it ends at a place.
func (l *Log) cutState(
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
	last.Aborted = kept
	last.Aborted.Exclude(s.Aborted, to.Base, math.MaxInt64)
	if to.Offset >= s.Durable.Offset {
		return s, nil
	}
	// The files themselves are cut below what was durable, so the entries
	// between are of no use any more.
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
		OffsetEntries: offsetEntries, TimeEntries: timeEntries,
	}}
	s.SyncedSequence = l.home.Journal.Appended()
	return s, nil
}

// rebuildProducers makes the producers what they were at an offset: what the
// newest snapshot at or below it says, the batches behind that, and what is still known of
// those before.
func (l *Log) rebuildProducers(t *task.Task, end kafka.Offset) error {
	if l.topic == kafka.MetadataTopic {
		return nil // it has no producers, and batches that a snapshot has replaced may be corrupt
	}
	known := l.producers
	l.producers.Clear()
	from, err := l.loadSnapshot(t, end)
	if err != nil {
		return err
	}
	if first := l.chain.Segments[0].Base; from < first {
		// Batches between the snapshot and the first segment have gone. A producer
		// that is not known may begin anywhere; what is known of one must be true.
		l.producers.Clear()
		from = first
	}
	for _, s := range l.chain.Segments {
		if s.Next <= from || s.Base >= end {
			continue
		}
		err := s.Scan(t, 0, func(b segment.Scanned) error {
			if s.CorruptionAt(b.Position-1) != nil && b.Batch.BaseOffset() > from {
				l.producers.Clear() // the scan skipped deleted batches
			}
			if b.Batch.BaseOffset() >= from && b.Batch.NextOffset() <= end {
				_, _ = l.producers.Apply(b.Batch) // the .txnindex files have what was aborted
			}
			if b.Batch.NextOffset() == end {
				return errStop // what is truncated may be corrupt
			}
			return nil
		})
		if err != nil && err != errStop {
			return err
		}
	}
	l.producers.MergeOlderBatches(&known)
	return nil
}

// dropSnapshots removes the producer snapshots of offsets above end: they tell
// of batches that are about to go. They must not come back after a crash, when
// other batches have those offsets.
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
	dropped := false
	for _, entry := range entries {
		if offset, ok := filename.Parse(entry.Name, filename.SnapshotSuffix); ok && offset > end {
			dropped = true
			if err := fileio.RemoveIfExists(l.home.Disk, l.chain.Dir+"/"+entry.Name); err != nil {
				return err
			}
		}
	}
	if !dropped {
		return nil
	}
	return l.home.Disk.SyncDir(t, l.chain.Dir)
}
