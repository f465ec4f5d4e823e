package log

import (
	"errors"
	"math/bits"
	"time"

	"odradek/core/kafka"
	"odradek/core/log/internal/segment"
	"odradek/core/task"
)

// Errors of Cleaner.Clean.
var (
	// ErrUncleanable means that a batch is corrupt. The log is not compacted again until it is
	// repaired or reopened. It has lost no records and is still served.
	ErrUncleanable = errors.New("the log cannot be compacted")
	// ErrPutOff means that a disk read failed, possibly temporarily. The log is unchanged, and is not
	// due for 10 minutes, so that other logs are compacted first.
	ErrPutOff = errors.New("compaction deferred: part of the log is currently unreadable")
)

// readErrorBackoff is the delay before a log is compacted again after a read error. It is short
// enough for a transient error, and wastes little work on a permanent one.
const readErrorBackoff = 10 * time.Minute

// compaction is a log's compaction state.
type compaction struct {
	// firstDirty is the offset up to which the log is compacted, or NoOffset. It is saved in the State
	// and, after a clean shutdown, in Kafka's cleaner-offset-checkpoint. It is only a hint: a value
	// that is too low or outside the log causes extra work but no harm. It can be outside the log
	// after a power loss under the Background flush policy.
	firstDirty kafka.Offset
	// swaps counts the swaps, each of which replaces a group of segments with their compacted copies.
	// The count is part of the copies' temporary file names. Invariant: the next swap's number is
	// above the number of every file that a State refers to.
	swaps int64
	// swapping has the base offsets of the current swap's new segments, from the time the swap's State
	// is appended until the renames are durable. The segments' temporary names contain the current
	// value of swaps. swapped is signalled when the swap ends.
	swapping []kafka.Offset
	swapped  task.Signal
	// output has the segments that a pass is writing. They are not part of the log yet.
	output []*segment.Segment
	// forbidden counts the forbidSwaps calls in effect.
	forbidden int
	// running is set during a pass.
	running bool
	// generation counts truncations and repairs. A change invalidates any running pass or
	// verification.
	generation int
	// uncleanable is the error that stopped compaction of this log, or nil.
	uncleanable error
	// backoffUntil is when the log may be compacted again after a read error.
	backoffUntil kafka.Instant
	replication
}

// noteTruncation records that the log was truncated to end.
func (c *compaction) noteTruncation(end kafka.Offset) {
	c.generation++
	c.truncate(end)
	c.firstDirty = min(c.firstDirty, end)
}

// Uncleanable returns the error that stopped compaction of this log, or nil.
func (l *Log) Uncleanable() error { return l.compaction.uncleanable }

// Dirt describes the part of a log that a compaction pass would clean.
type Dirt struct {
	// [from, end) are the offsets that are dirty and may be compacted. Both are segment boundaries,
	// unless the previous pass stopped within a segment.
	from, end kafka.Offset
	// clean is the size in bytes of the segments that start below from, and dirty that of the segments
	// that overlap [from, end).
	clean, dirty int64
	// overdue is set if a dirty record is older than max.compaction.lag.ms.
	overdue  bool
	ratioMin int64
	// upTo is the limit that was passed to Log.Dirt. Invariant: end <= upTo, unless nothing is dirty.
	upTo kafka.Offset
}

// Ratio returns the dirty ratio in millionths.
func (d Dirt) Ratio() int64 {
	total := d.clean + d.dirty
	if total == 0 {
		return 0
	}
	high, low := bits.Mul64(uint64(d.dirty), 1_000_000)
	ratio, _ := bits.Div64(high, low, uint64(total))
	return int64(ratio)
}

// Due reports whether the log should be compacted now. Source: Kafka,
// LogCleanerManager.grabFilthiestCompactedLog.
func (d Dirt) Due() bool {
	return d.dirty > 0 && (d.overdue || d.Ratio() > d.ratioMin)
}

// Dirt returns the cleanable range at a wall time. The range ends before the first segment that is
// active, contains upTo, or has a record newer than min.compaction.lag.ms. upTo is the high
// watermark or, with transactions, the last stable offset. Dirt does not block. Source: Kafka,
// LogCleanerManager.cleanableOffsets.
func (l *Log) Dirt(now kafka.Timestamp, upTo kafka.Offset) Dirt {
	d := Dirt{ratioMin: l.config.DirtyRatioMin, upTo: upTo}
	if l.failed != nil || !l.config.Compact || l.compaction.uncleanable != nil || l.move.copying ||
		l.home.Clock.Now() < l.compaction.backoffUntil || l.HasOffloaded() {
		return d
	}
	d.from = l.compaction.firstDirty
	if d.from < l.logStartOffset || d.from > l.logEndOffset {
		d.from = l.logStartOffset
	}
	if l.compaction.released { // ReleaseExpired requested a pass, which needs a non-empty dirty range
		d.from, d.overdue = max(d.from-1, l.logStartOffset), true
	}
	d.end = d.from
	for i, s := range l.chain.Segments[:len(l.chain.Segments)-1] {
		next := l.chain.Segments[i+1].Base
		if next > d.from {
			tooYoung := l.config.MinCompactionLagMs > 0 &&
				int64(now-l.youngSince(i, now)) < l.config.MinCompactionLagMs
			if next > upTo || tooYoung {
				break
			}
			d.end = next
			d.dirty += s.Size
			d.overdue = d.overdue || s.FirstTimestamp > 0 &&
				int64(now-dirtySince(s, now)) > l.config.MaxCompactionLagMs
		}
		if s.Base < d.from {
			d.clean += s.Size
		}
	}
	return d
}

// RollForCompaction rolls the active segment if its first record is older than
// max.compaction.lag.ms, so that it can be compacted. Kafka rolls only at the next append, which
// may never come.
func (l *Log) RollForCompaction(now kafka.Timestamp) error {
	if l.failed != nil || !l.config.Compact || l.truncating {
		return nil
	}
	s := l.chain.Active()
	if s.Size == 0 || s.FirstTimestamp <= 0 ||
		int64(now-dirtySince(s, now)) <= l.config.MaxCompactionLagMs {
		return nil
	}
	return l.Roll()
}

// forbidSwaps prevents new swaps until allowSwaps, and waits for the current one. Truncation,
// closing and deletion call it. The caller must not hold the maintenance lock, because the swap may
// have to wait for a checkpoint.
func (l *Log) forbidSwaps(t *task.Task) {
	_ = l.awaitMove(t, &l.move.frozen, kafka.Never) // cannot fail without a deadline
	l.compaction.forbidden++
	for l.isSwapping() {
		// The wait cannot fail without a deadline.
		_ = l.compaction.swapped.Wait(t, kafka.Never, "a segment swap")
	}
}

func (l *Log) allowSwaps() { l.compaction.forbidden-- }

// isSwapping reports whether a swap is in progress.
func (l *Log) isSwapping() bool { return len(l.compaction.swapping) > 0 }
