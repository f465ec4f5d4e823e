package coordinators

import (
	"odradek/core/assert"
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// heldResponse may be sent once all records below end are durable.
type heldResponse struct {
	end      kafka.Offset
	since    kafka.Instant
	caller   Caller
	response kmsg.Response
}

// heldResponses is a FIFO queue that reuses its memory. Invariant: end and since never decrease
// along the queue.
type heldResponses struct {
	list []heldResponse
	// first is the index of the queue's head in list.
	first int
}

// oldest returns the head of the queue, or nil if it is empty.
func (h *heldResponses) oldest() *heldResponse {
	if h.first == len(h.list) {
		return nil
	}
	return &h.list[h.first]
}

func (h *heldResponses) push(r heldResponse) {
	if h.first > len(h.list)/2 {
		left := copy(h.list, h.list[h.first:])
		clear(h.list[left:])
		h.list, h.first = h.list[:left], 0
	}
	h.list = append(h.list, r)
}

func (h *heldResponses) pop() heldResponse {
	r := h.list[h.first]
	h.list[h.first] = heldResponse{}
	h.first++
	return r
}

// hold delays a response until the high watermark reaches its end offset.
func (c *Coordinator) hold(r heldResponse) {
	if !c.timerSet {
		c.timerSet = true
		c.writeTimer.Set(r.since.Plus(c.WriteTimeout))
	}
	awaited := false
	if c.held.oldest() != nil {
		newest := c.held.list[len(c.held.list)-1].end
		assert.That(newest <= r.end, "held responses are in offset order")
		awaited = newest == r.end
	}
	c.held.push(r)
	if !awaited {
		c.Log.AwaitHighWatermark(r.end, c, 0)
	}
}

// Acknowledged implements replica.AckWaiter.
func (c *Coordinator) Acknowledged(int) {
	for r := c.held.oldest(); r != nil && r.end <= c.Log.HighWatermark(); r = c.held.oldest() {
		ready := c.held.pop()
		ready.caller.Respond(ready.response)
	}
}

// Abandoned implements replica.AckWaiter. Leadership was lost before the records became durable.
func (c *Coordinator) Abandoned(int) { c.failHeld(kafka.ErrNotCoordinator) }

func (c *Coordinator) failHeld(code kafka.ErrorCode) {
	for c.held.oldest() != nil {
		c.held.pop().caller.Reject(code)
	}
}

// onWriteTimeout fails the responses held for longer than WriteTimeout. Their records may still
// become durable, so a client that retries may or may not see its write.
func (c *Coordinator) onWriteTimeout() {
	c.timerSet = false
	for r := c.held.oldest(); r != nil; r = c.held.oldest() {
		if due := r.since.Plus(c.WriteTimeout); due > c.world.Loop.Now() {
			c.timerSet = true
			c.writeTimer.Set(due)
			return
		}
		c.held.pop().caller.Reject(kafka.ErrCoordinatorNotAvailable)
	}
}
