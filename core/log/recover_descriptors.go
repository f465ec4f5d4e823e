package log

import (
	"errors"
	"slices"

	"odradek/core/task"
)

// Recovery has a budget of descriptors, too, since the logs may have far more segments. Replay
// closes files between journal entries. After it, logs are finished concurrently, and each task
// closes only the segment that it used last.

// finishedAtATimeMax is how many logs are made durable concurrently. Each waits for a few syncs,
// which the file system can combine.
const finishedAtATimeMax = 128

// finishedAtATime allows for a few files per log.
func (r *recovery) finishedAtATime() int {
	if r.files.most == 0 {
		return finishedAtATimeMax
	}
	return min(max(r.files.most/16, 1), finishedAtATimeMax)
}

// use opens a segment. If too many files are open, it first closes the one of the previous call.
func (r *recovery) use(s *segment) error {
	if last := r.lastUsed; last != nil && last != s && r.files.tooMany() {
		if err := last.drain(r.task); err != nil {
			return err
		}
	}
	r.lastUsed = s
	return s.open()
}

// trimFiles closes half of the segments if too many files are open.
func (r *recovery) trimFiles() error {
	if !r.files.tooMany() {
		return nil
	}
	some := slices.Clone(r.files.segments[:(len(r.files.segments)+1)/2])
	errs := make([]error, len(some))
	task.Each(r.task, "sync a segment to close it", len(some), drainsMax, func(t *task.Task, i int) {
		errs[i] = some[i].drain(t)
	})
	return errors.Join(errs...)
}
