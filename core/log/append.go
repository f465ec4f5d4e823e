package log

import (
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

// Appended is where a batch went. With a fifth field it would be returned through memory, which
// costs small requests 2 %.
type Appended struct {
	BaseOffset kafka.Offset
	LastOffset kafka.Offset
	// LogAppendTime is the batch's timestamp if the leader set it, else
	// NoTimestamp. A duplicate has its first appending's timestamp.
	LogAppendTime kafka.Timestamp
	// Duplicate is set when the batch was appended before, at these offsets.
	Duplicate bool
}

// Append writes a validated batch at the log's end, under the leader's epoch.
// It stamps the batch's base offset and leader epoch in place, and does not
// wait: the batch can be read at once, and survives once FlushedEndOffset is
// above its last offset.
//
// The code is the client's fault, and nothing was appended:
// OUT_OF_ORDER_SEQUENCE_NUMBER, INVALID_PRODUCER_EPOCH, RECORD_LIST_TOO_LARGE (a
// batch over segment.bytes), MESSAGE_TOO_LARGE (one the journal can't take).
// The error is the world's fault, and nothing was appended either:
// journal.ErrCongested (wait with AwaitReady, then try again),
// env.ErrNoSpace (nothing is wrong with the log), and the log's failure, which
// wraps env.ErrIO, ErrCorrupt or ErrClosed. Source: Kafka's UnifiedLog.append.
func (l *Log) Append(b batch.Batch, epoch kafka.LeaderEpoch) (Appended, kafka.ErrorCode, error) {
	if err := l.Failed(); err != nil {
		return Appended{}, kafka.None, err
	}
	if b.ProducerID() >= 0 && !b.IsControl() {
		known, code := l.producers.Check(b)
		if code != kafka.None {
			return Appended{}, code, nil
		}
		if known != nil {
			return Appended{
				BaseOffset: known.BaseOffset(), LastOffset: known.LastOffset, Duplicate: true,
				LogAppendTime: known.Timestamp,
			}, kafka.None, nil
		}
	}
	if int64(len(b)) > l.config.SegmentBytes {
		return Appended{}, kafka.ErrRecordListTooLarge, nil
	}
	if l.move.paused || !l.mayAppend() { // a stamped batch would not pass validation again
		return Appended{}, kafka.None, journal.ErrCongested
	}
	b.SetBaseOffset(l.logEndOffset)
	b.SetLeaderEpoch(epoch)
	if err := l.put(b); err != nil {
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

// AppendFetched writes a batch of the leader's as it is. It must begin at
// logEndOffset or, where compaction has left a gap, above: ErrBadFollow
// otherwise. Other errors are Append's.
func (l *Log) AppendFetched(b batch.Batch) error {
	if err := l.Failed(); err != nil {
		return err
	}
	if b.BaseOffset() < l.logEndOffset {
		return fmt.Errorf("append %s at %d: batch with base offset %d: %w",
			l.chain.Dir, l.logEndOffset, b.BaseOffset(), ErrBadFollow)
	}
	gap, err := l.LeavesGap(b), l.put(b)
	if gap && err == nil {
		l.compaction.noteFetched(b.NextOffset())
	}
	return err
}

// put writes a stamped batch to the active segment and to the journal. All that
// can fail comes first; from the write on, nothing does.
func (l *Log) put(b batch.Batch) error {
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
	if err := l.rollIfDue(b); err != nil {
		return l.writeFailed(err)
	}
	s := l.chain.Active()
	position := s.Size
	if err := s.Append(b, l.config.IndexIntervalBytes, &l.home.gathering); err != nil {
		return l.writeFailed(err)
	}
	l.epochs.Extend(l.logEndOffset, b.LeaderEpoch(), b.BaseOffset())
	if aborted, ok := l.producers.Apply(b); ok {
		l.noteAborted(s, aborted)
	}
	if b.BaseOffset() > l.logEndOffset {
		l.tail.Clear() // the leader's compaction has left a gap
	}
	l.tail.Add(index.Boundary{Base: b.BaseOffset(), Position: position}, l.flushedEndOffset)
	l.logEndOffset = b.NextOffset()
	l.notifyChange()
	l.markDirty()
	assert.That(l.logEndOffset == s.Next, "the log ends where its active segment does")
	if durable {
		l.journalBatch(s, kafka.Position(position), b)
		l.home.writeback.Advance(s, len(b), l.home.Loop.Now())
	} else {
		l.movesAtTurnEnd()
	}
	return nil
}

// writeFailed decides what an error of the page cache means. A full disk is
// the client's bad luck; anything else means that the device is going.
func (l *Log) writeFailed(err error) error {
	err = fmt.Errorf("append %s at %d: %w", l.chain.Dir, l.logEndOffset, err)
	if !errors.Is(err, env.ErrNoSpace) {
		l.home.Journal.Fail(err)
	}
	return err
}

// TakeRoom takes the room on the device for batches that are to be appended one after the other, of
// so many bytes in all: env.ErrNoSpace if the disk is too full. Where nothing can be reserved, as
// only the room that is kept aside is left or the file system has no call for it, it makes sure
// that so much can be written now.
func (l *Log) TakeRoom(bytes int64) error {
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
