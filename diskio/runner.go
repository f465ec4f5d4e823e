package diskio

import (
	"iter"
	"sync"
	"sync/atomic"
	"time"
)

// A runner keeps a hung file system call from blocking its shard. Handing each write to another
// thread would cost more than the write, so the runner makes the call in a coroutine (iter.Pull) on
// the shard's own thread. If the call hangs, a timer's goroutine calls the coroutine's yield
// function, which resumes the shard on another thread:
//
//	shard      next ........................ continues
//	coroutine       call ---------------------------------- returns, posts, exits
//	timer             tick  tick  ...  yield ............................... exits
//
// The shard's goroutine must therefore not be locked to its thread. The call must not use
// RawSyscall, which keeps its scheduler slot (P) while it hangs and so blocks the garbage
// collector.

const (
	// Timeouts are counted in ticks, so that a pause of the process does not look like a hang.
	watchTick = 100 * time.Millisecond
	// hangTicks is the timeout of a call. It is below the default broker session timeout.
	hangTicks = 10
	// slowTicks replaces hangTicks as the timeout for slowPeriod after a slow call. A call counts as
	// slow if it took at least half of hangTicks but returned within slowTicks. These 5 s exceed the
	// default broker session timeout of 1.5 s, so a call that hangs on shard 0 during slowPeriod can
	// get the broker fenced.
	slowTicks  = 50
	slowPeriod = time.Minute
)

// runner implements diskguard.Runner for one shard's Disk.
type runner struct {
	reactor Reactor
	// enabled is Options.Guarded.
	enabled *atomic.Bool
	tick    time.Duration
	// current is the coroutine that makes the calls. It is nil before the first call, and after a call
	// was abandoned (the shard stopped waiting for it).
	current *coroutine
	// slowUntil is the time until which slowTicks applies. It is nil if no call has been slow.
	slowUntil atomic.Pointer[time.Time]
	abandoned sync.WaitGroup
}

// coroutine makes calls until one of them is abandoned.
type coroutine struct {
	runner         *runner
	call, returned func()
	next           func() (inTime, ok bool)
	stop           func()
	yield          func(inTime bool) bool
	// ticks is the age of the running call in ticks plus one, or 0 if no call is running. The
	// coroutine and the timer race to reset it to 0, and the winner resumes the shard.
	ticks atomic.Int64
	// watched is set while the timer is pending.
	watched atomic.Bool
	timer   *time.Timer
	// resumed is closed when the shard has continued without the call.
	resumed chan struct{}
}

// Run implements diskguard.Runner.
func (r *runner) Run(call, returned func()) bool {
	if !r.enabled.Load() {
		call()
		return true
	}
	if r.current == nil {
		r.current = r.newCoroutine()
	}
	c := r.current
	c.call, c.returned = call, returned
	inTime, _ := c.next()
	if !inTime {
		r.current = nil
		r.abandoned.Add(1)
		close(c.resumed)
	}
	return inTime
}

func (r *runner) newCoroutine() *coroutine {
	c := &coroutine{runner: r, resumed: make(chan struct{})}
	c.timer = time.AfterFunc(time.Hour, c.watch) // placeholder duration; serve resets the timer
	c.next, c.stop = iter.Pull(c.serve)
	return c
}

func (c *coroutine) serve(yield func(bool) bool) {
	c.yield = yield
	for more := true; more; more = yield(true) {
		c.ticks.Store(1)
		c.setTimer()
		c.call()
		ticks := c.ticks.Swap(0)
		if ticks == 0 {
			// The call was abandoned. Wait until the shard has resumed, so that the coroutine's exit wakes
			// the timer's goroutine and not the shard.
			<-c.resumed
			return
		}
		if ticks > hangTicks/2 {
			c.runner.noteSlow()
		}
	}
}

func (c *coroutine) setTimer() {
	if !c.watched.Load() && !c.watched.Swap(true) {
		c.timer.Reset(c.runner.tick)
	}
}

// watch counts a tick for the running call, if any, and abandons it at the timeout.
func (c *coroutine) watch() {
	c.watched.Store(false)
	ticks, timeout := c.ticks.Load(), c.runner.timeout()
	switch {
	case ticks == 0:
	case ticks > timeout && c.ticks.CompareAndSwap(ticks, 0):
		slow := time.Now().Add(time.Duration(slowTicks-timeout) * c.runner.tick)
		c.yield(false) // returns when the coroutine exits
		if time.Now().Before(slow) {
			c.runner.noteSlow()
		}
		c.runner.reactor.Post(c.returned)
		c.runner.abandoned.Done()
	default:
		c.ticks.CompareAndSwap(ticks, ticks+1)
		c.setTimer()
	}
}

func (r *runner) noteSlow() { r.slowUntil.Store(new(time.Now().Add(slowPeriod))) }

func (r *runner) timeout() int64 {
	if until := r.slowUntil.Load(); until != nil && time.Now().Before(*until) {
		return slowTicks
	}
	return hangTicks
}

// close waits for the abandoned calls, so that none takes effect after the directory is unlocked.
func (r *runner) close() {
	if r.current != nil {
		r.current.timer.Stop()
		r.current.stop()
	}
	r.abandoned.Wait()
}
