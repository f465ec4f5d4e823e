package coordinators

import (
	"odradek/core/assert"
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// heldAnswer may be given once everything below end is durable.
type heldAnswer struct {
	end      kafka.Offset
	since    kafka.Instant
	caller   Caller
	response kmsg.Response
}

// heldAnswers is a queue whose memory is used again. Invariant: ends and instants rise.
type heldAnswers struct {
	list []heldAnswer
	// first is where the queue begins in the list.
	first int
}

// oldest is the answer that is held longest, nil if none is.
func (h *heldAnswers) oldest() *heldAnswer {
	if h.first == len(h.list) {
		return nil
	}
	return &h.list[h.first]
}

func (h *heldAnswers) push(a heldAnswer) {
	if h.first > len(h.list)/2 {
		left := copy(h.list, h.list[h.first:])
		clear(h.list[left:])
		h.list, h.first = h.list[:left], 0
	}
	h.list = append(h.list, a)
}

func (h *heldAnswers) pop() heldAnswer {
	a := h.list[h.first]
	h.list[h.first] = heldAnswer{}
	h.first++
	return a
}

// hold keeps an answer until its end is durable.
func (c *Coordinator) hold(a heldAnswer) {
	if !c.watching {
		c.watching = true
		c.overdue.Set(a.since.Plus(c.WriteTimeout))
	}
	waits := false
	if c.held.oldest() != nil {
		newest := c.held.list[len(c.held.list)-1].end
		assert.That(newest <= a.end, "held responses are in offset order")
		waits = newest == a.end
	}
	c.held.push(a)
	if !waits {
		c.Log.AwaitHighWatermark(a.end, c, 0)
	}
}

// Acknowledged implements replica.AckWaiter.
func (c *Coordinator) Acknowledged(int) {
	for a := c.held.oldest(); a != nil && a.end <= c.Log.HighWatermark(); a = c.held.oldest() {
		ready := c.held.pop()
		ready.caller.Answered(ready.response)
	}
}

// Abandoned implements replica.AckWaiter: the partition went before its end was durable.
func (c *Coordinator) Abandoned(int) { c.refuseHeld(kafka.ErrNotCoordinator) }

func (c *Coordinator) refuseHeld(code kafka.ErrorCode) {
	for c.held.oldest() != nil {
		c.held.pop().caller.Refused(code)
	}
}

// giveUp answers for what could not be made durable in time: it may become so all the same. The
// client tries again, and finds what it wrote or does not.
func (c *Coordinator) giveUp() {
	c.watching = false
	for a := c.held.oldest(); a != nil; a = c.held.oldest() {
		if due := a.since.Plus(c.WriteTimeout); due > c.world.Loop.Now() {
			c.watching = true
			c.overdue.Set(due)
			return
		}
		c.held.pop().caller.Refused(kafka.ErrCoordinatorNotAvailable)
	}
}
