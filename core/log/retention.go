package log

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"

	"odradek/core/assert"
	"odradek/core/internal/fileio"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/log/internal/filename"
	"odradek/core/log/internal/producer"
	"odradek/core/log/internal/segment"
	"odradek/core/task"
)

// CatchUp sets missing segment creation times and expires old producers in the recovered logs. Call
// it before Begin.
//
// A segment with an unknown creation time counts as created now. Otherwise retention.ms would
// immediately delete one whose records have no timestamps. CatchUp expires producers only in logs
// that have no State in the journal: recovery scanned their segments and so restored every
// producer, however old. In other logs, RetentionStep expires producers.
func (r *Recovered) CatchUp(now kafka.Timestamp, producerExpirationMs int64) {
	for _, l := range r.Logs {
		if l.Err != nil {
			continue
		}
		for i := range l.state.Segments {
			l.state.Segments[i].DefaultCreated(now)
		}
		l.state.Durable.Segment.DefaultCreated(now)
		if !l.known {
			l.state.Producers.ExpireStep(now, producerExpirationMs, l.state.Producers.Len())
		}
	}
}

const (
	// segmentsPerStep is the number of segments that one RetentionStep deletes. Each step scans the
	// list of segments, so it deletes 1/retentionStepsDivisor of that list if this is more.
	segmentsPerStep       = 8
	retentionStepsDivisor = 16
	// producersPerStep is about the number of producers that one RetentionStep checks.
	producersPerStep = 1024
)

// obsoleteSegment is a segment that is no longer part of the log, and whose files await removal.
type obsoleteSegment struct {
	segment *segment.Segment
	// replaced is set if compaction or a move to another log directory is responsible for removing the
	// files. removeObsolete then only closes them.
	replaced bool
	// after is the journal entry that must be committed first.
	after journal.Sequence
}

// afterNextState is a value of obsoleteSegment.after that keeps the files until the log's next
// State is committed. Under the Background policy batches are not journaled, so recovery needs the
// segments to rebuild the producer state since the last State.
const afterNextState = journal.Sequence(math.MaxUint64)

// releaseObsolete lets the obsolete segments below base that wait for the next State (see
// afterNextState) be removed once the journal entry with the sequence state is committed.
func (l *Log) releaseObsolete(base kafka.Offset, state journal.Sequence) {
	for i := range l.obsolete {
		if one := &l.obsolete[i]; one.after == afterNextState && one.segment.Base < base {
			one.after = state
		}
	}
}

// pendingStart is a new log start offset. It becomes durable when the journal commits the sequence
// in after.
type pendingStart struct {
	to    kafka.Offset
	after journal.Sequence
}

// DeleteRecords advances the log start offset to before. Earlier records become unreadable
// immediately, and the deletion is durable after the next journal commit. It ignores an offset that
// is not above the log start offset, and returns ErrOutOfRange for one above the log end offset.
// The caller must limit it to the high watermark. It does not block. During a truncation it takes
// effect when that ends.
func (l *Log) DeleteRecords(before kafka.Offset) error {
	if err := l.Failed(); err != nil {
		return err
	}
	if before > l.logEndOffset {
		return ErrOutOfRange
	}
	if l.truncating {
		// The truncation is reading the segments, and is about to commit a State that lists them.
		l.deferredStart = max(l.deferredStart, before)
	} else if l.move.frozen {
		// The log is switching disks. Move.Switch journals the new offset and deletes the segments
		// afterwards.
		l.logStartOffset = max(l.logStartOffset, before)
	} else if before > l.logStartOffset {
		l.advanceStart(before)
	}
	return nil
}

// advanceStart advances the log start offset and deletes the segments that are entirely below it.
func (l *Log) advanceStart(to kafka.Offset) {
	assert.That(to >= l.logStartOffset && to <= l.logEndOffset,
		"deleting records advances logStartOffset within the log")
	l.logStartOffset = to
	l.epochs.TruncateFromStart(to)
	l.dropSegments()
}

// dropSegments journals the start offsets and deletes the segments below the local one.
func (l *Log) dropSegments() {
	l.notifyChange()
	first := l.firstLive()
	after := l.journalStart()
	l.pendingStarts = append(l.pendingStarts, pendingStart{l.logStartOffset, after})
	if l.config.FlushPolicy == Background && first > 0 {
		after = afterNextState
		l.writer.RequestCheckpoint()
	}
	for _, s := range l.chain.Segments[:first] {
		l.obsolete = append(l.obsolete, obsoleteSegment{segment: s, after: after})
	}
	l.chain.Segments = slices.Delete(l.chain.Segments, 0, first)
	l.recentlyAborted = producer.DropAborted(l.recentlyAborted, 0, l.chain.Segments[0].Base)
	l.sweepSoon()
}

// firstLive returns the index of the segment that contains the local start offset.
func (l *Log) firstLive() int {
	first := 0
	for first+1 < len(l.chain.Segments) && l.chain.Segments[first+1].Base <= l.LocalStartOffset() {
		first++
	}
	return first
}

// journalStart appends a LogStart entry with the log start offset and the first segment. Its data
// is offloadedEnd, if the log has remote records.
func (l *Log) journalStart() journal.Sequence {
	base := l.chain.Segments[l.firstLive()].Base
	var data []byte
	if l.HasOffloaded() {
		data = binary.LittleEndian.AppendUint64(nil, uint64(l.offloadedEnd))
	}
	return l.writer.Append(journal.LogStart,
		l.logStartOffset, kafka.Position(base), data, l.logEndOffset)
}

