package netio

import (
	"time"

	"odradek/core/assert"
	"odradek/core/kafka"
)

// dispatchStep is how far the starting index of dispatch advances each turn. It is prime, so that
// for almost any number of events, every event is eventually dispatched first.
const dispatchStep = 61

// forever is the duration of a sleep without a deadline.
const forever = time.Duration(kafka.Never)

// handler receives the readiness events of a socket, on the shard's thread.
type handler interface {
	ready(events uint32)
}

// handlerFunc is a handler that ignores the kind of event.
type handlerFunc func()

func (f handlerFunc) ready(uint32) { f() }

// registry is the part of a poller that both backends share. It identifies a handler by a slot and
// a generation, so a stale event of a closed socket never reaches the next user of the slot.
type registry struct {
	slots []slot
	free  []int32
	// turn selects the event at which the next dispatch starts.
	turn int
}

type slot struct {
	handler    handler
	generation int32
}

// token identifies a registration.
type token struct {
	slot       int32
	generation int32
}

func (r *registry) register(h handler) token {
	var at int32
	if n := len(r.free); n > 0 {
		at = r.free[n-1]
		r.free = r.free[:n-1]
	} else {
		at = int32(len(r.slots))
		r.slots = append(r.slots, slot{})
	}
	r.slots[at].handler = h
	return token{at, r.slots[at].generation}
}

// unregister stops the delivery of events. The caller then closes the socket or detaches it.
func (r *registry) unregister(t token) {
	s := &r.slots[t.slot]
	assert.That(s.generation == t.generation, "a socket is unregistered only once")
	s.generation++
	s.handler = nil
	r.free = append(r.free, t.slot)
}

// remove stops the delivery of events for a socket that stays open.
func (p *poller) remove(t token, fd socket) {
	p.detach(fd)
	p.unregister(t)
}

// dispatch calls the handlers of the first n events, starting at a different event each turn. The
// poller reports events in a stable order, so with a fixed start the same connections would always
// come last and find the turn's budget used up.
func (p *poller) dispatch(n int) {
	for i := range n {
		t, events := p.event((p.turn + i) % n)
		if s := &p.slots[t.slot]; s.generation == t.generation && s.handler != nil {
			s.handler.ready(events)
		}
	}
	p.turn += dispatchStep
}
