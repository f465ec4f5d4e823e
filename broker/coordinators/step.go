package coordinators

import (
	"odradek/core/assert"
	"odradek/core/coordinator"
	"odradek/core/kafka"
	"odradek/core/protocol/walltime"
	"odradek/core/task"
)

// origin is the cause of a step.
type origin int8

const (
	// fromRequest is a step that fails if its records exceed max.message.bytes.
	fromRequest origin = iota
	// fromCoordinator is a timeout or background work. No client could react to a rejection, and every
	// retry would fail too, so records that cannot be divided may exceed the limit.
	fromCoordinator
)

// step gets a decision from the state machine and carries it out. An error code means that the
// records could not all be written.
func (c *Coordinator) step(t *task.Task, from origin,
	decide func(coordinator.Moment) coordinator.Decision) kafka.ErrorCode {
	code := c.execute(t, from, decide)
	c.verify()
	return code
}

func (c *Coordinator) moment() coordinator.Moment {
	m := coordinator.Moment{Now: c.world.Loop.Now(), Wall: c.world.Clock.Wall()}
	m.SkippedMs = walltime.Guard(c.world.Clock).LeadMs()
	m.FutureAgeMs = c.stamper.FutureAgeMs(m.Wall, m.Now)
	return m
}

// execute is step without the verification of the state machine's invariants.
func (c *Coordinator) execute(t *task.Task, from origin,
	decide func(coordinator.Moment) coordinator.Decision) kafka.ErrorCode {
	var d coordinator.Decision
	code := kafka.None
	for continues := true; continues && code == kafka.None; continues = d.Continues {
		c.deciding = t
		d = decide(c.moment())
		if d.Continues {
			c.Pace(stepUnits + len(d.Records))
		}
		c.deciding = nil
		if c.ended {
			return kafka.ErrNotCoordinator
		}
		code = c.write(t, from, d.Records, d.Producer)
	}
	if code == kafka.None {
		c.respond(d.Responses)
		return kafka.None
	}
	for _, a := range d.Responses {
		if caller := c.takeCaller(a.Ticket); caller != nil { // nil if End has already failed the request
			caller.Reject(code)
		}
	}
	if d.Volatile && !c.ended {
		c.unload(kafka.ErrCoordinatorLoadInProgress)
		c.world.Trace.Event(Loads, c.Topic, int64(c.Partition), 0)
	}
	return code
}

// write appends records and applies them. After an error nothing has changed, unless they needed
// several batches.
func (c *Coordinator) write(t *task.Task, from origin, records []coordinator.Record,
	producer *coordinator.Producer) kafka.ErrorCode {
	if len(records) == 0 {
		return kafka.None
	}
	b := c.buildOne(records, producer)
	if b == nil {
		return c.writeOversized(t, from, records, producer)
	}
	if code := c.append(t, b); code != kafka.None {
		return code
	}
	return c.apply(t, records, producer)
}

// apply applies appended records. It yields only for a machine whose decisions can be large.
func (c *Coordinator) apply(t *task.Task, records []coordinator.Record,
	producer *coordinator.Producer) kafka.ErrorCode {
	_, paced := c.machine.(divisible)
	for _, r := range records {
		if producer != nil {
			c.machine.(coordinator.Transactional).ApplyOpen(producer.ID, r)
		} else {
			c.machine.Apply(r)
		}
		if paced && t.Pace(1) {
			c.sliceUsed = true
		}
		if c.ended {
			return kafka.ErrNotCoordinator
		}
	}
	return kafka.None
}

// respond sends responses as soon as all applied records are durable.
func (c *Coordinator) respond(responses []coordinator.Response) {
	if len(responses) == 0 {
		return
	}
	end := c.Log.LogEndOffset()
	durable := end <= c.Log.HighWatermark()
	for _, a := range responses {
		caller := c.takeCaller(a.Ticket)
		assert.That(caller != nil, "a request gets one response")
		if durable {
			caller.Respond(a.Response)
		} else {
			c.hold(heldResponse{end, c.world.Loop.Now(), caller, a.Response})
		}
	}
}

// Units of work for task.Pace: of one step, and the size of encoded records that counts as one.
const (
	stepUnits    = 16
	bytesPerUnit = 64
)

// Pace is task.Pace for a state machine that computes a long decision. Other tasks may run, but no
// other step does, so the machine's state does not change. It does nothing outside a
// decision, a job or a load.
func (c *Coordinator) Pace(units int) {
	if c.deciding != nil && c.deciding.Pace(units) {
		c.sliceUsed = true
	}
}
