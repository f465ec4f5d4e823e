package task

import (
	"slices"

	"odradek/streams/internal/graph"
)

// idleIntervalMillisMax is the longest interval between idle advances, which move stream time
// forward while there is no input. Each advance costs a commit.
const idleIntervalMillisMax = 1000

// idleClock measures how long a task has had no input.
type idleClock struct {
	running bool
	from    int64 // wall-clock time up to which idle time has been accounted for
}

// Idle reports whether an idle advance is due. Call it regularly: the idle period starts at the
// first call that finds all inputs empty and without lag.
//
// The task knows only the lag that SetLag reported, which may be stale, and nothing about
// upstream tasks. The caller checks both, and then calls Advance or ResetIdle.
func (t *Task) Idle(now int64) bool {
	wait := t.config.Graph.IdleMillis
	if wait <= 0 || t.streamTime == NoTime || !t.usesStreamTime() {
		return false
	}
	if !t.drained() {
		t.ResetIdle()
		return false
	}
	if !t.idle.running {
		t.idle = idleClock{running: true, from: now + wait}
	}
	t.retry.endWait(now)
	return !t.retry.waiting && now >= t.idle.from+min(wait, idleIntervalMillisMax)
}

// ResetIdle restarts the idle period.
func (t *Task) ResetIdle() { t.idle.running = false }

// Advance adds the elapsed idle time to stream time if Idle reports true. It returns the same
// results as Process.
func (t *Task) Advance(now int64) (*Step, error) {
	if !t.Idle(now) {
		return nil, nil
	}
	streamTime := min(t.streamTime+now-t.idle.from, TimeMax)
	t.step = Step{Kind: IdleStep, Now: now, StreamTime: t.bounded(streamTime, now)}
	step, err := t.run(nil)
	if step != nil {
		t.idle.from = now
	}
	return step, err
}

// usesStreamTime includes wall-clock timers, whose output has stream time.
func (t *Task) usesStreamTime() bool {
	stores := t.config.Graph.Subtopologies[t.config.Subtopology].Stores
	return len(t.hooks.advance) > 0 || len(t.hooks.tick) > 0 ||
		slices.ContainsFunc(stores, func(s *graph.Store) bool { return s.TTLMillis > 0 })
}
