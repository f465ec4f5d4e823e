package log

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log/internal/batchfile"
	"odradek/core/log/internal/segment"
	"odradek/core/task"
)

// Corruption is a range of a segment that does not hold what was written. The log stays online:
// reads stop before the range, fail inside it and work after it. The range is not persisted, so
// after a restart Verify has to find it again.
type Corruption = segment.Corruption

// integrity is a log's verification state.
type integrity struct {
	// suspect is set once any corruption was found, so that healthy logs skip the lookups.
	suspect bool
	// epochsDiffer is set once a peer has confirmed a batch whose leader epoch contradicts the leader
	// epoch cache, which shows that the cache is wrong and not the batch.
	epochsDiffer bool
	// last describes the latest call of Verify or ReadChecked.
	last lastVerify
	// comparisons are the spans that sequential readers have compared last, oldest first.
	comparisons []comparison
	// digestsDropped is set while the journal may have digests that a repair has dropped.
	digestsDropped bool
	// rebuilding is held while a transaction index is rebuilt. rebuildsSoon is set while the task of
	// rebuildSoon exists.
	rebuilding   task.Lock
	rebuildsSoon bool
	// scanned counts the bytes that were read to check or rebuild files, for the scrub's rate limit.
	scanned int64
}

// Corruptions lists the known corrupt ranges that affect undeleted records, in offset order.
func (l *Log) Corruptions() (all []*Corruption) {
	if !l.integrity.suspect || l.failed != nil {
		return nil
	}
	for _, s := range l.chain.Segments {
		all = s.AppendCorruptions(all, l.LocalStartOffset())
	}
	return all
}

// HasCorruptSegment reports whether any segment has a known corrupt range, even one of deleted
// records.
func (l *Log) HasCorruptSegment() bool {
	return l.integrity.suspect && l.failed == nil &&
		slices.ContainsFunc(l.chain.Segments, (*segment.Segment).IsCorrupt)
}

// record adds a corrupt range, unless another task has found it in the meantime.
func (l *Log) record(s *segment.Segment, c *Corruption) {
	if !s.AddCorruption(c, l.LocalStartOffset()) {
		return
	}
	l.integrity.suspect = true
	s.NoteCold() // the device has supplied pages, so earlier verifications no longer count
	// Clear the cached positions, so that reads go through readSegment, which avoids corrupt ranges.
	l.tail.Clear()
	l.reads.Clear()
}

// ErrDifferentCopy means that a peer's batches are not the ones that a corrupt range held: the two
// logs were compacted differently, or have diverged.
var ErrDifferentCopy = errors.New("the peer's batches differ from the local ones")

// Repair overwrites a corrupt range with a peer's copy, and waits until that is durable. copies are
// the peer's batches from c.Offset to c.End, without any that compaction has removed from this log.
// No byte outside the range changes, so a crash or an error loses nothing. It returns
// ErrInterrupted if the range is no longer part of the log.
func (l *Log) Repair(t *task.Task, c *Corruption, copies []batch.Batch) error {
	err := l.repair(t, c, copies)
	if !errors.Is(err, errDigestsDropped) {
		return err
	}
	// The old digests must not return after a crash, or they would reject the new batches.
	if err := l.Checkpoint(t); err != nil {
		if errors.Is(err, env.ErrIO) {
			l.home.Journal.Fail(err)
		}
		return err
	}
	if err := l.home.Journal.Await(t, l.home.Journal.Appended(), kafka.Never); err != nil {
		return err
	}
	l.integrity.digestsDropped = false
	return l.repair(t, c, copies)
}

func (l *Log) repair(t *task.Task, c *Corruption, copies []batch.Batch) error {
	l.maintenance.Acquire(t, otherMaintenance)
	defer l.maintenance.Release()
	s := c.Segment()
	if l.move.frozen || !slices.Contains(l.Corruptions(), c) {
		return ErrInterrupted
	}
	s.Acquire()
	defer s.Release()
	if err := s.Open(); err != nil {
		return err
	}
	stored := make([]byte, c.Length)
	if _, err := s.File.ReadAt(t, stored, kafka.Position(c.Position)); err != nil {
		return err
	}
	if !slices.Contains(l.Corruptions(), c) {
		return ErrInterrupted
	}
	good := slices.Concat(copies...)
	same := bytes.Equal(good, stored)
	if len(good) != len(stored) || !l.fits(c, copies, same) {
		return ErrDifferentCopy
	}
	if err := l.checkCopies(c, copies); err != nil {
		return err
	}
	if l.integrity.digestsDropped {
		return errDigestsDropped
	}
	if err := l.overwrite(t, c, good); err != nil {
		return err
	}
	l.integrity.epochsDiffer = l.integrity.epochsDiffer || same && errors.Is(c.Cause, errEpoch)
	s.RemoveCorruption(c)
	l.compaction.generation++ // a running compaction or verification may have read the old bytes
	l.compaction.uncleanable = nil
	if changesNewest(s, c, copies) {
		s.Times.Suspect = true // the audit of the index corrects the timestamp
	}
	if !s.IsCorrupt() {
		l.rebuildSoon(s)
	}
	return nil
}

// changesNewest reports whether a repair contradicts the maximum timestamp of its segment.
func changesNewest(s *segment.Segment, c *Corruption, copies []batch.Batch) bool {
	newest := kafka.NoTimestamp
	for _, b := range copies {
		newest = max(newest, batchfile.MaxTimestamp(b))
	}
	hadNewest := c.Offset <= s.MaxTimestampOffset && s.MaxTimestampOffset < c.End
	return newest > s.MaxTimestamp || (hadNewest && newest < s.MaxTimestamp)
}

// fits reports whether the peer's batches are intact, in order, and within the offsets of a corrupt
// range. Unless anyEpoch is set, their leader epochs must also match this log's: the same offset in
// the same leader epoch holds the same record on every replica (KIP-101).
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
	s := c.Segment()
	current := func() bool { return slices.Contains(l.Corruptions(), c) }
	if err := s.Overwrite(t, c, good, current); err != nil {
		return fmt.Errorf("repair %s at %d: %w", s.Name, c.Position, err)
	}
	if err := s.SyncBatches(t); err != nil {
		l.home.Journal.Fail(err)
		return err
	}
	return nil
}

// RollPastCorruption rolls the active segment if it has a corrupt range, so that deleting the
// records up to the current log end offset removes the file.
func (l *Log) RollPastCorruption() error {
	if l.failed != nil || !l.chain.Active().IsCorrupt() {
		return nil
	}
	return l.Roll()
}
