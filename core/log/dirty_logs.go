package log

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/order"
	"odradek/core/task"
)

// A log with appends after its last checkpoint is dirty: its file is costly to close, and recovery
// has to rewrite and sync it. The journal requests checkpoints only as its files fill up, which
// does not bound the number of dirty logs. A shard with many dirty logs therefore checkpoints the
// least recently written ones, in rounds.

const (
	// dirtyLogsKept is how many dirty logs a shard tolerates before it checkpoints idle ones itself,
	// without waiting for the journal's request.
	dirtyLogsKept = 512
	// idleAfterMs is the time without appends after which a dirty log counts as idle.
	idleAfterMs = 30_000
	// checkpointsPerRound limits the logs that are selected at once.
	checkpointsPerRound = 512
	// idleCheckpointsMax limits concurrent checkpoints of idle logs. urgentCheckpointsMax applies
	// instead while there are more dirty logs than the limit of open files.
	idleCheckpointsMax, urgentCheckpointsMax = 4, 32
	// dirtyScanInterval is the pause after a round that checkpointed nothing.
	dirtyScanInterval = time.Second
)

// dirtyLogs are the dirty logs of a shard.
type dirtyLogs struct {
	// logs may also have logs that were checkpointed or closed since the last round.
	logs      []*Log
	kept      int
	idleAfter time.Duration
	running   bool
	// overLimit is notified when len(logs) exceeds the limit of open files.
	overLimit task.Signal
}

// markDirty records an append, and starts checkpointDirty if the shard has too many dirty logs.
func (l *Log) markDirty() {
	h, d := l.home, &l.home.dirty
	if l.appendedAt = h.Loop.Now(); l.listedDirty {
		return
	}
	l.listedDirty, d.logs = true, append(d.logs, l)
	if !d.running && len(d.logs) > d.kept {
		d.running = true
		h.Loop.Spawn("checkpoint idle logs", h.checkpointDirty)
	} else if len(d.logs) == h.files.Limit()+1 {
		d.overLimit.Notify()
	}
}

// unlistDirty removes a deleted log from a short list. checkpointDirty cleans up a long one.
func (l *Log) unlistDirty() {
	if d := &l.home.dirty; l.listedDirty && !d.running {
		d.logs = slices.DeleteFunc(d.logs, func(other *Log) bool { return other == l })
		l.listedDirty = false
	}
}

func (l *Log) isDirty() bool { return l.failed == nil && l.durable.Offset < l.logEndOffset }

// checkpointDirty checkpoints logs until at most dirty.kept of them are dirty.
func (h *Home) checkpointDirty(t *task.Task) {
	d := &h.dirty
	defer func() { d.running = false }()
	for h.Journal.Failed() == nil {
		d.logs = slices.DeleteFunc(d.logs, func(l *Log) bool {
			l.listedDirty = l.isDirty()
			return !l.listedDirty
		})
		if len(d.logs) <= d.kept {
			return
		}
		if due, width := h.dueLogs(t.Now()); !h.checkpointEach(t, due, width) {
			// Ignore the error: it only means that the interval has passed, which is the usual case.
			_ = d.overLimit.Wait(t, t.Now().Plus(dirtyScanInterval), "dirty logs to become idle")
		}
	}
}

// dueLogs selects the logs of a round, and how many to checkpoint concurrently.
func (h *Home) dueLogs(now kafka.Instant) (due []*Log, width int) {
	d := &h.dirty
	count, width := len(d.logs)-d.kept, idleCheckpointsMax
	urgent := h.files.Limit() > 0 && len(d.logs) > h.files.Limit()
	if urgent {
		width = urgentCheckpointsMax
	}
	for _, l := range d.logs {
		if urgent || now.Since(l.appendedAt) >= d.idleAfter {
			due = append(due, l)
		}
	}
	order.SortStable(due, func(a, b *Log) int { return cmp.Compare(a.appendedAt, b.appendedAt) })
	h.sometimes("idle logs are checkpointed", !urgent && len(due) > 0)
	h.sometimes("logs are checkpointed to close their files", urgent)
	return due[:min(len(due), count, checkpointsPerRound)], width
}

// checkpointEach checkpoints logs, width at a time, and reports whether any checkpoint succeeded.
// It skips logs while the journal is congested or the disk is full.
func (h *Home) checkpointEach(t *task.Task, logs []*Log, width int) (progress bool) {
	task.Each(t, "checkpoint a log", len(logs), width, func(t *task.Task, i int) {
		l := logs[i]
		if !l.isDirty() || h.Journal.Ready(l.stateSize) != nil {
			return
		}
		if err := l.Checkpoint(t); err == nil {
			progress = true
		} else if !errors.Is(err, env.ErrNoSpace) || errors.Is(err, env.ErrIO) {
			h.Journal.Fail(err)
		}
	})
	return progress
}
