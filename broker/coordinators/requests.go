package coordinators

import (
	"odradek/core/coordinator"
	"odradek/core/kafka"
	"odradek/core/task"
)

// requests is a list of requests in arrival order. Invariant: their tickets are consecutive.
type requests struct {
	bodies []coordinator.Request
	// callers[i] waits for the response to bodies[i]. It is nil once the request has completed, or has
	// moved to Coordinator.waiting.
	callers []Caller
	// times holds the arrival times.
	times []kafka.Instant
}

func (r *requests) add(request coordinator.Request, caller Caller, at kafka.Instant) {
	r.times = append(r.times, at)
	r.bodies, r.callers = append(r.bodies, request), append(r.callers, caller)
}

// clear empties the lists and keeps their memory.
func (r *requests) clear() {
	clear(r.bodies)
	clear(r.callers)
	r.bodies, r.callers = r.bodies[:0], r.callers[:0]
	r.times = r.times[:0]
}

// handleRequests handles the queued requests in one step, or in several if the state machine cannot
// batch them all.
func (c *Coordinator) handleRequests(t *task.Task) {
	c.arrived, c.current = c.current, c.arrived
	for next := 0; next < len(c.current.bodies); {
		if c.rejectCode != kafka.None {
			c.failOrDefer(next, len(c.current.bodies), c.rejectCode)
			break
		}
		part := c.current.bodies[next:]
		key := c.keyOf(part[0]) // the caller owns the request again after its response
		c.sliceUsed = false
		code := c.step(t, fromRequest, func(m coordinator.Moment) coordinator.Decision {
			d, taken := c.machine.Handle(m, part)
			part = part[:taken]
			return d
		})
		c.failOrDefer(next, next+len(part), code)
		next += len(part)
		if t.Pace(stepUnits*len(part)) || c.sliceUsed {
			c.postpone(key, next)
		}
	}
	c.current.clear()
}

// keyOf returns the key of a request, or "" if it has none.
func (c *Coordinator) keyOf(r coordinator.Request) string {
	if m, ok := c.machine.(keyed); ok {
		return m.KeyOf(r.Body)
	}
	return ""
}

// postpone is called when a request has used up a time slice. It ends the current round at next,
// and moves the requests with that key behind all others. Requests of one key keep their order.
func (c *Coordinator) postpone(key string, next int) {
	if key == "" || c.machine == nil {
		return
	}
	rest := requests{c.current.bodies[next:], c.current.callers[next:], c.current.times[next:]}
	c.current = requests{c.current.bodies[:next], c.current.callers[:next], c.current.times[:next]}
	queue := c.spare
	for _, last := range [2]bool{false, true} {
		for _, list := range [2]requests{rest, c.arrived} {
			for i, r := range list.bodies {
				if (c.keyOf(r) == key) == last {
					c.lastTicket++
					r.Ticket = c.lastTicket
					queue.add(r, list.callers[i], list.times[i])
				}
			}
		}
	}
	rest.clear()
	c.arrived.clear()
	c.arrived, c.spare = queue, c.arrived
}

// failOrDefer handles the current requests in [from, end) that got no response in their step. If
// code is an error they fail with it. Otherwise they wait for a response from a later step.
func (c *Coordinator) failOrDefer(from, end int, code kafka.ErrorCode) {
	for i := from; i < end; i++ {
		caller := c.current.callers[i]
		c.current.callers[i] = nil
		switch {
		case caller == nil:
		case code != kafka.None:
			caller.Reject(code)
		default:
			c.waiting.Put(c.current.bodies[i].Ticket, caller)
			if pending, ok := caller.(*call); ok {
				pending.deferred = true
				pending.changed.Notify()
			}
		}
	}
}

// takeCaller removes and returns the caller of a request, or nil if it has already completed.
func (c *Coordinator) takeCaller(ticket coordinator.Ticket) Caller {
	if r := &c.current; len(r.bodies) > 0 && ticket >= r.bodies[0].Ticket {
		i := ticket - r.bodies[0].Ticket
		if caller := r.callers[i]; caller != nil {
			r.callers[i] = nil
			return caller
		}
	}
	caller, _ := c.waiting.Get(ticket)
	c.waiting.Delete(ticket)
	return caller
}
