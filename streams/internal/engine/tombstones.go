package engine

import (
	"fmt"
	"time"

	"odradek/client/gateway"
	"odradek/client/manifest"
)

// A table keeps a deleted row forever if compaction removes the tombstone from its input before the
// task reads it. As package changelog explains, that cannot happen until delete.retention.ms after
// the task was last up to date. A store is then restored again, but a table's earlier updates have
// had their effects, so the task stops at the first compacted offset instead.

// renewalsPerRetention is how often an idle input commits its time within delete.retention.ms.
const renewalsPerRetention = 24

// tableInput tracks when a task was last up to date with an input that fills a table.
type tableInput struct {
	caughtUpMillis int64
	// tombstoneMillis is the lowest delete.retention.ms that was seen since then. Raising the setting
	// brings no tombstone back.
	tombstoneMillis int64
	goal            gateway.Goal
}

// advance reports whether position has reached the goal. retention is the current setting.
func (in *tableInput) advance(position, retention int64) bool {
	in.tombstoneMillis = min(in.tombstoneMillis, retention)
	millis, reached := in.goal.Reach(position)
	if reached {
		in.caughtUpMillis = millis
		in.tombstoneMillis = retention
	}
	return reached
}

// isDue reports whether the committed time is old, or has another retention than the current one.
func (in *tableInput) isDue(now time.Time, retention int64) bool {
	return retention != in.tombstoneMillis ||
		now.UnixMilli()-in.caughtUpMillis >= retention/renewalsPerRetention
}

// loadTableInputs continues the times of a task's last commit.
func (e *Engine) loadTableInputs(t *assigned, stamps []manifest.Stamp) {
	t.tableInputs = map[string]*tableInput{}
	for i, o := range t.offsets {
		if !e.config.Graph.FillsTable(o.Topic) {
			continue
		}
		millis := stamps[i].CaughtUp(o.Offset)
		retention := e.layout.Configs.TombstoneMillis(o.Topic)
		if millis < 0 || o.Offset <= 0 || e.isAccepted(o.TopicPartition, o.Offset) {
			// The tombstone of a value that still exists has its whole retention ahead of it.
			millis = e.gateway.Now().UnixMilli() + max(gateway.FirstLoadMillis-retention, 0)
		} else if stamped := stamps[i].TombstoneMillis(o.Offset); stamped >= 0 {
			retention = min(retention, stamped)
		}
		t.tableInputs[o.Topic] = &tableInput{caughtUpMillis: millis, tombstoneMillis: retention}
	}
}

// checkTombstones fails if a batch may have skipped a tombstone that a table needs.
func (e *Engine) checkTombstones(t *assigned, batch gateway.Batch) error {
	in := t.tableInputs[batch.Topic]
	if in == nil {
		return nil
	}
	position := t.runner.Input(batch.Topic).Position()
	in.advance(position, e.layout.Configs.TombstoneMillis(batch.Topic))
	in.goal.Offer(batch.LastStableOffset, batch.RequestedAt, position)
	age := e.gateway.Now().UnixMilli() - in.caughtUpMillis
	if batch.GapEnd == 0 || age < in.tombstoneMillis {
		return nil
	}
	expiredEnd, err := e.gateway.ExpiredEnd(batch.TopicPartition)
	if err != nil || expiredEnd <= position {
		return err
	}
	application := e.config.Graph.Application
	return &manifest.ConflictError{Application: application, Conflicts: []manifest.Conflict{{
		Subject: fmt.Sprintf("input %q", batch.Topic),
		Difference: fmt.Sprintf("its table was last up to date %v ago, which exceeds "+
			"delete.retention.ms (%d at its lowest), so compaction may have removed deletes from "+
			"offset %d of %s on", (time.Duration(age) * time.Millisecond).Round(time.Second),
			in.tombstoneMillis, position, batch.TopicPartition),
		Choices: []string{"to keep the state, with any rows that were deleted: " + e.acceptance()},
	}}}
}

// renewTableInputs keeps the committed times of idle inputs recent. After a failure, the next
// maintenance tries again.
func (e *Engine) renewTableInputs() {
	now := e.gateway.Now()
	var due []gateway.TopicPartition
	for _, t := range e.running {
		for _, o := range t.offsets {
			in := t.tableInputs[o.Topic]
			if in != nil && in.isDue(now, e.layout.Configs.TombstoneMillis(o.Topic)) {
				due = append(due, o.TopicPartition)
			}
		}
	}
	if len(due) == 0 {
		return
	}
	ends, err := e.gateway.ListOffsets(gateway.LastStableOffset, due)
	if err != nil {
		return
	}
	for i, p := range due {
		t := e.inputs[p]
		in, position := t.tableInputs[p.Topic], t.runner.Input(p.Topic).Position()
		in.goal.Offer(ends[i], now, position)
		if in.advance(position, e.layout.Configs.TombstoneMillis(p.Topic)) {
			t.runner.Touch()
		}
	}
}

// stampCaughtUp adds the time and the retention of a table's input to the stamp of its offset.
func (e *Engine) stampCaughtUp(t *assigned, o gateway.Offset, stamp manifest.Stamp) manifest.Stamp {
	in := t.tableInputs[o.Topic]
	if in == nil {
		return stamp
	}
	in.advance(o.Offset, e.layout.Configs.TombstoneMillis(o.Topic))
	return stamp.WithCaughtUp(in.caughtUpMillis).WithTombstoneMillis(in.tombstoneMillis)
}
