package log

import (
	"errors"
	"math"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/log/internal/index"
	"odradek/core/log/internal/producer"
	"odradek/core/log/internal/segment"
	"odradek/core/protocol/walltime"
)

// pendingSnapshot is a producer snapshot that has not been written yet.
type pendingSnapshot struct {
	offset kafka.Offset
	// producers is never changed.
	producers producer.Table
}

// rollIfDue rolls the active segment if a batch does not fit into it.
func (l *Log) rollIfDue(b batch.Batch) error {
	if !l.mustRoll(b) {
		return nil
	}
	if err := l.checkInodes(); err != nil && !b.IsControl() {
		return err
	}
	// A gap before a fetched batch belongs to the new segment, if its offsets allow that. Recovery
	// would take a gap between two unsynced segments for the lost end of the first.
	if b.LastOffset()-l.logEndOffset <= math.MaxInt32 {
		return l.rollTo(l.logEndOffset)
	}
	return l.rollTo(b.BaseOffset())
}

// undoRollPastEnd follows a failed append. If that has rolled from the segment previous to one
// above the log end offset, it removes the new one: another leader may send a batch below it.
func (l *Log) undoRollPastEnd(previous *segment.Segment) error {
	s := l.chain.Active()
	if s == previous || s.Base <= l.logEndOffset {
		return nil
	}
	l.chain.Segments = l.chain.Segments[:len(l.chain.Segments)-1]
	l.snapshots = l.snapshots[:len(l.snapshots)-1]
	return errors.Join(s.Retire(), s.Remove())
}

// Roll starts a new segment at the log end offset, unless the active one is empty or the log is
// being truncated or switching disks.
func (l *Log) Roll() error {
	if err := l.Failed(); err != nil {
		return err
	}
	if l.chain.Active().Size == 0 || l.truncating || l.move.frozen {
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

// mustRoll reports whether a batch must go into a new segment. The rules are Kafka's
// (LogSegment.shouldRoll), except for postponesRoll, affordsRoll and timestamps in the future.
func (l *Log) mustRoll(b batch.Batch) bool {
	s, config := l.chain.Active(), &l.config
	overflows := b.LastOffset()-s.Base > math.MaxInt32
	if overflows || s.Size == 0 {
		return overflows
	}
	now := l.home.Clock.Wall()
	age := int64(now - s.Created)
	if walltime.IsFuture(s.FirstTimestamp, now) {
		age = max(age, int64(b.MaxTimestamp()-s.FirstTimestamp))
	} else if s.FirstTimestamp >= 0 {
		age = int64(b.MaxTimestamp() - s.FirstTimestamp)
	}
	// Keep one time index entry free for the final entry that Seal adds.
	entriesMax := config.SegmentIndexBytes / index.OffsetEntrySize
	timesMax := config.SegmentIndexBytes/index.TimeEntrySize - 1
	if int64(s.Offsets.Count()) >= entriesMax || int64(s.Times.Count()) >= timesMax {
		return config.Compact || l.affordsRoll() // the cleaner would split the segment anyway
	}
	isDue := s.Size > config.SegmentBytes-int64(len(b)) || age > config.rollMs()-s.Jitter
	return isDue && !l.postponesRoll(s.Size+int64(len(b)), now) && l.affordsRoll()
}

// A roll writes a snapshot of all producers and a State with all segments, and each segment stays
// in memory. With a tiny segment.ms or segment.bytes, that cost would grow faster than the log.
const (
	rollBytesPerProducer = 64
	rollBytesPerSegment  = 256
	// cheapRollBytes is the cost up to which a roll is never postponed.
	cheapRollBytes = 256 << 10
	// A segment of this size or age is rolled at any cost.
	postponedBytesMax = 1 << 30
	postponedMsMax    = 10 * 60_000
)

// postponesRoll reports whether the active segment is too small and too young for a costly roll.
func (l *Log) postponesRoll(sizeBytes int64, now kafka.Timestamp) bool {
	cost := rollBytesPerProducer*l.producers.Len() + rollBytesPerSegment*len(l.chain.Segments)
	isSmall := sizeBytes < min(int64(cost), postponedBytesMax)
	ageMs := now - l.chain.Active().Created
	isYoung := 0 <= ageMs && ageMs < postponedMsMax
	return cost > l.home.limits.cheapRollBytes && isSmall && isYoung
}
