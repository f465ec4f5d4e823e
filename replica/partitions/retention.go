package partitions

import (
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
)

// RetentionLoop applies retention every log.retention.check.interval.ms, in bounded steps between
// requests.
func (tbl *Table) RetentionLoop(t *task.Task) {
	for {
		tbl.awaitRetentionCheck(t)
		tbl.reportUnlinked(t)
		if tbl.retainDue(t); tbl.DiskError != nil {
			return
		}
	}
}

// reportUnlinked finds the logs whose oldest segment was deleted while it was open. Reads still
// succeed then, and the file keeps its disk space.
func (tbl *Table) reportUnlinked(t *task.Task) {
	for hosted := range tbl.paced(t, tbl.All()) {
		if hosted.isMaintainable() && hosted.Log.IsStartUnlinked() {
			hosted.ReportReadError(env.ErrNotExist)
		}
	}
}

// awaitRetentionCheck waits for the interval, or until producer.id.expiration.ms is lowered, which
// is how an operator frees producer state.
func (tbl *Table) awaitRetentionCheck(t *task.Task) {
	deadline := t.Now().Plus(kafka.Milliseconds(tbl.Node.RetentionCheckIntervalMs))
	for !tbl.expirationLowered && t.Now() < deadline {
		_ = tbl.retentionDue.Wait(t, deadline, "the next retention check") // the loop sees a timeout
	}
	tbl.expirationLowered = false
}

// noteExpiration is called once all logs have the current producer.id.expiration.ms.
func (tbl *Table) noteExpiration() {
	if tbl.Node.ProducerIDExpirationMs < tbl.expirationMs {
		tbl.expirationLowered = true
		tbl.retentionDue.Notify()
	}
	tbl.expirationMs = tbl.Node.ProducerIDExpirationMs
}

func (tbl *Table) retainDue(t *task.Task) {
	tbl.followClock(t)
	for hosted := range tbl.due(t, retentionSweep) {
		if err := tbl.retain(t, hosted); err != nil {
			hosted.Dir.Fail(err)
		}
		if tbl.DiskError != nil {
			return
		}
		if tbl.Clock.IsTrusted() { // otherwise the visit has left out all that depends on the time
			hosted.skipUntil(retentionSweep, hosted.retentionDeadline())
		}
	}
}

func (tbl *Table) retain(t *task.Task, hosted *Hosted) error {
	for hosted.isMaintainable() && hosted.Log.Failed() == nil {
		start := hosted.Log.LogStartOffset()
		more, err := hosted.Log.RetentionStep(tbl.Clock.Expiry(), hosted.retentionLimit())
		hosted.LogRetention(start)
		hosted.recount()
		if err != nil || !more {
			return err
		}
		t.Yield()
	}
	return nil
}

// LogRetention logs the deletion if retention has moved the log start offset beyond start.
func (h *Hosted) LogRetention(start kafka.Offset) {
	if end := h.Log.LogStartOffset(); end > start {
		h.table.World.Log.Info("retention deleted records", "topic", h.Topic,
			"partition", h.Partition.Partition, "from_offset", start, "log_start_offset", end,
			"retention_ms", h.Retention.Ms, "retention_bytes", h.Retention.Bytes)
	}
}

// retentionLimit returns the offset below which retention may delete. On a follower it is the log
// start offset, which the leader dictates. A follower still runs retention, to delete an active
// segment that lies below that offset and to expire producers. If producers never expired,
// compaction would keep each producer's last batch and marker forever.
func (h *Hosted) retentionLimit() kafka.Offset {
	if h.Leads() {
		return h.HighWatermark()
	}
	return h.Log.LogStartOffset()
}

func (h *Hosted) retentionDeadline() kafka.Timestamp {
	if !h.isMaintainable() {
		return log.NeverDue
	}
	return h.Log.RetentionDeadline(h.retentionLimit())
}

// AlignLogStart makes a leader delete the records that a follower has dropped because tiering was
// disabled. They would otherwise stay readable, and disappear at some later election.
func (h *Hosted) AlignLogStart() {
	if !h.Remote.DeleteOnDisable || h.Remote.Enabled || !h.Leads() || h.Truncating {
		return
	}
	if start := min(h.HighestFollowerStart(), h.HighWatermark()); start > h.Log.LogStartOffset() {
		_ = h.Log.DeleteRecords(start) // fails only if the log has
	}
}
