package task

import (
	"time"

	"odradek/core/assert"
	"odradek/core/kafka"
)

// runsPerTurnMax limits the task switches in one Turn, so that tasks that keep waking each other
// cannot starve network I/O.
const runsPerTurnMax = 4096

// turnTimeMax limits the time for which a Turn runs ordinary tasks. The clock is read once every
// runsPerClockRead switches, so a short turn never reads it.
const (
	turnTimeMax      = 20 * time.Millisecond
	runsPerClockRead = 4
)

// idleTasksMax limits the number of finished coroutines pooled for reuse.
const idleTasksMax = 1024

// Loop is the single-threaded scheduler of one shard. Its methods must be called from the thread
// that drives it, or from its tasks.
type Loop struct {
	now    kafka.Instant
	ready  queue[*Task]
	urgent queue[*Task] // ready tasks of SpawnUrgent
	later  queue[*Task] // tasks that yielded until the next turn
	timers timers
	atEnd  []func()
	live   *Task // head of the doubly linked list of unfinished tasks, oldest first
	newest *Task
	idle   []*Task
	// running is the current task, or nil between tasks.
	running *Task
	closing bool
	count   int
	// Observe, if set, is called before every switch to a task.
	Observe func(t *Task)
	// ReadClock, if set, reads a clock that advances within a turn. A turn that exceeds turnTimeMax
	// then leaves its remaining tasks to the next turn, so that a long queue of ordinary tasks does
	// not delay I/O and urgent tasks.
	ReadClock func() kafka.Instant
	// SliceWork is the work after which Task.Pace yields if ReadClock is nil. Zero means the default.
	SliceWork int
	slice     slice
}

// NewLoop returns a loop whose clock starts at now.
func NewLoop(now kafka.Instant) *Loop { return &Loop{now: now} }

// Now returns the time of the current turn. It is constant within a turn.
func (l *Loop) Now() kafka.Instant { return l.now }

// Tasks returns the number of unfinished tasks.
func (l *Loop) Tasks() int { return l.count }

// AtTurnEnd registers fn to run at the end of every turn, after the ready tasks. Use it to batch
// work across a turn. fn may wake tasks.
func (l *Loop) AtTurnEnd(fn func()) { l.atEnd = append(l.atEnd, fn) }

// Advance sets the clock before the environment delivers callbacks, so that a callback after an
// idle period sees the current time. No timer fires and no task runs until the next Turn.
func (l *Loop) Advance(now kafka.Instant) {
	assert.That(l.running == nil, "Advance is not called from a task")
	l.now = max(l.now, now)
}

// Turn runs one iteration of the loop. It sets the clock, fires expired timers, runs ready tasks
// until they block, and calls the AtTurnEnd functions. It reports whether tasks are still ready, in
// which case the caller should poll for I/O and call Turn again.
//
// The environment calls Turn after delivering each batch of events.
func (l *Loop) Turn(now kafka.Instant) (more bool) {
	assert.That(l.running == nil, "Turn is not called from a task")
	if now > l.now {
		l.now = now
	}
	l.timers.fire(l.now)
	l.runReady()
	for _, fn := range l.atEnd {
		fn()
	}
	for l.later.len() > 0 {
		l.ready.push(l.later.pop())
	}
	return l.hasReady()
}

func (l *Loop) hasReady() bool { return l.urgent.len()+l.ready.len() > 0 }

// popReady removes the next task to run. There must be one.
func (l *Loop) popReady() *Task {
	if l.urgent.len() > 0 {
		return l.urgent.pop()
	}
	return l.ready.pop()
}

func (l *Loop) runReady() {
	until, ordinary := kafka.Never, 0
	for runs := 0; l.hasReady() && runs < runsPerTurnMax; runs++ {
		if l.urgent.len() == 0 && l.ReadClock != nil {
			if ordinary++; ordinary%runsPerClockRead == 0 {
				now := l.ReadClock()
				if until = min(until, now.Plus(turnTimeMax)); now >= until {
					return
				}
			}
		}
		l.resume(l.popReady())
	}
}

// NextDeadline returns the expiry of the next timer, or kafka.Never if there is none. If tasks are
// ready, it returns the current time.
func (l *Loop) NextDeadline() kafka.Instant {
	if l.hasReady() {
		return l.now
	}
	return l.timers.next()
}

// Close cancels all tasks, oldest first, runs their deferred functions and frees their coroutines.
// The loop cannot be used afterwards.
func (l *Loop) Close() {
	assert.That(l.running == nil, "Close is not called from a task")
	l.closing = true
	for l.live != nil {
		t := l.live
		t.cancel()
		for l.hasReady() {
			l.resume(l.popReady())
		}
		for l.later.len() > 0 {
			l.ready.push(l.later.pop())
		}
		if l.live == t && t.state != waiting && !l.hasReady() {
			assert.Unreachable("a cancelled task finishes")
		}
	}
	for _, t := range l.idle {
		t.stop()
	}
	l.idle = nil
	l.atEnd = nil
}

// Stories describes each unfinished task and what it is blocked on, oldest first. Use it to
// diagnose a hang.
func (l *Loop) Stories() []string {
	var lines []string
	for t := l.live; t != nil; t = t.nextLive {
		lines = append(lines, t.Story())
	}
	return lines
}
