package journal

import (
	"time"

	"odradek/core/kafka"
	"odradek/core/task"
)

// A release checkpoints one log at a time, which leaves the disk to the commits. If it has taken
// releaseOverdue and appends are waiting, it checkpoints overdueCheckpoints logs at a time.
const (
	releaseOverdue     = time.Second
	overdueCheckpoints = 8
)

// checkpointFirst checkpoints the first writer, and possibly more that need a generation.
func (j *Journal) checkpointFirst(t *task.Task, generation uint64, began kafka.Instant) error {
	overdue := len(j.queue) > 0 && t.Now().Since(began) >= releaseOverdue
	if !overdue || j.longStates > 0 { // long States would compete for the large files
		return j.checkpoint(t, j.writers.first)
	}
	var due []*Writer
	for w := j.writers.first; w != nil && len(due) < overdueCheckpoints; w = w.next {
		if w.generation > generation {
			break
		}
		due = append(due, w)
	}
	var failed error
	task.Each(t, "checkpoint a log", len(due), len(due), func(t *task.Task, i int) {
		err := j.checkpoint(t, due[i])
		if err != nil && (failed == nil || isFull(failed)) { // a full disk must not hide a failure
			failed = err
		}
	})
	return failed
}

func (j *Journal) checkpoint(t *task.Task, w *Writer) error {
	if w.owner == nil {
		return nil // the log was detached before the task ran
	}
	if err := w.owner.Checkpoint(t); err != nil {
		return err
	}
	j.stats.Syncs++
	j.spreadBytes = max(j.spreadBytes-j.bytesPerCheckpoint(), 0)
	return nil
}
