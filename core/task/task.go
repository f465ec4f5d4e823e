package task

import (
	"errors"
	"fmt"
	"iter"
	//tidy:allow banned-import a panic report needs the stack of the task
	"runtime/debug"
	"time"

	"odradek/core/assert"
	"odradek/core/kafka"
)

// ErrDeadline is returned by a blocking call whose deadline has expired.
var ErrDeadline = errors.New("deadline exceeded")

type state uint8

const (
	finished state = iota // on the idle list, or never started
	ready
	running
	waiting
)

// Task is a coroutine on a loop. The task's function receives it and passes it to every call that
// may block. By convention, a function can block only if it takes a *Task.
type Task struct {
	loop  *Loop
	name  string
	since kafka.Instant
	fn    func(*Task)
	state state
	// urgent is set by SpawnUrgent.
	urgent bool
	class  Class
	used   time.Duration
	// delegated sums the calls of AddWorkerTime since Timed began.
	delegated time.Duration
	// yielding is set while the task is suspended in Yield, and pacing if Pace has called that.
	yielding, pacing bool
	// unwinding is set by cancel. Every blocking call then panics with unwind, so only deferred
	// functions run.
	unwinding bool
	// generation increases when the coroutine is reused, which invalidates old Handles.
	generation uint64
	failure    *Failure

	next  func() (struct{}, bool)
	stop  func()
	yield func(struct{}) bool

	// State of the current wait.
	waitReason string
	timer      Timer
	timedOut   bool
	waitingOn  *Signal
	prevWait   *Task
	nextWait   *Task
	// granted is set from when a Semaphore hands the task a permit until the task runs.
	granted bool

	prevLive *Task
	nextLive *Task
}

// Handle refers to a spawned task. It remains safe to use after the task finishes.
type Handle struct {
	task       *Task
	generation uint64
}

// Spawn creates a task that runs fn, starting in this turn or the next. The name appears in
// diagnostics and traces; use a constant, or derive it from the task's subject.
func (l *Loop) Spawn(name string, fn func(*Task)) Handle { return l.SpawnIn(Ordinary, name, fn) }

// SpawnIn is like Spawn for a task of the given class.
func (l *Loop) SpawnIn(class Class, name string, fn func(*Task)) Handle {
	return l.spawn(class, name, fn, false)
}

// SpawnUrgent is like Spawn, but the task starts and wakes ahead of all ordinary tasks. If it calls
// Yield, however, it queues as a task of class Priority. Use it for short work whose delay a peer
// would mistake for a failure.
func (l *Loop) SpawnUrgent(name string, fn func(*Task)) Handle {
	return l.spawn(Priority, name, fn, true)
}

func (l *Loop) spawn(class Class, name string, fn func(*Task), urgent bool) Handle {
	if l.closing {
		return Handle{} // a cancelled task's deferred function may call Spawn during Close
	}
	t := l.take()
	t.name, t.fn, t.since = name, fn, l.now
	t.generation++
	t.unwinding, t.urgent = false, urgent
	t.class = class
	t.used = 0
	t.prevLive, t.nextLive = l.newest, nil
	if l.newest != nil {
		l.newest.nextLive = t
	} else {
		l.live = t
	}
	l.newest = t
	l.count++
	t.makeReady()
	return Handle{t, t.generation}
}

// Cancel unwinds the task: its current or next blocking call does not return, and its deferred
// functions run. Cancelling a finished task does nothing.
func (h Handle) Cancel() {
	if h.Alive() {
		h.task.cancel()
	}
}

// Alive reports whether the task has not finished.
func (h Handle) Alive() bool {
	return h.task != nil && h.task.generation == h.generation && h.task.state != finished
}

// Name returns the name passed to Spawn.
func (t *Task) Name() string { return t.name }

// Class returns the class in which the task was spawned.
func (t *Task) Class() Class { return t.class }

// Loop returns the task's loop.
func (t *Task) Loop() *Loop { //sim:unreached the broker does not call it
	return t.loop
}

// Now returns the time of the current turn.
func (t *Task) Now() kafka.Instant { return t.loop.now }

// Sleep blocks the task for d. If d is zero or negative, it yields.
func (t *Task) Sleep(d time.Duration) {
	if d <= 0 {
		t.Yield()
		return
	}
	t.SleepUntil(t.loop.now.Plus(d))
}

// Sleeping is the value of Wait.Reason for a task that is blocked in Sleep or SleepUntil.
const Sleeping = "a sleep"

// SleepUntil blocks the task until the given time. If that has passed, it yields.
func (t *Task) SleepUntil(at kafka.Instant) {
	if at <= t.loop.now {
		t.Yield()
		return
	}
	t.waitReason = Sleeping
	t.park(at)
}

// Yield suspends the task until the next turn, so that other tasks and I/O can proceed. Call it
// between the steps of long-running work.
func (t *Task) Yield() {
	t.checkUnwinding()
	t.state = ready
	t.yielding = true
	t.loop.later.push(t)
	t.waitReason = "its next turn"
	t.switchOut()
}

