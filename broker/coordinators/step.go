package coordinators

import (
	"odradek/core/assert"
	"odradek/core/coordinator"
	"odradek/core/kafka"
	"odradek/core/task"
)

// step asks the machine and brings its decision into effect. A code says that its records could
// not be written, and that nothing has happened.
func (c *Coordinator) step(t *task.Task,
	ask func(coordinator.Moment) coordinator.Decision) kafka.ErrorCode {
	code := c.decide(t, ask)
	if verifier, can := c.machine.(coordinator.Verifier); can && c.world.Verifies && !c.ended {
		verifier.Verify()
	}
	return code
}

// decide is step, without a look at what has become of the machine.
func (c *Coordinator) decide(t *task.Task,
	ask func(coordinator.Moment) coordinator.Decision) kafka.ErrorCode {
	var d coordinator.Decision
	code := kafka.None
	for continues := true; continues && code == kafka.None; continues = d.Continues {
		d = ask(coordinator.Moment{Now: c.world.Loop.Now(), Wall: c.world.Clock.Wall()})
		code = c.write(t, d.Records, d.Producer)
	}
	if code == kafka.None {
		c.answer(d.Answers)
		return kafka.None
	}
	for _, a := range d.Answers {
		if caller := c.callerOf(a.Ticket); caller != nil { // it was told if the coordinator ended
			caller.Refused(code)
		}
	}
	if d.Volatile && !c.ended {
		c.unload(kafka.ErrCoordinatorLoadInProgress)
		c.world.Trace.Event(Loads, c.Topic, int64(c.Partition), 0)
	}
	return code
}

// write appends records in one batch and applies them. A code says that nothing happened.
func (c *Coordinator) write(t *task.Task, records []coordinator.Record,
	producer *coordinator.Producer) kafka.ErrorCode {
	if len(records) == 0 {
		return kafka.None
	}
	b := c.batches.build(records, producer, c.world.Clock.Wall(), c.Compression)
	if len(b) > c.Log.BatchBytesMax() {
		return kafka.ErrMessageTooLarge
	}
	for ; ; t.Yield() {
		c.Log.AwaitRoom(t, len(b))
		if c.ended {
			return kafka.ErrNotCoordinator
		}
		from := c.Log.LogEndOffset()
		code, congested := c.Log.Append(b)
		if congested {
			continue
		}
		if code == kafka.None {
			c.world.Trace.Event(Writes, c.Topic, int64(c.Partition), int64(from))
			c.apply(records, producer)
		}
		return code
	}
}

func (c *Coordinator) apply(records []coordinator.Record, producer *coordinator.Producer) {
	for _, r := range records {
		if producer != nil {
			c.machine.(coordinator.Transactional).ApplyOpen(producer.ID, r)
			continue
		}
		c.machine.Apply(r)
	}
}

// Fits reports whether a batch of records is within the partition's max.message.bytes.
func (c *Coordinator) Fits(records ...coordinator.Record) bool {
	b := c.batches.build(records, nil, c.world.Clock.Wall(), c.Compression)
	return len(b) <= c.Log.BatchBytesMax()
}

// answer gives answers once everything that was applied is durable: at once if it is.
func (c *Coordinator) answer(answers []coordinator.Answer) {
	if len(answers) == 0 {
		return
	}
	end := c.Log.LogEndOffset()
	durable := end <= c.Log.HighWatermark()
	for _, a := range answers {
		caller := c.callerOf(a.Ticket)
		assert.That(caller != nil, "a request gets one response")
		if durable {
			caller.Answered(a.Response)
		} else {
			c.hold(heldAnswer{end, c.world.Loop.Now(), caller, a.Response})
		}
	}
}
