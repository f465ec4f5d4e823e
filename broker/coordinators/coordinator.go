package coordinators

import (
	"cmp"

	"odradek/core/assert"
	"odradek/core/coordinator"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/order"
	"odradek/core/task"
	"odradek/internal/base/opaque"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Coordinator is a machine on its partition, on the shard that owns that. See Begin.
type Coordinator struct {
	Options
	world   *env.World
	batches *Batches

	// machine is nil while the log is being loaded.
	machine coordinator.Machine
	// refusal says why no request can be taken now; kafka.None if one can.
	refusal kafka.ErrorCode
	ended   bool
	// work wakes the coordinator's task when there is something to do, loaded those who wait
	// until it can take requests.
	work, loaded task.Signal
	// expireAfter is when time-outs are seen to again that could not be.
	expireAfter kafka.Instant

	lastTicket coordinator.Ticket
	// arrived are the requests for the next step, current those of the present one. There
	// are no more of them than connections: each has one such request at a time.
	arrived, current requests
	// waiting are the callers whose answers are not in the step that took their requests.
	waiting opaque.Map[coordinator.Ticket, Caller]
	jobs    []*job
	held    heldAnswers
	// overdue looks after held answers that wait for too long; watching is set while it is set.
	overdue  *task.Timer
	watching bool
}

// Caller is whoever waits for the answer to a request. It is told once, on the coordinator's
// shard.
type Caller interface {
	// Answered brings the answer.
	Answered(response kmsg.Response)
	// Refused says that the request fails as a whole: there is no coordinator here
	// (NOT_COORDINATOR), it is being loaded (COORDINATOR_LOAD_IN_PROGRESS) or its log can't be
	// read or written in time (COORDINATOR_NOT_AVAILABLE), or the code with which the log
	// refused the records.
	Refused(code kafka.ErrorCode)
}

// Begin begins to coordinate: the leader role of a partition has come to this shard. The
// batches are the shard's.
func Begin(w *env.World, batches *Batches, o Options) *Coordinator {
	c := &Coordinator{Options: o, world: w, batches: batches,
		refusal: kafka.ErrCoordinatorLoadInProgress,
		waiting: order.NewMap[coordinator.Ticket, Caller](cmp.Compare[coordinator.Ticket])}
	c.overdue = w.Loop.NewTimer(c.giveUp)
	w.Trace.Event(Loads, c.Topic, int64(c.Partition), 0)
	w.Loop.Spawn("coordinator", c.run)
	return c
}

// End ends it: the leader role has ended. Whoever waits is refused with NOT_COORDINATOR.
func (c *Coordinator) End() {
	assert.That(!c.ended, "a coordinator ends once")
	c.ended = true
	c.settle(0, len(c.current.callers), kafka.ErrNotCoordinator)
	c.unload(kafka.ErrNotCoordinator)
	c.world.Trace.Event(Ends, c.Topic, int64(c.Partition), 0)
	c.refuseHeld(kafka.ErrNotCoordinator)
	c.overdue.Stop()
	c.loaded.Broadcast()
	c.work.Notify()
}

// Refusal says why requests are refused now; kafka.None if they are not.
func (c *Coordinator) Refusal() kafka.ErrorCode { return c.refusal }

// Machine is the present machine, nil while the log is being loaded.
func (c *Coordinator) Machine() coordinator.Machine { return c.machine }

// run is the coordinator's life. It sees to time-outs when all requests that have come were
// heard, so that nobody is given up for a silence that is over.
func (c *Coordinator) run(t *task.Task) {
	for !c.ended {
		switch {
		case c.machine == nil:
			c.load(t)
		case len(c.arrived.bodies) > 0:
			c.takeRequests(t)
		case len(c.jobs) > 0:
			c.takeJob(t)
		case c.nextDeadline() <= t.Now():
			if c.step(t, c.machine.Expire) != kafka.None {
				c.expireAfter = t.Now().Plus(retryPause)
			}
			t.Yield()
		default:
			// A deadline that passes is work, too.
			_ = c.work.Wait(t, c.nextDeadline(), "requests to a coordinator")
		}
	}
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

// Submit has a request answered. It never waits. Requests that are submitted in one turn are
// decided on together, as far as the machine allows.
func (c *Coordinator) Submit(from coordinator.Client, body kmsg.Request, caller Caller) {
	if c.refusal != kafka.None {
		caller.Refused(c.refusal)
		return
	}
	c.lastTicket++
	c.arrived.add(coordinator.Request{Ticket: c.lastTicket, From: from, Body: body}, caller)
	c.work.Notify()
}

// Call has a request answered, and waits: for records to be durable, and for whatever else the
// protocol has it wait for. It is answered or refused, as a Caller is.
func (c *Coordinator) Call(t *task.Task, from coordinator.Client, body kmsg.Request) (
	response kmsg.Response, refused kafka.ErrorCode) {
	one := &call{}
	c.Submit(from, body, one)
	// Await cannot fail without a deadline.
	_, _ = one.done.Await(t, kafka.Never, "the coordinator's response")
	return one.response, one.refused
}

// call is the Caller that is a task.
type call struct {
	done     task.Future[struct{}]
	response kmsg.Response
	refused  kafka.ErrorCode
}

// Answered implements Caller.
func (c *call) Answered(response kmsg.Response) {
	c.response = response
	c.done.Resolve(struct{}{}, nil)
}

// Refused implements Caller.
func (c *call) Refused(code kafka.ErrorCode) {
	c.refused = code
	c.done.Resolve(struct{}{}, nil)
}

// unload lets go of the machine, and refuses whoever waits for it to be asked or to decide.
func (c *Coordinator) unload(code kafka.ErrorCode) {
	c.machine, c.refusal = nil, code
	callers := c.waiting
	c.waiting = order.NewMap[coordinator.Ticket, Caller](cmp.Compare[coordinator.Ticket])
	for _, caller := range callers.Entries() {
		caller.Refused(code)
	}
	arrived := c.arrived
	c.arrived = requests{}
	for _, caller := range arrived.callers {
		caller.Refused(code)
	}
	jobs := c.jobs
	c.jobs = nil
	for _, j := range jobs {
		j.done.Resolve(code, nil)
	}
}
