package storage

import (
	"errors"
	"slices"

	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
)

// Applying metadata, fetching from a leader and compaction each serve all directories of a shard in
// one task. They run their disk steps through Attempt or Change, which detach a step that is stuck
// on an unresponsive directory. The step finishes in its own task while the caller serves the other
// directories.
//
// The scrub and the moves between directories are not isolated in this way. A shard runs each of
// them in sequence, so one step that waits for a disk delays the others.

// IsUnresponsive reports whether the directory is blocked or hung. It is always false on a node
// with only one directory.
func (d *Dir) IsUnresponsive() bool {
	return len(d.store.All) > 1 && d.failed == nil && (d.Disk.Hung() || d.IsBlocked())
}

// acceptsLogs reports whether a log can be created in the directory. It returns false while a
// Change is detached, because that step may still create, rename or remove a log with the same
// name.
func (d *Dir) acceptsLogs() bool { return d.changes == 0 && !d.IsUnresponsive() }

// AcceptsLogs reports whether a log can be created in any online directory.
func (s *Store) AcceptsLogs() bool {
	return slices.ContainsFunc(s.Dirs, func(d *Dir) bool { return d.failed == nil && d.acceptsLogs() })
}

// HasDetachedChanges reports whether a Change in the directory is detached on any shard.
func (d *Dir) HasDetachedChanges() bool { return d.changes > 0 }

// Step is work that waits for disks.
type Step struct {
	Name string
	// Dirs are the directories that Work may wait for.
	Dirs []*Dir
	Work func(t *task.Task)
	// Late, if set, runs after Work if the step was detached.
	Late func(t *task.Task)
}

// Attempt runs a step and reports whether it has finished. If one of the step's directories is
// unresponsive, Attempt returns false and leaves the step running in the background (detached).
// During startup and shutdown it always waits for the step.
func (s *Store) Attempt(t *task.Task, step Step) (finished bool) {
	if len(s.All) == 1 || !s.Serving {
		step.Work(t)
		return true
	}
	var ended task.Signal
	detached := false
	s.World.Loop.Spawn(step.Name, func(t *task.Task) {
		step.Work(t)
		finished = true
		if ended.Notify(); detached && step.Late != nil {
			step.Late(t)
		}
	})
	for !finished {
		if !s.Stopping && slices.ContainsFunc(step.Dirs, (*Dir).IsUnresponsive) {
			s.World.Trace.Sometimes("a step is detached from an unresponsive directory", true)
			detached = true
			return false
		}
		if ended.Wait(t, t.Now().Plus(s.checkInterval()), step.Name) != nil && !s.Stopping {
			for _, d := range step.Dirs {
				d.probe()
			}
		}
	}
	s.World.Trace.Sometimes("a step is detached from an unresponsive directory", false)
	return true
}

// probe appends an empty entry to an idle journal. A stall shows only as a commit that does not
// complete, so an idle journal would never reveal one.
func (d *Dir) probe() {
	if j := d.Journal; d.failed == nil && j.Committed() == j.Appended() {
		j.Append(journal.Entry{Kind: journal.Nothing})
	}
}

// Change is like Attempt, for a step that creates, renames or removes the directory of a log. While
// the step is detached, no shard creates a log in step.Dirs, and a shutdown waits for the step.
func (s *Store) Change(t *task.Task, step Step) (finished bool) {
	count := func(t *task.Task, delta int) {
		s.shards.OnAll(t, "count detached changes", func(_ *task.Task, other *Store) {
			for _, d := range step.Dirs {
				other.All[d.Index].changes += delta
			}
			other.changesCounted.Broadcast()
		})
	}
	counted := step
	counted.Late = func(t *task.Task) {
		if step.Late != nil {
			step.Late(t)
		}
		count(t, -1)
	}
	if finished = s.Attempt(t, counted); !finished {
		count(t, 1)
	}
	return finished
}

// ErrDetached means that the log is still being created in the background. Store.Adopt receives the
// result.
var ErrDetached = errors.New("the log directory does not respond")

// tryCreate runs create through Change. It returns env.ErrHung if another directory may be tried.
func (d *Dir) tryCreate(t *task.Task, topic string, id kafka.TopicPartition, settings log.Config) (
	*log.Log, error) {
	if !d.acceptsLogs() {
		return nil, d.Describe(env.ErrHung)
	}
	var l *log.Log
	var err error
	if !d.store.Change(t, Step{Name: "create a log", Dirs: []*Dir{d},
		Work: func(t *task.Task) { l, err = d.create(t, topic, id, settings) },
		Late: func(t *task.Task) { d.store.Adopt(t, topic, id, l, d) },
	}) {
		return nil, d.Describe(ErrDetached)
	}
	return l, err
}

// AwaitChanges waits until no Change is detached.
func (s *Store) AwaitChanges(t *task.Task) {
	for slices.ContainsFunc(s.All, (*Dir).HasDetachedChanges) {
		// Wait has no deadline here, so it cannot fail.
		_ = s.changesCounted.Wait(t, kafka.Never, "a change in a stalled directory")
	}
}