// Story returns a one-line description of the task: its name, age and state.
func (t *Task) Story() string {
	at := "is ready"
	switch t.state {
	case waiting:
		at = "waits for " + t.waitReason
	case running:
		at = "runs"
	case finished:
		at = "has finished"
	}
	return fmt.Sprintf("%s, for %v, %s", t.name, t.loop.now.Since(t.since), at)
}

// park blocks until the task is woken or the deadline expires. It returns false on timeout.
func (t *Task) park(deadline kafka.Instant) (inTime bool) {
	t.checkUnwinding()
	assert.That(t.loop.running == t, "only the running task can block")
	t.timedOut = false
	if deadline != kafka.Never {
		t.timer.Set(deadline)
	}
	t.state = waiting
	t.switchOut()
	return !t.timedOut
}

func (t *Task) switchOut() {
	alive := t.yield(struct{}{})
	if !alive || t.unwinding {
		t.unwinding = true
		panic(unwind{})
	}
}

func (t *Task) checkUnwinding() {
	if t.unwinding {
		panic(unwind{})
	}
}

// unwind is the panic value that unwinds a cancelled task. Task.run recovers it.
type unwind struct{}

func (t *Task) makeReady() {
	assert.That(t.state != ready && t.state != running, "only a waiting or new task becomes ready")
	t.state = ready
	if t.urgent {
		t.loop.urgent.push(t)
	} else {
		t.loop.ready.push(t)
	}
}

// wake makes a blocked task ready before its deadline.
func (t *Task) wake() {
	t.timer.Stop()
	t.leaveWaitList()
	t.makeReady()
}

func (t *Task) deadlinePassed() {
	t.timedOut = true
	t.leaveWaitList()
	t.makeReady()
}

func (t *Task) cancel() {
	t.unwinding = true
	if t.state == waiting {
		t.wake()
	}
}

// resume runs t until it blocks or finishes, and returns the time that this took.
func (l *Loop) resume(t *Task) time.Duration {
	assert.That(t.state == ready, "only a ready task is resumed")
	if l.Observe != nil {
		l.Observe(t)
	}
	t.state = running
	l.running = t
	l.work = 0
	t.yielding, t.pacing = false, false
	t.next()
	l.running = nil
	if t.failure != nil { //sim:unreached only a failing run gets here
		t.state = finished
		l.unlist(t) // its coroutine has exited, so Close must not resume it
		panic(t.failure)
	}
	if t.state == running {
		l.finish(t)
	}
	return l.endSlice(t)
}

func (l *Loop) finish(t *Task) {
	t.state = finished
	t.fn = nil
	t.pacing = false // a cancelled task may have unwound from Pace
	l.unlist(t)
	if len(l.idle) < idleTasksMax {
		l.idle = append(l.idle, t)
	} else {
		t.stop()
	}
}

// unlist removes a finished task from the list of live tasks.
func (l *Loop) unlist(t *Task) {
	if t.prevLive != nil {
		t.prevLive.nextLive = t.nextLive
	} else {
		l.live = t.nextLive
	}
	if t.nextLive != nil {
		t.nextLive.prevLive = t.prevLive
	} else {
		l.newest = t.prevLive
	}
	t.prevLive, t.nextLive = nil, nil
	l.count--
}

// take returns a pooled coroutine, or creates one.
func (l *Loop) take() *Task {
	if n := len(l.idle); n > 0 {
		t := l.idle[n-1]
		l.idle = l.idle[:n-1]
		return t
	}
	t := &Task{loop: l}
	t.timer = Timer{loop: l, index: -1, fire: t.deadlinePassed}
	t.next, t.stop = iter.Pull(t.serve)
	return t
}

// serve is the coroutine's body. It runs task functions one after another, and is parked in the
// idle pool between them.
func (t *Task) serve(yield func(struct{}) bool) {
	t.yield = yield
	for {
		t.run()
		if t.failure != nil || !yield(struct{}{}) {
			return
		}
	}
}

// run calls the task's function and converts a panic into a Failure.
func (t *Task) run() {
	defer func() {
		r := recover()
		if _, ok := r.(unwind); r == nil || ok {
			return
		}
		//sim:unreached only a failing run gets here
		t.failure = &Failure{Task: t.name, Since: t.since, Now: t.loop.now, Value: r,
			Stack: debug.Stack()}
	}()
	if !t.unwinding {
		t.fn(t)
	}
}

// Failure is the value that Loop.Turn panics with when a task panics.
type Failure struct {
	Task  string
	Since kafka.Instant
	Now   kafka.Instant
	// Value is the task's panic value.
	Value any
	// Stack is the task's stack trace at the panic.
	Stack []byte
}

// Error returns the task's name, age, panic value and stack trace.
func (f *Failure) Error() string { //sim:unreached only a failing run gets here
	return fmt.Sprintf("task %q, started %v ago, panicked: %v\n%s",
		f.Task, f.Now.Since(f.Since), f.Value, f.Stack)
}

// Unwrap returns the panic value if it is an error.
func (f *Failure) Unwrap() error { //sim:unreached only a failing run gets here
	err, _ := f.Value.(error)
	return err
}
