package log

import (
	"math"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/log/internal/index"
	"odradek/core/log/internal/producer"
	"odradek/core/log/internal/segment"
	"odradek/internal/protocol/walltime"
)

// pendingSnapshot is a producer snapshot that has not been written yet.
type pendingSnapshot struct {
	offset kafka.Offset
	// producers is never changed.
	producers producer.Table
}

// rollIfDue rolls the active segment if a batch does not fit into it.
func (l *Log) rollIfDue(b batch.Batch) error {
	if !mustRoll(l.chain.Active(), b, &l.config, l.home.Clock.Wall()) {
		return nil
	}
	if err := l.checkInodes(); err != nil && !b.IsControl() {
		return err
	}
	return l.rollTo(b.BaseOffset())
}

// Roll starts a new segment at the log end offset, unless the active one is empty or the log is
// switching disks.
func (l *Log) Roll() error {
	if err := l.Failed(); err != nil {
		return err
	}
	if l.chain.Active().Size == 0 || l.move.frozen {
		return nil
	}
	old := l.chain.Active()
	err := l.rollTo(l.logEndOffset)
	if l.home.files.OverLimit() { // retention may roll many logs in one turn
		old.CloseIfIdle()
		l.chain.Active().CloseIfIdle()
	}
	return err
}

// rollTo starts a new segment at base, and requests a checkpoint. That syncs the old segment and
// writes a producer snapshot at base, from which Kafka would rebuild the producer state.
func (l *Log) rollTo(base kafka.Offset) error {
	s, err := l.chain.Add(base)
	if err != nil {
		return err
	}
	s.Created, s.Jitter = l.home.Clock.Wall(), l.randomJitter()
	s.NoteRoll()
	l.tail.Clear()
	l.notifyChange()
	l.snapshots = append(l.snapshots, pendingSnapshot{base, l.producers.Clone()})
	l.writer.RequestCheckpoint()
	return nil
}

// mustRoll reports whether a batch must go into a new segment. The rules are
// Kafka's (LogSegment.shouldRoll), except that a timestamp in the future does not delay a roll.
func mustRoll(s *segment.Segment, b batch.Batch, config *Config, now kafka.Timestamp) bool {
	last := b.LastOffset()
	if s.Size == 0 {
		return last-s.Base > math.MaxInt32
	}
	if s.Size > config.SegmentBytes-int64(len(b)) {
		return true
	}
	age := int64(now - s.Created)
	if walltime.IsFuture(s.FirstTimestamp, now) {
		age = max(age, int64(b.MaxTimestamp()-s.FirstTimestamp))
	} else if s.FirstTimestamp >= 0 {
		age = int64(b.MaxTimestamp() - s.FirstTimestamp)
	}
	if age > config.rollMs()-s.Jitter {
		return true
	}
	// Keep one time index entry free for the final entry that Seal adds.
	entriesMax := config.SegmentIndexBytes / index.OffsetEntrySize
	timesMax := config.SegmentIndexBytes/index.TimeEntrySize - 1
	return int64(s.Offsets.Count()) >= entriesMax || int64(s.Times.Count()) >= timesMax ||
		last-s.Base > math.MaxInt32
}
