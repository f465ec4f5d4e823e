package log

import (
	"cmp"
	"errors"
	"fmt"

	"odradek/core/assert"
	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/log/internal/index"
	"odradek/core/log/internal/segment"
)

// Appended is the result of Append: the offsets assigned to the batch. Keep it at four fields: with
// a fifth, Go would return it through memory, which slows small requests by 2%.
type Appended struct {
	BaseOffset kafka.Offset
	LastOffset kafka.Offset
	// LogAppendTime is the batch's timestamp if the leader assigned it, and otherwise NoTimestamp. For
	// a duplicate it is the timestamp of the original batch.
	LogAppendTime kafka.Timestamp
	// Duplicate is set if the log already has the batch, at these offsets.
	Duplicate bool
}

// Append appends a validated batch as the leader. It sets the batch's base offset and leader epoch
// in place, and does not block. The batch is readable immediately, and is flushed once
// FlushedEndOffset is above its last offset.
//
// If it returns an error code or an error, nothing was appended. The code reports an invalid
// request: OUT_OF_ORDER_SEQUENCE_NUMBER, INVALID_PRODUCER_EPOCH, INVALID_TXN_STATE,
// RECORD_LIST_TOO_LARGE (larger than segment.bytes) or MESSAGE_TOO_LARGE (too large for the
// journal). The error is one of:
//   - journal.ErrCongested: call AwaitReady and retry.
//   - env.ErrNoSpace: the disk is full, and the log stays online.
//   - The result of Failed, which wraps env.ErrIO, ErrCorrupt or ErrClosed.
//
// Source: Kafka's UnifiedLog.append.
func (l *Log) Append(b batch.Batch, epoch kafka.LeaderEpoch) (Appended, kafka.ErrorCode, error) {
	if err := l.Failed(); err != nil {
		return Appended{}, kafka.None, err
	}
	if b.ProducerID() >= 0 && !b.IsControl() {
		known, duplicate, code := l.producers.Check(b)
		if code != kafka.None {
			return Appended{}, code, nil
		}
		if duplicate {
			return Appended{
				BaseOffset: known.BaseOffset(), LastOffset: known.LastOffset, Duplicate: true,
				LogAppendTime: known.Timestamp,
			}, kafka.None, nil
		}
	}
	if int64(len(b)) > l.config.SegmentBytes {
		return Appended{}, kafka.ErrRecordListTooLarge, nil
	}
	// Check for congestion before setting the base offset: validation requires it to be 0, so a retry
	// would fail.
	if l.move.paused || !l.mayAppend() {
		return Appended{}, kafka.None, journal.ErrCongested
	}
	b.SetBaseOffset(l.logEndOffset)
	b.SetLeaderEpoch(epoch)
	if err := l.appendAssigned(b); err != nil {
		if errors.Is(err, journal.ErrTooLarge) {
			return Appended{}, kafka.ErrMessageTooLarge, nil
		}
		return Appended{}, kafka.None, err
	}
	appended := Appended{
		BaseOffset: b.BaseOffset(), LastOffset: b.LastOffset(), LogAppendTime: kafka.NoTimestamp,
	}
	if b.TimestampType() == batch.LogAppendTime {
		appended.LogAppendTime = b.MaxTimestamp()
	}
	return appended, kafka.None, nil
}

// AppendFetched appends a batch from the leader unchanged, as a follower. The batch's base offset
// may be above the log end offset if compaction has left a gap. A base offset below the log end
// offset fails with ErrBadFollow. The other errors are those of Append.
func (l *Log) AppendFetched(b batch.Batch) error {
	if err := l.Failed(); err != nil {
		return err
	}
	if b.BaseOffset() < l.logEndOffset {
		return fmt.Errorf("append %s at %d: batch with base offset %d: %w",
			l.chain.Dir, l.logEndOffset, b.BaseOffset(), ErrBadFollow)
	}
	gap, err := l.LeavesGap(b), l.appendAssigned(b)
	if gap && err == nil {
		l.compaction.noteFetched(b.NextOffset())
	}
	return err
}

// appendAssigned writes a batch with assigned offsets to the active segment and the journal.
// Nothing can fail after the write to the segment, so an error leaves the log unchanged.
func (l *Log) appendAssigned(b batch.Batch) error {
	assert.That(!l.truncating, "nothing is appended during truncation")
	if l.move.paused || !l.mayAppend() {
		return journal.ErrCongested
	}
	durable := l.config.FlushPolicy == Durable
	if durable {
		if err := l.home.Journal.Ready(len(b)); err != nil {
			return err
		}
	}
	if l.chain.Status == segment.DirAbsent && !b.IsControl() {
		if err := l.checkInodes(); err != nil {
			return l.writeFailed(err)
		}
	}
	if err := l.ensureDirectory(); err != nil {
		return l.writeFailed(err)
	}
	previous := l.chain.Active()
	if err := l.rollIfDue(b); err != nil {
		return l.writeFailed(err)
	}
	if o := l.home.observer; o != nil {
		o.LogAppending(l, b)
	}
	s := l.chain.Active()
	position := s.Size
	if err := s.Append(b, l.config.IndexIntervalBytes, l.bufferFor(b)); err != nil {
		return l.writeFailed(cmp.Or(l.undoRollPastEnd(previous), err))
	}
	if !durable && s.Base > l.logEndOffset {
		l.holdUntilCheckpoint() // recovery's scan would end at the gap before the segment
	}
	s.NoteAppend(b.BaseOffset(), l.home.Loop.Now(), l.home.limits.trackedBytes)
	l.epochs.Extend(l.logEndOffset, b.LeaderEpoch(), b.BaseOffset())
	if aborted, ok := l.producers.Apply(b); ok {
		l.noteAborted(s, aborted)
	}
	if b.BaseOffset() > l.logEndOffset {
		l.tail.Clear() // the leader's compaction has left a gap
	}
	l.tail.Add(index.Boundary{Base: b.BaseOffset(), Position: position}, l.flushedEndOffset)
	l.announceRecords()
	l.logEndOffset = b.NextOffset()
	l.notifyChange()
	l.countBusy()
	l.markDirty()
	assert.That(l.logEndOffset == s.Next, "the log ends where its active segment does")
	if durable {
		l.journalBatch(s, kafka.Position(position), b)
		l.home.writeback.Advance(s, len(b), l.home.Loop.Now())
	}
	l.scheduleWrite()
	return nil
}

// writeFailed wraps the error of a write to the page cache. A full disk fails only this append. Any
// other error indicates a failing device, and takes the log directory offline.
func (l *Log) writeFailed(err error) error {
	err = fmt.Errorf("append %s at %d: %w", l.chain.Dir, l.logEndOffset, err)
	if !errors.Is(err, env.ErrNoSpace) {
		l.home.Journal.Fail(err)
	}
	return err
}

// ReserveSpace reserves disk space for consecutive appends with the given total size. It returns
// env.ErrNoSpace if the disk is too full. If only the disk's emergency reserve is left, or the file
// system cannot preallocate, it reserves nothing and only checks that the bytes can be written now.
func (l *Log) ReserveSpace(bytes int64) error {
	if err := l.ensureDirectory(); err != nil {
		return l.writeFailed(err)
	}
	s := l.chain.Active()
	if err := s.Open(); err != nil {
		return err
	}
	if err := s.EnsureSpace(bytes); err != nil {
		return l.writeFailed(err)
	}
	return nil
}
