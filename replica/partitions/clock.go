package partitions

import (
	"time"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/protocol/walltime"
	"odradek/core/task"
)

// ProduceTime returns the time with which to stamp or validate a produced batch.
func (h *Hosted) ProduceTime() kafka.Timestamp {
	if h.Rules.TimestampType == batch.LogAppendTime {
		return h.table.Clock.Wall()
	}
	return h.table.Clock.ForValidation()
}

// behindMemory is how long a rejection for a timestamp in the future shows in the node's health.
const behindMemory = time.Minute

// NoteRejectedTimestamp reports a producer that is ahead of a clock that no other node confirms.
// Nothing else reveals that such a clock is behind.
func (h *Hosted) NoteRejectedTimestamp(newest kafka.Timestamp) {
	tbl := h.table
	now := tbl.Clock.Wall()
	if tbl.Clock.Verdict.Witnessed || !walltime.IsFuture(newest, now) {
		return
	}
	if !tbl.IsBehindProducers() {
		tbl.World.Log.Warn("rejected records with timestamps ahead of the system clock",
			"topic", h.Topic, "ahead", kafka.Milliseconds(int64(newest-now)).Round(time.Second),
			"remedy", "correct the clock of this node or of the producer")
	}
	tbl.behindUntil = tbl.Clock.Now().Plus(behindMemory)
}

// IsBehindProducers reports whether NoteRejectedTimestamp has recently found such a producer.
func (tbl *Table) IsBehindProducers() bool { return tbl.Clock.Now() < tbl.behindUntil }

// compactionTime returns the time by which the compaction lags are measured.
func (h *Hosted) compactionTime() kafka.Timestamp {
	clock := h.table.Clock
	now := clock.Expiry()
	if h.Rules.TimestampType == batch.LogAppendTime {
		now -= kafka.Timestamp(clock.SkippedMs(h.minCompactionLagMs))
	}
	return max(now, walltime.Suspended)
}

// followClock makes all partitions due if the time has moved back since a visit. Their timestamps
// may be in the future now, which changes their deadlines.
func (tbl *Table) followClock(t *task.Task) {
	if !tbl.Clock.IsTrusted() || tbl.Clock.Wall() >= tbl.visitedAt {
		return
	}
	for hosted := range tbl.paced(t, tbl.All()) {
		hosted.markChanged()
	}
	tbl.visitedAt = tbl.Clock.Wall()
}
