package log

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"odradek/core/env"
	"odradek/core/log/internal/batchfile"
	"odradek/core/log/internal/digest"
	"odradek/core/log/internal/filename"
	"odradek/core/log/internal/index"
	"odradek/core/log/internal/segment"
	"odradek/core/task"
)

// Apart from the segments, every file of a partition is derived from the batches or from the State.
// A corrupt derived file is rebuilt in two phases: a scan that holds no lock, and a replacement
// that holds the maintenance lock and reads nothing.
//
//	file                      is checked against                 is rebuilt from
//	.index, .timeindex        the batches that an entry names    the segment
//	.txnindex                 a checksum in the State            the segment and a snapshot
//	.snapshot                 its CRC, and that in the State     an earlier snapshot and batches
//	leader-epoch-checkpoint   the State                          the State
//	partition.metadata        the State                          the State

// RebuiltFiles counts the corrupt or missing files that the logs of a home have rebuilt.
type RebuiltFiles struct {
	OffsetIndexes, TimeIndexes, TransactionIndexes int64
	Snapshots, LeaderEpochs, PartitionMetadata     int64
	// Segments counts the unlinked .log files that were restored from their open handles.
	Segments int64
}

// Rebuilt returns the counts since startup.
func (h *Home) Rebuilt() RebuiltFiles { return h.rebuilt }

// noteRebuilt logs and counts a rebuilt file.
func (h *Home) noteRebuilt(name string) {
	h.log.Warn("rebuilt a corrupt file", "file", name)
	switch r := &h.rebuilt; {
	case strings.HasSuffix(name, filename.LogSuffix):
		r.Segments++
	case strings.HasSuffix(name, filename.IndexSuffix):
		r.OffsetIndexes++
	case strings.HasSuffix(name, filename.TimeIndexSuffix):
		r.TimeIndexes++
	case strings.HasSuffix(name, filename.TransactionIndexSuffix):
		r.TransactionIndexes++
	case strings.HasSuffix(name, filename.SnapshotSuffix):
		r.Snapshots++
	case strings.HasSuffix(name, filename.LeaderEpochs):
		r.LeaderEpochs++
	case strings.HasSuffix(name, filename.PartitionMetadata):
		r.PartitionMetadata++
	}
}

// cursorAt returns the start of a segment.
func (l *Log) cursorAt(s *segment.Segment) *cursor {
	return &cursor{Boundary: index.Boundary{Base: s.Base}, segment: s,
		generation: l.compaction.generation}
}

// scanVerified visits the batches of a segment, and also checks the fields that their CRC does not
// cover. It records a corrupt batch for repair, and returns ErrInterrupted if the log has changed.
func (l *Log) scanVerified(t *task.Task, s *segment.Segment, visit func(segment.Scanned)) error {
	at, yielded := l.cursorAt(s), int64(0)
	if !l.isValid(at) {
		return ErrInterrupted
	}
	if c := s.CorruptionFrom(max(l.LocalStartOffset(), s.Base)); c != nil {
		return c
	}
	err := s.Scan(t, 0, func(b segment.Scanned) error {
		if b.Position-yielded >= verifyStepBytes {
			yielded = b.Position
			t.Yield()
		}
		if !l.isValid(at) {
			return ErrInterrupted
		}
		h := batchfile.ReadHeader(b.Batch)
		if err := l.checkHeader(h, at.Base, s.Next); err != nil {
			return fmt.Errorf("%w: %s at %d: %w", ErrCorrupt, s.Name, b.Position, err)
		}
		at.Base = h.Next
		visit(b)
		return nil
	})
	if err == nil {
		err = l.compareDigests(t, s, digest.Range{End: s.Size})
	}
	if !l.isValid(at) {
		return ErrInterrupted
	}
	l.integrity.scanned += s.Size
	if errors.Is(err, ErrCorrupt) {
		// Call Verify only so that it records the corrupt range. The caller gets the scan's error.
		_, _ = l.Verify(t, max(s.Base, at.Base-1), 2*verifyStepBytes)
	}
	return err
}

// quietRetryInterval is the pause between two attempts of acquireQuiet.
const quietRetryInterval = time.Millisecond

// acquireQuiet takes the maintenance lock at a moment when the files of at's segment can be
// replaced: no task is reading its indexes, and no compaction or move to another disk is renaming
// them. After an error the lock is not held.
func (l *Log) acquireQuiet(t *task.Task, at *cursor) error {
	for s := at.segment; ; t.Sleep(quietRetryInterval) {
		l.maintenance.Acquire(t, otherMaintenance)
		if !l.isValid(at) || l.compaction.forbidden > 0 {
			l.maintenance.Release()
			return ErrInterrupted
		}
		if !l.isSwapping() && !l.move.frozen && !s.IndexesInUse() {
			return nil
		}
		l.maintenance.Release()
	}
}

// rebuildFailed wraps the error of a write. An I/O error takes the log directory offline.
func (l *Log) rebuildFailed(name string, err error) error {
	err = fmt.Errorf("rebuild %s: %w", name, err)
	if errors.Is(err, env.ErrIO) {
		l.home.Journal.Fail(err)
	}
	return err
}

// rebuildSoon starts a task that rebuilds a segment's indexes if they are suspected of being
// corrupt, instead of leaving them to the next scrub.
func (l *Log) rebuildSoon(s *segment.Segment) {
	if !s.IsSuspect() || l.integrity.rebuildsSoon {
		return
	}
	l.integrity.rebuildsSoon = true
	l.home.Loop.Spawn("rebuild indexes of "+l.chain.Dir, func(t *task.Task) {
		defer func() { l.integrity.rebuildsSoon = false }()
		for _, s := range slices.Clone(l.chain.Segments) {
			if s.IsSuspect() {
				l.awaitFile(t, s)
				l.warnNotRebuilt(l.rebuildSuspect(t, s))
			}
		}
	})
}

// takeOverRebuilds logs and counts the files that recovery has rebuilt. If recovery found a
// .txnindex missing or too short, it also schedules a check of the log's transaction indexes.
func (l *Log) takeOverRebuilds(found *RecoveredLog) {
	for _, name := range found.rebuilt {
		l.home.noteRebuilt(name)
	}
	for _, s := range l.chain.Segments {
		s.Aborted.Suspect = found.shortIndex && s.Aborted.StoredBytes() > 0
		l.rebuildSoon(s)
	}
}

func (l *Log) rebuildSuspect(t *task.Task, s *segment.Segment) (err error) {
	if s.Aborted.Suspect || s.Aborted.Outdated {
		err = l.verifyTransactionIndex(t, s)
	}
	if !s.Offsets.Suspect && !s.Times.Suspect {
		return err
	}
	audit, failed := newIndexAudit(t, l, s)
	if failed == nil {
		failed = l.scanVerified(t, s,
			func(b segment.Scanned) { audit.visit(b.Position, batchfile.ReadHeader(b.Batch)) })
	}
	if failed == nil {
		_, failed = audit.apply(t)
	}
	return cmp.Or(err, failed)
}

// warnNotRebuilt logs why a file could not be checked or rebuilt. The attempt is repeated at the
// file's next use or in the next scrub.
func (l *Log) warnNotRebuilt(err error) {
	if err != nil && !errors.Is(err, ErrInterrupted) && l.Failed() == nil {
		l.home.log.Warn("cannot verify or rebuild a file of a partition", "directory", l.chain.Dir,
			"error", err)
	}
}
