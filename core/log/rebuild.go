package log

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"odradek/core/env"
	"odradek/core/task"
)

// Apart from the segments, every file of a partition is derived from the batches or from the State.
// One that is corrupt is rebuilt in two phases: a scan that holds no lock, and a replacement that
// holds the maintenance lock and reads nothing. docs/corruption.md lists the files.

// RebuiltFiles counts the corrupt or missing files that the logs of a home have rebuilt.
type RebuiltFiles struct {
	OffsetIndexes, TimeIndexes, TransactionIndexes int64
	Snapshots, LeaderEpochs, PartitionMetadata     int64
	// Segments were restored from their open handles.
	Segments int64
}

// Rebuilt returns the counts since startup.
func (h *Home) Rebuilt() RebuiltFiles { return h.rebuilt }

// noteRebuilt logs and counts a rebuilt file.
func (h *Home) noteRebuilt(name string) {
	h.log.Warn("rebuilt a corrupt file", "file", name)
	switch r := &h.rebuilt; {
	case strings.HasSuffix(name, logSuffix):
		r.Segments++
	case strings.HasSuffix(name, indexSuffix):
		r.OffsetIndexes++
	case strings.HasSuffix(name, timeIndexSuffix):
		r.TimeIndexes++
	case strings.HasSuffix(name, transactionIndexSuffix):
		r.TransactionIndexes++
	case strings.HasSuffix(name, snapshotSuffix):
		r.Snapshots++
	case strings.HasSuffix(name, epochsName):
		r.LeaderEpochs++
	case strings.HasSuffix(name, metadataName):
		r.PartitionMetadata++
	}
}

// cursorAt returns the start of a segment.
func (l *Log) cursorAt(s *segment) *cursor {
	return &cursor{mark: mark{base: s.base}, segment: s, cuts: l.compaction.cuts}
}

// scanVerified visits the batches of a segment, and checks what their CRC does not cover too. A
// corrupt batch is recorded for repair. ErrInterrupted: the log has changed.
func (l *Log) scanVerified(t *task.Task, s *segment, visit func(scanned)) error {
	at, yielded := l.cursorAt(s), int64(0)
	if !l.holds(at) {
		return ErrInterrupted
	}
	if c := s.corruptionFrom(max(l.logStartOffset, s.base)); c != nil {
		return c
	}
	err := s.scan(t, 0, func(b scanned) error {
		if b.position-yielded >= verifyStepBytes {
			yielded = b.position
			t.Yield()
		}
		if !l.holds(at) {
			return ErrInterrupted
		}
		h := readHeader(b.batch)
		if err := l.checkPlace(h, at.base, s.next); err != nil {
			return fmt.Errorf("%w: %s at %d: %w", ErrCorrupt, s.name, b.position, err)
		}
		at.base = h.next
		visit(b)
		return nil
	})
	if !l.holds(at) {
		return ErrInterrupted
	}
	l.integrity.scanned += s.size
	if errors.Is(err, ErrCorrupt) {
		_, _ = l.Verify(t, max(s.base, at.base-1), 2*verifyStepBytes) // the first error is returned
	}
	return err
}

// quietRetryInterval is the pause between two attempts of acquireQuiet.
const quietRetryInterval = time.Millisecond

// acquireQuiet takes the maintenance lock at a moment when a segment's files can be replaced: no
// task reads its indexes, and no swap or move renames them. After an error the lock is not held.
func (l *Log) acquireQuiet(t *task.Task, at *cursor) error {
	for s := at.segment; ; t.Sleep(quietRetryInterval) {
		l.maintenance.acquire(t)
		if !l.holds(at) || l.compaction.forbidden > 0 {
			l.maintenance.release()
			return ErrInterrupted
		}
		if !l.swaps() && !l.move.frozen && s.offsets.readers+s.times.readers+s.aborted.readers == 0 {
			return nil
		}
		l.maintenance.release()
	}
}

// rebuildFailed returns the error of a write, and fails the disk unless it is only full.
func (l *Log) rebuildFailed(name string, err error) error {
	err = fmt.Errorf("rebuild %s: %w", name, err)
	if errors.Is(err, env.ErrIO) {
		l.home.Journal.Fail(err)
	}
	return err
}

// isSuspect reports whether the use of an index has shown it to be corrupt. A known corrupt batch
// has to be repaired first.
func (s *segment) isSuspect() bool {
	return (s.offsets.suspect || s.times.suspect || s.aborted.suspect || s.aborted.outdated) &&
		len(s.corrupt) == 0
}

// rebuildSoon starts a task that rebuilds the indexes of a segment if they are suspect, so that
// they do not have to wait for the scrub.
func (l *Log) rebuildSoon(s *segment) {
	if !s.isSuspect() || l.integrity.rebuildsSoon {
		return
	}
	l.integrity.rebuildsSoon = true
	l.home.Loop.Spawn("rebuild indexes of "+l.chain.dir, func(t *task.Task) {
		defer func() { l.integrity.rebuildsSoon = false }()
		for _, s := range slices.Clone(l.chain.segments) {
			if s.isSuspect() {
				l.awaitFile(t, s)
				l.warnNotRebuilt(l.rebuildSuspect(t, s))
			}
		}
	})
}

// takeOverRebuilds reports the files that recovery has rebuilt, and starts on the others.
func (l *Log) takeOverRebuilds(found *RecoveredLog) {
	for _, name := range found.rebuilt {
		l.home.noteRebuilt(name)
	}
	for _, s := range l.chain.segments {
		s.aborted.suspect = found.shortIndex && s.aborted.stored > 0
		l.rebuildSoon(s)
	}
}

func (l *Log) rebuildSuspect(t *task.Task, s *segment) (err error) {
	if s.aborted.suspect || s.aborted.outdated {
		err = l.verifyTransactionIndex(t, s)
	}
	if !s.offsets.suspect && !s.times.suspect {
		return err
	}
	audit, failed := newIndexAudit(t, l, s)
	if failed == nil {
		failed = l.scanVerified(t, s, func(b scanned) { audit.visit(b.position, readHeader(b.batch)) })
	}
	if failed == nil {
		_, failed = audit.apply(t)
	}
	return cmp.Or(err, failed)
}

// warnNotRebuilt logs why a file could not be checked or rebuilt. Its next use or the next scrub
// retries.
func (l *Log) warnNotRebuilt(err error) {
	if err != nil && !errors.Is(err, ErrInterrupted) && l.Failed() == nil {
		l.home.log.Warn("cannot verify or rebuild a file of a partition", "directory", l.chain.dir,
			"error", err)
	}
}
