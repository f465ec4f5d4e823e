package log

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/task"
)

// Corruption is a range of a segment that does not hold what was written. The log stays online:
// reads stop before the range, fail inside it and work after it. Only memory records it, so after
// a restart Verify has to find it again.
type Corruption struct {
	File string
	// Position and Length are in bytes. The range starts and ends at batch boundaries.
	Position, Length int64
	// Offset is the end of the batch before the range, and End the base of the batch after it.
	Offset, End kafka.Offset
	Cause       error

	segment *segment
	// deleted is set when the whole range is below the log start offset.
	deleted bool
}

// Error implements error.
func (c *Corruption) Error() string {
	return fmt.Sprintf("%v: %s at byte %d, offsets %d to %d: %v", ErrCorrupt, c.File, c.Position,
		c.Offset, c.End-1, c.Cause)
}

// Unwrap makes it an ErrCorrupt.
func (c *Corruption) Unwrap() error { return ErrCorrupt }

func (c *Corruption) after() mark { return mark{c.End, c.Position + c.Length} }

// integrity is what verification has learned about a log.
type integrity struct {
	// suspect is set once any corruption was found, so that healthy logs skip the lookups.
	suspect bool
	// epochsDiffer is set once a peer has confirmed a batch that contradicts the leader epoch cache.
	epochsDiffer bool
	// last is where the last call of Verify ended.
	last cursor
	// rebuilding is held while a transaction index is rebuilt. rebuildsSoon is set while the task of
	// rebuildSoon exists.
	rebuilding   lock
	rebuildsSoon bool
	// scanned counts the bytes that were read to check or rebuild files, for the scrub's rate limit.
	scanned int64
}

// Corruptions lists the known corrupt ranges that affect undeleted records, in offset order.
func (l *Log) Corruptions() (all []*Corruption) {
	if !l.integrity.suspect || l.failed != nil {
		return nil
	}
	for _, s := range l.chain.segments {
		for _, c := range s.corrupt {
			if c.deleted = c.End <= l.logStartOffset; !c.deleted {
				all = append(all, c)
			}
		}
	}
	return all
}

// record adds a corrupt range, unless another task has found it in the meantime.
func (l *Log) record(c *Corruption) {
	s, at := c.segment, 0
	for at < len(s.corrupt) && s.corrupt[at].after().position <= c.Position {
		at++
	}
	if at < len(s.corrupt) && s.corrupt[at].Position < c.after().position {
		return
	}
	c.deleted = c.End <= l.logStartOffset
	s.corrupt, l.integrity.suspect = slices.Insert(s.corrupt, at, c), true
	l.tail.clear() // only readSegment avoids corrupt ranges
	l.reads.clear()
}

// corruptionFrom returns the first corrupt range that ends after an offset, or nil.
func (s *segment) corruptionFrom(offset kafka.Offset) *Corruption {
	for _, c := range s.corrupt {
		if c.End > offset {
			return c
		}
	}
	return nil
}

// corruptionAt returns the corrupt range that contains a position, or nil.
func (s *segment) corruptionAt(position int64) *Corruption {
	for _, c := range s.corrupt {
		if c.Position <= position && position < c.after().position {
			return c
		}
	}
	return nil
}

// intactFrom is the end of the last corrupt range before an offset, or the segment's start.
func (s *segment) intactFrom(offset kafka.Offset) mark {
	for _, c := range slices.Backward(s.corrupt) {
		if c.End <= offset {
			return c.after()
		}
	}
	return mark{s.base, 0}
}

// dropCorruption discards the corrupt ranges that a truncation to position cuts.
func (s *segment) dropCorruption(position int64) {
	s.corrupt = slices.DeleteFunc(s.corrupt,
		func(c *Corruption) bool { return c.after().position > position })
}

// ErrDifferentCopy means that a peer's batches are not the ones that a corrupt range held: the two
// logs were compacted differently, or have diverged.
var ErrDifferentCopy = errors.New("the peer's batches differ from the local ones")

// Repair overwrites a corrupt range with a peer's copy, and waits until that is durable. copies are
// all of the peer's batches from c.Offset to c.End. No byte outside the range changes, so a crash
// or an error loses nothing. ErrInterrupted: the range is no longer part of the log.
func (l *Log) Repair(t *task.Task, c *Corruption, copies []batch.Batch) error {
	l.maintenance.acquire(t)
	defer l.maintenance.release()
	s := c.segment
	if l.move.frozen || !slices.Contains(l.Corruptions(), c) {
		return ErrInterrupted
	}
	s.acquire()
	defer s.release()
	if err := s.open(); err != nil {
		return err
	}
	stored := make([]byte, c.Length)
	if _, err := s.file.ReadAt(t, stored, kafka.Position(c.Position)); err != nil {
		return err
	}
	copies = matching(stored, copies)
	good := slices.Concat(copies...)
	same := bytes.Equal(good, stored)
	if len(good) != len(stored) || !l.fits(c, copies, same) {
		return ErrDifferentCopy
	}
	if err := l.overwrite(t, c, good); err != nil {
		return err
	}
	l.integrity.epochsDiffer = l.integrity.epochsDiffer || same && errors.Is(c.Cause, errEpoch)
	s.corrupt = slices.DeleteFunc(s.corrupt, func(other *Corruption) bool { return other == c })
	l.compaction.cuts++ // a running compaction or verification may have read the old bytes
	l.compaction.uncleanable = nil
	return nil
}

// matching narrows the copies to one batch if the stored header identifies it. The peer may still
// have batches around it that compaction has removed here.
func matching(stored batch.Batch, copies []batch.Batch) []batch.Batch {
	for i, b := range copies {
		if len(b) == len(stored) && b.BaseOffset() == stored.BaseOffset() && b.CRC() == stored.CRC() {
			return copies[i : i+1]
		}
	}
	return copies
}

// fits reports whether batches are intact, in order, and belong in a corrupt range. Equal offsets
// in equal leader epochs hold equal records (KIP-101).
func (l *Log) fits(c *Corruption, copies []batch.Batch, anyEpoch bool) bool {
	next := c.Offset
	for _, b := range copies {
		if b.Check() != nil || b.BaseOffset() < next || b.BaseOffset() >= c.End ||
			!anyEpoch && !l.epochFits(b.LastOffset(), b.LeaderEpoch()) {
			return false
		}
		next = b.NextOffset()
	}
	return next <= c.End
}

func (l *Log) overwrite(t *task.Task, c *Corruption, good []byte) error {
	s := c.segment
	s.syncing.acquire(t) // a sync in flight must not count for this write
	err := ErrInterrupted
	if slices.Contains(l.Corruptions(), c) {
		err, s.synced = s.file.WriteAt(good, kafka.Position(c.Position)), -1
		s.rewrites++
	}
	s.syncing.release()
	if err != nil {
		return fmt.Errorf("repair %s at %d: %w", s.name, c.Position, err)
	}
	if err := s.syncBatches(t); err != nil {
		l.home.Journal.Fail(err)
		return err
	}
	return nil
}

// RollPastCorruption rolls the active segment if it has a corrupt range, so that deleting the
// records up to the current log end offset removes the file.
func (l *Log) RollPastCorruption() error {
	if l.failed != nil || l.truncating || len(l.chain.active().corrupt) == 0 {
		return nil
	}
	return l.Roll()
}
