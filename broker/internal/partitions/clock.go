package partitions

import (
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/internal/protocol/walltime"
)

// ProduceTime returns the time with which to stamp or validate a produced batch.
func (h *Hosted) ProduceTime() kafka.Timestamp {
	if h.Rules.TimestampType == batch.LogAppendTime {
		return h.table.Clock.Wall()
	}
	return h.table.Clock.ForValidation()
}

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
