package schedule

import (
	"time"

	"odradek/core/assert"
	"odradek/core/kafka"
	"odradek/core/task"
)

// Notice is a callback posted to a lane's program.
type Notice interface {
	// Deliver is called on the lane, between tasks. It must not wait.
	Deliver()
}

// Lane models one shard's thread: a task.Loop and an inbox of notices.
type Lane struct {
	// Name is "node/shard".
	Name string
	// Loop is the lane's task loop, driven by the scheduler.
	Loop *task.Loop
	// AfterTurn functions run at the very end of each turn. The network uses one to transmit queued
	// data.
	AfterTurn []func()
	// TurnCost is how long a turn keeps the lane busy.
	TurnCost time.Duration

	scheduler *Scheduler
	number    int32
	base      kafka.Instant
	wake      *Event
	inbox     []Notice
	spare     []Notice
	busyUntil kafka.Instant
	stalls    int
	state     laneState
	onDoom    func()
}

type laneState uint8

const (
	alive laneState = iota
	// doomed: the program will be killed when the current turn ends. Whatever it does until then has
	// no effect.
	doomed
	dead
)

// turnCostMin keeps time advancing when a loop is always ready.
const turnCostMin = time.Microsecond

// NewLane creates a lane whose clock begins at start. Callers choose an arbitrary start, to expose
// programs that compare instants from different processes.
func (s *Scheduler) NewLane(name string, start kafka.Instant, cost time.Duration) *Lane {
	l := &Lane{
		Name: name, Loop: task.NewLoop(start), TurnCost: max(cost, turnCostMin),
		scheduler: s, number: int32(len(s.lanes)), base: start - s.now,
	}
	l.Loop.ReadClock = func() kafka.Instant { return max(l.busyUntil, s.now) + l.base }
	l.Loop.CountsWork = true
	l.wake = NewEvent(Wake, l, l)
	s.lanes = append(s.lanes, l)
	return l
}

func (l *Lane) id() int32 {
	if l == nil {
		return -1
	}
	return l.number
}

// Scheduler returns the lane's scheduler.
func (l *Lane) Scheduler() *Scheduler { return l.scheduler }

// Gone reports whether the lane is dead or doomed, so that its program's calls have no effect.
func (l *Lane) Gone() bool { return l.state != alive }

// Dead reports whether the lane was killed.
func (l *Lane) Dead() bool { return l.state == dead }

// Running reports whether the lane is in a turn.
func (l *Lane) Running() bool { return l.scheduler.running == l }

// World converts an instant from the lane's clock to the scheduler's.
func (l *Lane) World(local kafka.Instant) kafka.Instant {
	if local == kafka.Never {
		return kafka.Never
	}
	return local - l.base
}

// Post queues a notice for the lane's program, and delivers it immediately if the lane is idle.
func (l *Lane) Post(n Notice) {
	if l.Gone() {
		return
	}
	l.inbox = append(l.inbox, n)
	if l.scheduler.running == l || l.stalls > 0 {
		return // the inbox is checked at the end of the turn or by Resume
	}
	if l.scheduler.running == nil && l.busyUntil <= l.scheduler.now {
		l.turn()
		return
	}
	l.rearm(false)
}

// Kick schedules a turn without a notice. Use it after spawning a task from outside the lane.
func (l *Lane) Kick() {
	if !l.Gone() {
		l.scheduler.Set(l.wake, max(l.busyUntil, l.scheduler.now))
	}
}

// Act wakes the lane.
func (l *Lane) Act(*Event) {
	if l.Gone() || l.stalls > 0 {
		return
	}
	l.turn()
}

// Doom arranges for the lane's process to die. It calls the function end, which must kill all of
// the node's lanes, when the current turn is over, or immediately if the lane is not running.
func (l *Lane) Doom(end func()) {
	if l.Gone() {
		return
	}
	if !l.Running() {
		end()
		return
	}
	l.state = doomed
	l.onDoom = end
}

