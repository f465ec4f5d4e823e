package coordinators

import (
	"cmp"
	"slices"

	"odradek/core/assert"
	"odradek/core/base/budget"
	"odradek/core/base/opaque"
	"odradek/core/coordinator"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/order"
	"odradek/core/protocol/walltime"
	"odradek/core/task"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Coordinator runs a state machine on one partition, on the shard that owns the partition. See
// Begin.
type Coordinator struct {
	Options
	world   *env.World
	batches *Batches

	// machine is nil while the log is being loaded.
	machine coordinator.Machine
	// account belongs to the machine that is running or being loaded.
	account *budget.Account
	// reload also belongs to that machine. It is nil outside the simulator.
	reload *reloadCheck
	// deciding is the coordinator's task while the machine may call Pace, and otherwise nil.
	deciding *task.Task
	// sliceUsed is set if the task has yielded for the request that it is handling.
	sliceUsed bool
	// rejectCode is the error for new requests, or kafka.None if they are accepted.
	rejectCode kafka.ErrorCode
	ended      bool
	// work wakes the coordinator's task. loaded wakes the callers of AwaitLoaded.
	work, loaded task.Signal
	// expireAfter is the earliest time to retry an expiration whose records could not be written.
	expireAfter kafka.Instant

	lastTicket coordinator.Ticket
	// arrived holds the requests for the next step, and current those of the running step. Both lists
	// are bounded, because each connection has at most one request in them.
	arrived, current requests
	// spare is an empty list whose memory postpone reuses.
	spare requests
	// waiting holds the callers whose responses were deferred to a later step.
	waiting opaque.Map[coordinator.Ticket, Caller]
	jobs    []*job
	held    heldResponses
	// writeTimer fails held responses after WriteTimeout. timerSet reports whether it is running.
	writeTimer *task.Timer
	timerSet   bool
	// warned holds the units that have been logged as too large since warnedAt.
	warned   map[string]bool
	warnedAt kafka.Instant

	stamper walltime.Stamper
}

// Caller receives the result of a request. Exactly one of its methods is called, once, on the
// coordinator's shard.
type Caller interface {
	// Respond delivers the response.
	Respond(response kmsg.Response)
	// Reject fails the whole request. The code is NOT_COORDINATOR if leadership was lost,
	// COORDINATOR_LOAD_IN_PROGRESS while loading, COORDINATOR_NOT_AVAILABLE if the log cannot be read
	// or a write times out, or the error from appending the records.
	Reject(code kafka.ErrorCode)
}

// Begin starts a coordinator when this shard becomes the leader of a partition. batches is shared
// by the shard's coordinators.
func Begin(w *env.World, batches *Batches, o Options) *Coordinator {
	c := &Coordinator{Options: o, world: w, batches: batches,
		account:    &budget.Account{},
		rejectCode: kafka.ErrCoordinatorLoadInProgress,
		waiting:    order.NewMap[coordinator.Ticket, Caller](cmp.Compare[coordinator.Ticket])}
	c.writeTimer = w.Loop.NewTimer(c.onWriteTimeout)
	w.Trace.Event(Loads, c.Topic, int64(c.Partition), 0)
	w.Loop.Spawn("coordinator", c.run)
	return c
}

// End stops the coordinator when leadership is lost. Pending requests fail with NOT_COORDINATOR.
func (c *Coordinator) End() {
	assert.That(!c.ended, "a coordinator ends once")
	c.ended = true
	if c.deciding == nil { // otherwise the machine still reads the requests, and its step fails them
		c.failOrDefer(0, len(c.current.callers), kafka.ErrNotCoordinator)
	}
	c.unload(kafka.ErrNotCoordinator)
	c.world.Trace.Event(Ends, c.Topic, int64(c.Partition), 0)
	c.failHeld(kafka.ErrNotCoordinator)
	c.writeTimer.Stop()
	c.loaded.Broadcast()
	c.work.Notify()
}

// Rejection returns the error that new requests get, or kafka.None if they are accepted.
func (c *Coordinator) Rejection() kafka.ErrorCode { return c.rejectCode }

// Machine returns the current state machine, or nil while the log is being loaded.
func (c *Coordinator) Machine() coordinator.Machine { return c.machine }

// run is the coordinator's main loop. Requests, jobs and timeouts take turns.
func (c *Coordinator) run(t *task.Task) {
	for !c.ended {
		if c.machine == nil {
			c.load(t)
			continue
		}
		if len(c.arrived.bodies) == 0 && len(c.jobs) == 0 && c.nextDeadline() > t.Now() {
			// Ignore the error: a timeout means that an expiration is due.
			_ = c.work.Wait(t, c.nextDeadline(), "requests to a coordinator")
			continue
		}
		c.handleRequests(t)
		c.runJobs(t)
		c.expire(t)
	}
}

// expire runs one step for the timeouts that were due before the oldest queued request arrived. A
// heartbeat that arrived in time therefore counts, and a queue that never empties blocks no timer.
func (c *Coordinator) expire(t *task.Task) {
	due := t.Now()
	if len(c.arrived.times) > 0 {
		due = slices.Min(c.arrived.times) - 1
	}
	if c.machine == nil || c.nextDeadline() > due {
		return
	}
	code := c.step(t, fromCoordinator, func(m coordinator.Moment) coordinator.Decision {
		m.Backlog = m.Now.Since(due)
		return c.machine.Expire(m)
	})
	if code != kafka.None {
		c.expireAfter = t.Now().Plus(retryPause)
	}
	t.Yield()
}

func (c *Coordinator) nextDeadline() kafka.Instant {
	return max(c.machine.NextDeadline(), c.expireAfter)
}

// AwaitLoaded waits while the log is being loaded. It returns false if the coordinator has ended.
func (c *Coordinator) AwaitLoaded(t *task.Task) bool {
	for c.machine == nil && !c.ended {
		// Wait cannot fail without a deadline.
		_ = c.loaded.Wait(t, kafka.Never, "a coordinator that is being loaded")
	}
	return !c.ended
}

// Submit queues a request and never waits. Requests submitted in one turn are handled in one step,
// as far as the state machine allows.
func (c *Coordinator) Submit(from coordinator.Client, body kmsg.Request, caller Caller) {
	if c.rejectCode != kafka.None {
		caller.Reject(c.rejectCode)
		return
	}
	c.lastTicket++
	request := coordinator.Request{Ticket: c.lastTicket, From: from, Body: body}
	c.arrived.add(request, caller, c.world.Loop.Now())
	c.work.Notify()
}

// unload discards the state machine and fails all queued and deferred requests and jobs.
func (c *Coordinator) unload(code kafka.ErrorCode) {
	c.machine, c.rejectCode = nil, code
	c.account.Close()
	c.reload = nil
	callers := c.waiting
	c.waiting = order.NewMap[coordinator.Ticket, Caller](cmp.Compare[coordinator.Ticket])
	for _, caller := range callers.Entries() {
		caller.Reject(code)
	}
	arrived := c.arrived
	c.arrived = requests{}
	for _, caller := range arrived.callers {
		caller.Reject(code)
	}
	jobs := c.jobs
	c.jobs = nil
	for _, j := range jobs {
		j.done.Resolve(code, nil)
	}
}
