package task

import (
	"time"

	"odradek/core/assert"
	"odradek/core/kafka"
)

// runsPerTurnMax limits the task switches in one Turn, so that tasks that keep waking each other
// cannot starve network I/O.
const runsPerTurnMax = 4096

// turnTimeMax limits the time that a Turn spends on each of timers, Priority tasks and other tasks.
// Urgent tasks have no limit.
const turnTimeMax = 3 * sliceTime

// timersPerClockRead is the number of timers that fire between two checks of turnTimeMax.
const timersPerClockRead = 16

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
	// CountsWork declares that computing does not advance ReadClock, as in a simulation. The work that
	// tasks report to Pace then counts as time. That is always so if ReadClock is nil.
	CountsWork bool
	// SliceWork is the work that counts as one time slice. Zero means the default.
	SliceWork int
	// ObserveTurn, if set, is called by EndTurn.
	ObserveTurn func(TurnReport)

	// backlog is empty unless a turn has run out of time. Until it is empty again, every task passes
	// from ready through backlog.
	backlog backlog
	// work is what the running task has reported to Pace since it was resumed or read the clock.
	work int
	// lapped is when the last step ended, and turn sums up the steps since Advance.
	lapped kafka.Instant
	turn   TurnReport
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
	l.setClock(now)
	l.turn = TurnReport{}
}

// Turn runs one iteration of the loop. It sets the clock, fires expired timers, runs ready tasks
// until they block, and calls the AtTurnEnd functions. It reports whether work is left over, in
// which case the caller should poll for I/O and call Turn again.
//
// The environment calls Turn after delivering each batch of events.
func (l *Loop) Turn(now kafka.Instant) (more bool) {
	assert.That(l.running == nil, "Turn is not called from a task")
	l.setClock(now)
	timersLeft := l.fireTimers()
	l.runReady()
	for _, fn := range l.atEnd {
		fn()
	}
	l.Lap("end of turn")
	for l.later.len() > 0 {
		l.ready.push(l.later.pop())
	}
	return timersLeft || l.hasReady()
}

// fireTimers runs the expired timers, including any that their callbacks set for the current time.
// It reports whether it ran out of time.
func (l *Loop) fireTimers() (more bool) {
	fired := 0
	for !more && l.timers.fireNext(l.now) {
		fired++
		more = fired%timersPerClockRead == 0 && l.SinceLap() >= turnTimeMax
	}
	if fired > 0 {
		l.Lap("timers")
	}
	return more
}

func (l *Loop) hasReady() bool { return l.urgent.len()+l.ready.len() > 0 || !l.backlog.empty() }

// runReady runs tasks until none is ready or the turn's time is used up.
func (l *Loop) runReady() {
	b := &l.backlog
	overloaded := !b.empty()
	if !overloaded {
		b.priority.flows = nil
		b.others.flows = nil
	}
	var spent, spentOnPriority time.Duration
	for range runsPerTurnMax {
		overloaded = overloaded || spent >= turnTimeMax
		for overloaded && l.ready.len() > 0 {
			b.add(l.ready.pop())
		}
		switch {
		case l.urgent.len() > 0:
			l.resume(l.urgent.pop())
		case l.ready.len() > 0:
			spent += l.resume(l.ready.pop())
		case !b.priority.empty() && spentOnPriority < turnTimeMax:
			spentOnPriority += b.priority.runNext(l)
		case !b.others.empty() && spent < turnTimeMax:
			spent += b.others.runNext(l)
		default:
			return
		}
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
			l.runReady()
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
