package log

import (
	"fmt"

	"odradek/core/internal/fileio"
	"odradek/core/kafka"
	"odradek/core/log/internal/filename"
	"odradek/core/log/internal/logstate"
)

// finish syncs a log's files and computes its final State. A corrupt log stays offline, unless that
// would lose journaled records: then recovery fails.
func (r *recovery) finish(l *RecoveredLog) error {
	if l.Err == nil {
		l.Err = r.complete(l)
	}
	if l.Err == nil {
		return nil
	}
	if l.chain != nil {
		_ = l.chain.Close() // the log stays offline, so errors do not matter
	}
	if fileio.IsDiskError(l.Err) {
		return l.Err
	}
	if l.pending() && l.Partition.Topic != kafka.MetadataTopicID() {
		return fmt.Errorf("%w; cannot replay the partition's acknowledged records from the journal:"+
			" repair the directory, or move it away to discard the partition", l.Err)
	}
	if l.known {
		l.state.LogStartOffset = max(l.state.LogStartOffset, l.live.LogStartOffset)
		l.state.OffloadedEnd = max(l.state.OffloadedEnd, l.live.OffloadedEnd)
	}
	return nil
}

// KnownEnd returns the end offset and last leader epoch of an offline log according to the journal.
// Each is negative if it is unknown.
func (r *RecoveredLog) KnownEnd() (kafka.Offset, kafka.LeaderEpoch) {
	if !r.known || r.pending() {
		return kafka.NoOffset, kafka.NoLeaderEpoch
	}
	return r.LogEndOffset(), r.LastLeaderEpoch()
}

// complete checks, repairs and syncs the files of a log that has no error so far, and sets its
// final State.
func (r *recovery) complete(l *RecoveredLog) error {
	if !l.known {
		return r.scanUnknown(l)
	}
	if l.absent {
		return nil
	}
	if l.hasSkippedEntries() {
		return r.scanReturned(l)
	}
	files, err := r.currentFiles(l)
	if err != nil {
		return err
	}
	if err := r.checkClosedSegments(l, files); err != nil {
		return err
	}
	continues, err := r.continuesInFiles(l, files)
	if err != nil {
		return err
	}
	background := FlushPolicy(l.state.Policy) == Background
	hasUnsynced := files.extendBeyond(l.state.Durable) || l.state.Durable.Offset != l.state.End.Offset
	needsScan := continues || (background && hasUnsynced)
	// A State lists the segments that were rolled during its checkpoint, whose names may be unsynced.
	hasUnsyncedNames := l.state.Deferred || l.state.End.Base > l.state.Durable.Base
	if l.pending() || needsScan || hasUnsyncedNames || files.needRepair(l) {
		if _, err := r.open(l); err != nil {
			return err
		}
		l.touched = true
	}
	if continues || (background && l.chain != nil) {
		l.chain.DirDirty = true // the names of the scanned segments may not be durable
		if err := r.scanUnsynced(l, files); err != nil {
			return err
		}
	}
	if err := r.retraceTransactions(l); err != nil {
		return err
	}
	if l.chain == nil {
		if err := r.removeOrphans(l, files); err != nil {
			return err
		}
		*l.state = *l.live
		l.state.TrimEpochs()
		l.state.Durable = logstate.EndPoint(l.live)
		l.hasSnapshot = files.size(filename.Of(l.Dir, l.state.End.Offset, filename.SnapshotSuffix)) >= 0
		return nil
	}
	if l.chain.End() != l.live.End.Offset {
		return fmt.Errorf("%w: %s ends at offset %d, but the journal expects %d",
			ErrCorrupt, l.Dir, l.chain.End(), l.live.End.Offset)
	}
	if err := r.removeOrphans(l, files); err != nil {
		return err
	}
	l.offloadDeleted()
	return r.syncRecovered(l)
}

// syncRecovered truncates and syncs an opened log, records its final State and closes it.
func (r *recovery) syncRecovered(l *RecoveredLog) error {
	c := l.chain
	for _, s := range c.Segments {
		if err := r.use(s); err != nil {
			return err
		}
		if s.File.Size() > s.Size {
			if err := s.File.Truncate(s.Size); err != nil {
				return err
			}
			s.MarkUnsynced()
		}
		if l.touched && s.Base >= l.state.Durable.Base {
			s.MarkUnsynced() // the last run may not have synced it
		}
	}
	// A scan has set DirDirty. Otherwise each segment's name was synced before it held a State's
	// durable point, or replay has just added the segment.
	if err := c.Sync(r.task); err != nil {
		return err
	}
	*l.state = *l.live
	l.state.Deferred = false
	l.state.TrimEpochs()
	l.state.Segments = nil
	for _, s := range c.Segments {
		if err := s.DiscardPendingEntries(r.task); err != nil {
			return err
		}
		l.state.Segments = append(l.state.Segments, s.State())
	}
	active := c.Active()
	l.state.End = logstate.Location{Base: active.Base, Position: active.Size, Offset: active.Next}
	l.state.Durable = logstate.EndPoint(l.state)
	err := c.Close()
	l.chain = nil
	return err
}
