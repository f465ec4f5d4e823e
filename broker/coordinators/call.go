package coordinators

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator"
	"odradek/core/kafka"
	"odradek/core/task"
)

// Call submits a request and waits for the result, which includes waiting for its records to become
// durable and for any delay that the protocol imposes. It returns a response or an error code, as
// described at Caller.
func (c *Coordinator) Call(t *task.Task, from coordinator.Client, body kmsg.Request) (
	response kmsg.Response, code kafka.ErrorCode) {
	pending := &call{}
	c.Submit(from, body, pending)
	return pending.await(t)
}

// Start is the first half of Call. It returns once the coordinator no longer reads the request, and
// does not wait for other clients. await is the second half, and must run on the same shard.
func (c *Coordinator) Start(t *task.Task, from coordinator.Client, body kmsg.Request) (
	await func(*task.Task) (kmsg.Response, kafka.ErrorCode)) {
	pending := &call{}
	c.Submit(from, body, pending)
	for !pending.done && !pending.deferred {
		pending.wait(t)
	}
	return pending.await
}

// call is a Caller that wakes a waiting task.
type call struct {
	changed task.Signal
	// deferred is set if a later step responds.
	deferred, done bool
	response       kmsg.Response
	code           kafka.ErrorCode
}

func (c *call) wait(t *task.Task) {
	// Wait cannot fail without a deadline.
	_ = c.changed.Wait(t, kafka.Never, "the coordinator's response")
}

func (c *call) await(t *task.Task) (kmsg.Response, kafka.ErrorCode) {
	for !c.done {
		c.wait(t)
	}
	return c.response, c.code
}

// Respond implements Caller.
func (c *call) Respond(response kmsg.Response) {
	c.response = response
	c.done = true
	c.changed.Notify()
}

// Reject implements Caller.
func (c *call) Reject(code kafka.ErrorCode) {
	c.code = code
	c.done = true
	c.changed.Notify()
}