// RetentionStep deletes a limited number of segments that exceed retention.ms or retention.bytes or
// are below the log start offset, and expires a limited number of producers. It deletes nothing at
// or above the high watermark. It reports whether more work is due now, and does not block. If now
// is NoTimestamp, nothing expires by time.
//
// If all segments are deletable, it first rolls the active one, unless that is empty. A log is
// therefore never larger than retention.bytes plus its oldest segment, and is empty with
// retention.bytes=0. Source: Kafka 4.4, UnifiedLog.deletableSegments.
func (l *Log) RetentionStep(now kafka.Timestamp, highWatermark kafka.Offset) (bool, error) {
	if l.failed != nil || l.truncating || l.move.frozen {
		return false, nil // a later RetentionStep does the work
	}
	if err := l.Failed(); err != nil {
		return false, err
	}
	l.DropOffloaded()
	if err := l.ageFutureSegments(now); err != nil {
		return false, err
	}
	more := l.producers.ExpireStep(now, l.home.extended(l.config.ProducerExpirationMs),
		l.home.limits.producersPerStep)
	n, err := l.deletable(now, highWatermark)
	if err != nil || n == 0 {
		return more, err
	}
	if n == len(l.chain.Segments) {
		if err := l.Roll(); err != nil {
			return false, err
		}
	}
	limit := min(n, max(l.home.limits.segmentsPerStep, len(l.chain.Segments)/retentionStepsDivisor))
	// Recovery can leave segments below the log start offset. Use max so that deleting them does not
	// move that offset back.
	l.advanceStart(max(l.chain.Segments[limit].Base, l.logStartOffset))
	return more || limit < n, nil
}

// deletable returns how many of the oldest segments may be deleted.
func (l *Log) deletable(now kafka.Timestamp, highWatermark kafka.Offset) (int, error) {
	if l.HasOffloaded() {
		return 0, nil // the remote records are older, so they must be deleted first
	}
	excess := l.chain.SizeBytes() - l.config.RetentionBytes
	for i, s := range l.chain.Segments {
		end := s.Next
		last := i == len(l.chain.Segments)-1
		if !last {
			end = l.chain.Segments[i+1].Base
		}
		tooBig := l.config.Delete && l.config.RetentionBytes >= 0 && excess >= s.Size
		tooOld := l.config.Delete && l.config.RetentionMs >= 0 && l.isTooOld(i, now)
		below := !last && end <= l.logStartOffset
		if end > highWatermark || s.Size == 0 && last || !tooBig && !tooOld && !below {
			return i, nil
		}
		excess -= s.Size
	}
	return len(l.chain.Segments), nil
}

// ageOf returns the age in milliseconds of a segment's newest record.
func ageOf(s *segment.Segment, now kafka.Timestamp) int64 {
	newest := s.MaxTimestamp
	if newest < 0 {
		newest = s.Created // Kafka uses the file's modification time
	}
	return int64(now - newest)
}

// sweepSoon starts a task that removes the files of obsolete segments, if their deletion is
// committed.
func (l *Log) sweepSoon() {
	if l.sweeping || len(l.obsolete) == 0 || l.isSwapping() ||
		l.home.Journal.Committed() < l.obsolete[0].after && l.home.Journal.Failed() == nil {
		return
	}
	l.sweeping = true
	l.home.Loop.Spawn("remove old segments of "+l.chain.Dir, l.sweep)
}

// sweep waits file.delete.delay.ms so that readers can finish, then removes the obsolete segments
// one by one.
func (l *Log) sweep(t *task.Task) {
	defer func() { l.sweeping = false }()
	for len(l.obsolete) > 0 {
		t.Sleep(kafka.Milliseconds(l.config.FileDeleteDelayMs))
		if l.closed || l.Failed() != nil || len(l.obsolete) == 0 || l.isSwapping() ||
			l.home.Journal.Committed() < l.obsolete[0].after {
			return
		}
		ready := 0
		for ready < len(l.obsolete) && l.home.Journal.Committed() >= l.obsolete[ready].after {
			ready++
		}
		for range ready {
			if err := l.removeObsolete(); err != nil {
				l.home.Journal.Fail(err)
				return
			}
			t.Yield()
			if l.closed || len(l.obsolete) == 0 { // StartAt may have removed the others
				return
			}
		}
	}
}

// removeObsolete removes the files of the oldest obsolete segment, including its producer snapshot.
func (l *Log) removeObsolete() error {
	s, replaced := l.obsolete[0].segment, l.obsolete[0].replaced
	l.obsolete[0] = obsoleteSegment{}
	l.obsolete = l.obsolete[1:]
	l.notifyChange()
	if err := s.Retire(); err != nil {
		return fmt.Errorf("close %s: %w", s.Name, err)
	}
	if replaced {
		return nil
	}
	l.chain.DirDirty = true
	if err := l.removeSnapshot(s.Base); err != nil {
		return err
	}
	return s.Remove()
}

// removeSnapshot removes the producer snapshot of a deleted segment, if it has one.
func (l *Log) removeSnapshot(base kafka.Offset) error {
	return fileio.RemoveIfExists(l.home.Disk, filename.Of(l.chain.Dir, base, filename.SnapshotSuffix))
}
