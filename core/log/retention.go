package log

import (
	"fmt"
	"math"
	"slices"

	"odradek/core/assert"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/log/internal/fileio"
	"odradek/core/log/internal/filename"
	"odradek/core/log/internal/producer"
	"odradek/core/log/internal/segment"
	"odradek/core/task"
)

// CatchUp brings what was found up to the wall clock, before Begin writes it down.
//
// Segments of which nobody knows when they were made count as made now: retention.ms
// counts from there when their records have no timestamps, and would else take them at
// once. Producers that have expired are forgotten in logs that no journal knows, where all
// that ever wrote were found; of other logs they go at the next RetentionSteps.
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
	// segmentsPerStep is how many segments a RetentionStep lets go of.
	segmentsPerStep = 8
	// producersPerStep is how many producers a RetentionStep looks at.
	producersPerStep = 1024
)

// doomedSegment is a segment that is no part of the log any more.
type doomedSegment struct {
	segment *segment.Segment
	// replaced is set when another segment has taken its place, and the names of its
	// files: only its own handles are left to go.
	replaced bool
	// after is the journal entry that must be durable first.
	after journal.Sequence
}

// afterNextState is after for a segment that has to stay until a later State of its log. As long as
// appends are not journaled, only the files say what producers have sent since the last State.
const afterNextState = journal.Sequence(math.MaxUint64)

// freeDoomed lets segments go once a State is durable that begins behind them.
func (l *Log) freeDoomed(behind kafka.Offset, state journal.Sequence) {
	for i := range l.doomed {
		if one := &l.doomed[i]; one.after == afterNextState && one.segment.Base < behind {
			one.after = state
		}
	}
}

// movedStart is a move of the logStartOffset that is durable after an entry.
type movedStart struct {
	to    kafka.Offset
	after journal.Sequence
}

// DeleteRecords moves logStartOffset up to before; records below it are gone
// for readers at once, and for good when the journal has committed. An offset
// that is not above logStartOffset changes nothing; one above logEndOffset is
// ErrOutOfRange. The caller bounds it by the highWatermark. It does not wait.
func (l *Log) DeleteRecords(before kafka.Offset) error {
	if err := l.Failed(); err != nil {
		return err
	}
	if before > l.logEndOffset {
		return ErrOutOfRange
	}
	if l.move.frozen {
		l.logStartOffset = max(l.logStartOffset, before) // Move.Switch does the rest
	} else if before > l.logStartOffset {
		l.moveStart(before)
	}
	return nil
}

// moveStart moves logStartOffset and lets go of what is wholly below it.
func (l *Log) moveStart(to kafka.Offset) {
	assert.That(to >= l.logStartOffset && to <= l.logEndOffset,
		"deleting records advances logStartOffset within the log")
	l.logStartOffset = to
	l.epochs.TruncateFromStart(to)
	l.notifyChange()
	first := l.firstLive()
	after := l.journalStart()
	l.movedStarts = append(l.movedStarts, movedStart{to, after})
	if l.config.FlushPolicy == Background && first > 0 {
		after = afterNextState
		l.writer.RequestCheckpoint()
	}
	for _, s := range l.chain.Segments[:first] {
		l.doomed = append(l.doomed, doomedSegment{segment: s, after: after})
	}
	l.chain.Segments = slices.Delete(l.chain.Segments, 0, first)
	l.recentlyAborted = producer.DropAborted(l.recentlyAborted, 0, l.chain.Segments[0].Base)
	l.sweepSoon()
}

// firstLive is the first segment that has something at or above logStartOffset.
func (l *Log) firstLive() int {
	first := 0
	for first+1 < len(l.chain.Segments) && l.chain.Segments[first+1].Base <= l.logStartOffset {
		first++
	}
	return first
}

// journalStart appends where the log starts, and with which segment.
func (l *Log) journalStart() journal.Sequence {
	base := l.chain.Segments[l.firstLive()].Base
	return l.writer.Append(journal.LogStart,
		l.logStartOffset, kafka.Position(base), nil, l.logEndOffset)
}