// Kill cancels the program's tasks and discards its notices. It must not be called while any lane
// is running.
func (l *Lane) Kill() {
	if l.state == dead {
		return
	}
	assert.That(l.scheduler.running == nil, "a lane is killed only while no lane is running")
	l.state = dead
	l.scheduler.Unset(l.wake)
	l.inbox, l.spare, l.AfterTurn = nil, nil, nil
	l.Loop.Close()
	// The loop's timers and hooks refer to the whole program, so the scheduler keeps a stand-in.
	l.scheduler.lanes[l.number] = &Lane{Name: l.Name, Loop: task.NewLoop(l.Loop.Now()),
		scheduler: l.scheduler, number: l.number, base: l.base, wake: NewEvent(Wake, nil, l), state: dead}
}

// Stall suspends the lane until a matching Resume. Stalls nest.
func (l *Lane) Stall() {
	l.stalls++
	l.scheduler.Unset(l.wake)
}

// Resume undoes a Stall.
func (l *Lane) Resume() {
	assert.That(l.stalls > 0, "only a stalled lane resumes")
	l.stalls--
	if l.stalls == 0 && !l.Gone() {
		l.rearm(true)
	}
}

// Busy blocks the lane until an instant, as when it waits for a device.
func (l *Lane) Busy(until kafka.Instant) { l.busyUntil = max(l.busyUntil, until) }

// CancelBusy ends the wait of a call of Busy now. Time that was added after it remains.
func (l *Lane) CancelBusy(until kafka.Instant) {
	if l.Gone() || l.busyUntil < until || until <= l.scheduler.now {
		return
	}
	l.busyUntil = l.scheduler.now.Plus(l.busyUntil.Since(until))
	if !l.Running() {
		l.rearm(true)
	}
}

// Compute adds CPU time to the current turn, which delays the next one.
func (l *Lane) Compute(d time.Duration) { l.busyUntil = max(l.busyUntil, l.scheduler.now).Plus(d) }

func (l *Lane) turn() {
	s := l.scheduler
	s.running = l
	now := s.now + l.base
	l.Loop.Advance(now)
	l.drain()
	more := l.Loop.Turn(now)
	for _, fn := range l.AfterTurn {
		fn()
	}
	l.Loop.EndTurn()
	s.running = nil
	if l.state == doomed {
		end := l.onDoom
		l.onDoom = nil
		end()
		return
	}
	l.busyUntil = max(l.busyUntil, s.now.Plus(l.TurnCost))
	l.rearm(more)
}

// drain delivers the notices that were posted before the turn. Notices posted during delivery wait
// for the next turn.
func (l *Lane) drain() {
	batch := l.inbox
	l.inbox = l.spare[:0]
	for i, n := range batch {
		batch[i] = nil
		if !l.Gone() {
			n.Deliver()
		}
	}
	l.spare = batch[:0]
}

// rearm schedules the lane's next wake-up.
func (l *Lane) rearm(more bool) {
	if l.stalls > 0 {
		return
	}
	s := l.scheduler
	next := l.World(l.Loop.NextDeadline())
	if more || len(l.inbox) > 0 {
		next = s.now
	}
	if next == kafka.Never {
		s.Unset(l.wake)
		return
	}
	s.Set(l.wake, max(next, l.busyUntil, s.now))
}

// Recover must be called after a panic. It returns the running lane, if any, and whether that lane
// was doomed, in which case the panic should be ignored.
func (s *Scheduler) Recover() (lane *Lane, wasDoomed bool) {
	lane = s.running
	s.running = nil
	return lane, lane != nil && lane.state == doomed
}

// FinishDoom kills a doomed lane whose turn was interrupted by a panic.
func (l *Lane) FinishDoom() {
	if end := l.onDoom; l.state == doomed && end != nil {
		l.onDoom = nil
		end()
	}
}
