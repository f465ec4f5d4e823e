package log

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"odradek/core/kafka"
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
		l.awaitFile(t, l.chain.segments[l.chain.find(offset)])
	}
	l.forbidSwaps(t)
	defer l.allowSwaps()
	l.acquireToCut(t, max(offset, l.logStartOffset))
	defer l.maintenance.release()
	if err := l.Failed(); err != nil {
		return err
	}
	if offset >= l.logEndOffset {
		// There is nothing to cut but an epoch that this replica has led, or was
		// about to, without a batch: KAFKA-10706.
		l.epochs.abandon(offset)
		return nil
	}
	l.truncating = true
	defer func() { l.truncating = false }()
	end := l.logEndOffset
	if err := l.truncate(t, max(offset, l.logStartOffset)); err != nil {
		err = fmt.Errorf("truncate %s to %d: %w", l.chain.dir, offset, err)
		if !errors.Is(err, ErrCorrupt) || l.logEndOffset != end {
			l.home.Journal.Fail(err)
		}
		return err
	}
	active := l.chain.active()
	if active.aborted.trust == unverified {
		active.aborted.outdated = true
	}
	l.rebuildSoon(active)
	return nil
}

// acquireToCut takes the maintenance lock when nothing is being sent from an offset on.
func (l *Log) acquireToCut(t *task.Task, offset kafka.Offset) {
	for l.maintenance.acquire(t); l.isBeingSent(t, offset); l.maintenance.acquire(t) {
		l.maintenance.release() // the journal needs checkpoints, however long this takes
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
	return l.chain.segments[l.chain.find(to.base)].isSent(kafka.Position(to.position))
}

func (l *Log) truncate(t *task.Task, offset kafka.Offset) error {
	if l.config.FlushPolicy == Background || l.bypass.last > l.syncedSequence {
		// The state below must be that of the durable point: nothing else would
		// tell what the producers were there, or give back a batch that has bypassed the journal.
		if err := retry(t, func() error { return l.syncFiles(t) }); err != nil {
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
	err = retry(t, func() error {
		err := l.rebuildProducers(t, to.offset)
		if err != nil {
			l.producers = before.producers
		}
		return err
	})
	if err != nil {
		return err
	}
	if err := l.dropSnapshots(t, to.offset); err != nil {
		return err
	}
	l.logEndOffset = to.offset
	l.notifyChange()
	l.flushedEndOffset = min(l.flushedEndOffset, to.offset)
	l.tail.clear()
	l.reads.clear()
	l.compaction.cut(to.offset)
	l.recentlyAborted = dropAborted(l.recentlyAborted, to.offset, math.MaxInt64)
	l.epochs.cutEnd(to.offset)
	var cut state
	err = retry(t, func() (err error) {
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
	l.syncedSequence, l.durable = cut.syncedSequence, cut.durable
	if err := l.chain.truncate(t, to.offset, to.base, to.position); err != nil {
		return err
	}
	if l.config.FlushPolicy == Background {
		// There are no entries to replay: without a sync the old bytes might
		// come back behind the new end.
		return retry(t, func() error { return l.syncFiles(t) })
	}
	return nil
}

// placeOf finds the batch that holds offset.
func (l *Log) placeOf(t *task.Task, offset kafka.Offset) (found place, err error) {
	err = retry(t, func() (err error) {
		found, err = l.findPlace(t, offset)
		return err
	})
	return found, err
}

func (l *Log) findPlace(t *task.Task, offset kafka.Offset) (place, error) {
	s := l.chain.segments[l.chain.find(offset)]
	if c := s.corruptionFrom(offset); c != nil && c.Offset == offset {
		return place{s.base, c.Position, offset}, nil
	}
	if offset >= s.next {
		return place{s.base, s.size, s.next}, nil
	}
	s.acquire() // else its file may be closed, as one at rest, while this waits for it
	defer s.release()
	w := walker{segment: s, task: t, scratch: make([]byte, scratchBytes)}
	position, err := s.positionBefore(&w, max(offset, s.base))
	if err != nil {
		return place{}, err
	}
	for {
		h, err := w.at(position)
		if err != nil {
			return place{}, err
		}
		if h.next > offset {
			// Compaction may have left a gap before the batch.
			return place{s.base, position, min(h.base, offset)}, nil
		}
		position += h.size
	}
}

// cutState is the state of the log when it ends at a place.
func (l *Log) cutState(t *task.Task, before state, to place) (state, error) {
	s := before
	s.truncated, s.end = true, to
	s.firstDirty, s.aborted = l.compaction.firstDirty, l.recentlyAborted
	s.epochs, s.producers = l.epochs.entries, l.producers
	for len(s.segments) > 1 && s.segments[len(s.segments)-1].base > to.base {
		s.segments = s.segments[:len(s.segments)-1]
	}
	last := &s.segments[len(s.segments)-1]
	last.size, last.next = to.position, to.offset
	active := l.chain.segments[l.chain.find(to.base)]
	active.acquire()
	defer active.release()
	kept, err := active.aborted.below(t, to.offset)
	if err != nil {
		return s, err
	}
	last.aborted = transactionsState{kept.entries, kept.sum, active.aborted.trust != unverified}
	last.exclude(s.aborted, to.base, math.MaxInt64)
	if to.offset >= s.durable.offset {
		return s, nil
	}
	// The files themselves are cut below what was durable, so the entries
	// between are of no use any more.
	offsetEntries, err := active.offsets.countBelow(t, to.offset)
	if err != nil {
		return s, err
	}
	timeEntries, err := active.times.countBelow(t, to.offset)
	if err != nil {
		return s, err
	}
	s.durable = point{place: to, recount: true, segment: segmentState{
		base: to.base, next: to.offset, size: to.position, created: active.created,
		offsetEntries: offsetEntries, timeEntries: timeEntries,
	}}
	s.syncedSequence = l.home.Journal.Appended()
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
	l.producers.clear()
	from, err := l.loadSnapshot(t, end)
	if err != nil {
		return err
	}
	if first := l.chain.segments[0].base; from < first {
		// Batches between the snapshot and the first segment have gone. A producer
		// that is not known may begin anywhere; what is known of one must be true.
		l.producers.clear()
		from = first
	}
	for _, s := range l.chain.segments {
		if s.next <= from || s.base >= end {
			continue
		}
		err := s.scan(t, 0, func(b scanned) error {
			if s.corruptionAt(b.position-1) != nil && b.batch.BaseOffset() > from {
				l.producers.clear() // the scan skipped deleted batches
			}
			if b.batch.BaseOffset() >= from && b.batch.NextOffset() <= end {
				_, _ = l.producers.apply(b.batch) // the .txnindex files have what was aborted
			}
			if b.batch.NextOffset() == end {
				return errStop // what is truncated may be corrupt
			}
			return nil
		})
		if err != nil && err != errStop {
			return err
		}
	}
	l.producers.recall(&known)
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
	entries, err := awaitList(t, l.home.Disk, l.chain.dir)
	if err != nil {
		return err
	}
	dropped := false
	for _, entry := range entries {
		if offset, ok := parseName(entry.Name, snapshotSuffix); ok && offset > end {
			dropped = true
			if err := removeIfThere(l.home.Disk, l.chain.dir+"/"+entry.Name); err != nil {
				return err
			}
		}
	}
	if !dropped {
		return nil
	}
	return l.home.Disk.SyncDir(t, l.chain.dir)
}