// RetentionStep lets go of some segments that retention.ms, retention.bytes or
// logStartOffset no longer ask for, but of nothing at or above the
// highWatermark, and forgets some producers that have expired. It reports
// whether there is more to do at once. It does not wait.
//
// The active segment is treated as the others: if all segments may go, it is rolled
// first, and the log then begins at its end, with an empty segment. So a log never has
// more than retention.bytes and its oldest segment, and with retention.bytes=0 nothing.
// An empty active segment stays. Source: Kafka 4.3, UnifiedLog.deletableSegments.
func (l *Log) RetentionStep(now kafka.Timestamp, highWatermark kafka.Offset) (bool, error) {
	if l.failed != nil || l.truncating || l.move.frozen {
		return false, nil // the next round retries
	}
	if err := l.Failed(); err != nil {
		return false, err
	}
	more := l.producers.ExpireStep(now, l.config.ProducerExpirationMs,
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
	limit := min(n, l.home.limits.segmentsPerStep)
	// A start may have found segments below the logStartOffset: they go, and it stays.
	l.moveStart(max(l.chain.Segments[limit].Base, l.logStartOffset))
	return more || limit < n, nil
}

// deletable counts the segments from the oldest on that may go.
func (l *Log) deletable(now kafka.Timestamp, highWatermark kafka.Offset) (int, error) {
	excess := l.chain.SizeBytes() - l.config.RetentionBytes
	for i, s := range l.chain.Segments {
		end := s.Next
		last := i == len(l.chain.Segments)-1
		if !last {
			end = l.chain.Segments[i+1].Base
		}
		tooBig := l.config.Delete && l.config.RetentionBytes >= 0 && excess >= s.Size
		tooOld := l.config.Delete && l.config.RetentionMs >= 0 && l.isTooOld(s, now)
		below := !last && end <= l.logStartOffset
		if end > highWatermark || s.Size == 0 && last || !tooBig && !tooOld && !below {
			return i, nil
		}
		excess -= s.Size
	}
	return len(l.chain.Segments), nil
}

func (l *Log) isTooOld(s *segment.Segment, now kafka.Timestamp) bool {
	newest := s.MaxTimestamp
	if newest < 0 {
		newest = s.Created // Kafka takes the file's time
	}
	return int64(now-newest) > l.config.RetentionMs
}

// sweepSoon starts a task that removes the files of doomed segments, if the
// journal is as far.
func (l *Log) sweepSoon() {
	if l.sweeping || len(l.doomed) == 0 || l.swaps() ||
		l.home.Journal.Committed() < l.doomed[0].after && l.home.Journal.Failed() == nil {
		return
	}
	l.sweeping = true
	l.home.Loop.Spawn("remove old segments of "+l.chain.Dir, l.sweep)
}

// sweep removes doomed segments one by one, once those who were reading have had
// file.delete.delay.ms.
func (l *Log) sweep(t *task.Task) {
	defer func() { l.sweeping = false }()
	for len(l.doomed) > 0 {
		t.Sleep(kafka.Milliseconds(l.config.FileDeleteDelayMs))
		if l.closed || l.Failed() != nil || len(l.doomed) == 0 || l.swaps() ||
			l.home.Journal.Committed() < l.doomed[0].after {
			return
		}
		ready := 0
		for ready < len(l.doomed) && l.home.Journal.Committed() >= l.doomed[ready].after {
			ready++
		}
		for range ready {
			if err := l.removeDoomed(); err != nil {
				l.home.Journal.Fail(err)
				return
			}
			t.Yield()
			if l.closed || len(l.doomed) == 0 { // StartAt may have removed the others
				return
			}
		}
	}
}

// removeDoomed removes the files of the oldest doomed segment, and the producer
// snapshot that went with it.
func (l *Log) removeDoomed() error {
	s, replaced := l.doomed[0].segment, l.doomed[0].replaced
	l.doomed[0] = doomedSegment{}
	l.doomed = l.doomed[1:]
	if err := s.Retire(); err != nil {
		return fmt.Errorf("close %s: %w", s.Name, err)
	}
	if replaced {
		return nil
	}
	l.chain.DirDirty = true
	if err := fileio.RemoveIfExists(l.home.Disk,
		filename.Of(l.chain.Dir, s.Base, filename.SnapshotSuffix)); err != nil {
		return err
	}
	return s.Remove()
}
