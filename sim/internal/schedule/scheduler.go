package schedule

import (
	"cmp"
	"time"

	"odradek/core/assert"
	"odradek/core/kafka"
	"odradek/core/order"
	"odradek/sim/internal/disturbance"
	"odradek/sim/trace"
)

// Actor handles events.
type Actor interface {
	// Act is called when the event is due. The event may be reused after Act returns.
	Act(e *Event)
}

// Event is a scheduled call of an Actor. A and B are actor-defined, and are included in the run's
// hash.
type Event struct {
	Kind  Kind
	A, B  uint64
	actor Actor
	lane  int32 // number of the associated lane, or -1; included in the run's hash
	seq   uint64
	at    kafka.Instant
	index int32 // position in the heap, or -1 if not queued
	own   bool  // owned by its actor and never pooled
	next  *Event
}

// Pending reports whether the event is in the heap.
func (e *Event) Pending() bool { return e.index >= 0 }

// NewEvent creates a reusable event that its actor arms with Set.
func NewEvent(kind Kind, actor Actor, lane *Lane) *Event {
	return &Event{Kind: kind, actor: actor, lane: lane.id(), index: -1, own: true}
}

// Scheduler is the event queue and the clock.
type Scheduler struct {
	// Trace records every event.
	Trace   *trace.Trace
	now     kafka.Instant
	seq     uint64
	heap    []slot
	free    *Event
	lanes   []*Lane
	running *Lane
}

// slot stores an event's sort key inline, so that a comparison touches one cache line.
type slot struct {
	at    kafka.Instant
	seq   uint64
	event *Event
}

// New creates a scheduler at time zero.
func New(seed uint64) *Scheduler {
	s := &Scheduler{}
	s.Trace = trace.New(seed, s.nameEvent)
	s.Trace.Disturbances = disturbance.New(s.Now)
	return s
}

// Now returns the current simulated time.
func (s *Scheduler) Now() kafka.Instant { return s.now }

// Next returns when the next event is due, or kafka.Never if there is none.
func (s *Scheduler) Next() kafka.Instant {
	if len(s.heap) == 0 {
		return kafka.Never
	}
	return s.heap[0].at
}

// Advance moves the clock forward. No event may be due before to.
func (s *Scheduler) Advance(to kafka.Instant) {
	assert.That(s.Next() >= to, "the clock never skips a pending event")
	s.now = max(s.now, to)
}

// After schedules an event after the delay d. lane is the associated lane, or nil.
func (s *Scheduler) After(d time.Duration, kind Kind, actor Actor, lane *Lane, a, b uint64) {
	s.At(s.now.Plus(max(0, d)), kind, actor, lane, a, b)
}

// At schedules an event at an instant, or now if that has passed.
func (s *Scheduler) At(at kafka.Instant, kind Kind, actor Actor, lane *Lane, a, b uint64) {
	e := s.free
	if e == nil {
		e = &Event{index: -1}
	} else {
		s.free = e.next
		e.next = nil
	}
	e.Kind, e.actor, e.lane, e.A, e.B = kind, actor, lane.id(), a, b
	s.push(e, at)
}

// Set arms an event created by NewEvent, replacing an earlier setting.
func (s *Scheduler) Set(e *Event, at kafka.Instant) {
	assert.That(e.own, "only an actor's own event can be set")
	if e.index >= 0 {
		if e.at == at {
			return
		}
		s.remove(e)
	}
	s.push(e, at)
}

// Hasten reschedules the pending events of the matching actors to now, preserving their order.
func (s *Scheduler) Hasten(concerns func(actor Actor) bool) {
	var chosen []slot
	for _, x := range s.heap {
		if concerns(x.event.actor) {
			chosen = append(chosen, x)
		}
	}
	order.Sort(chosen, func(a, b slot) int {
		return cmp.Or(cmp.Compare(a.at, b.at), cmp.Compare(a.seq, b.seq))
	})
	for _, x := range chosen {
		s.remove(x.event)
		s.push(x.event, s.now)
	}
}

// Unset disarms an event created by NewEvent.
func (s *Scheduler) Unset(e *Event) {
	if e.index >= 0 {
		s.remove(e)
	}
}

// Step runs the next event. It returns false if there is none.
func (s *Scheduler) Step() bool {
	if len(s.heap) == 0 {
		return false
	}
	e := s.heap[0].event
	s.remove(e)
	s.now = e.at
	s.Trace.Event(e.at, uint16(e.Kind), e.lane, e.A, e.B)
	actor := e.actor
	actor.Act(e)
	if !e.own {
		e.actor = nil
		e.next = s.free
		s.free = e
	}
	return true
}

func (s *Scheduler) push(e *Event, at kafka.Instant) {
	e.at = max(at, s.now)
	s.seq++
	e.seq = s.seq
	s.heap = append(s.heap, slot{})
	s.up(len(s.heap)-1, slot{e.at, e.seq, e})
}

func (s *Scheduler) remove(e *Event) {
	i, last := int(e.index), len(s.heap)-1
	assert.That(s.heap[i].event == e, "an event's heap index is correct")
	moved := s.heap[last]
	s.heap[last] = slot{}
	s.heap = s.heap[:last]
	e.index = -1
	if i == last {
		return
	}
	if i > 0 && before(moved, s.heap[(i-1)/4]) {
		s.up(i, moved)
	} else {
		s.down(i, moved)
	}
}

func before(a, b slot) bool { return a.at < b.at || a.at == b.at && a.seq < b.seq }

// up inserts x, starting at the vacant heap position i and sifting towards the root.
func (s *Scheduler) up(i int, x slot) {
	for i > 0 {
		parent := (i - 1) / 4
		if !before(x, s.heap[parent]) {
			break
		}
		s.place(i, s.heap[parent])
		i = parent
	}
	s.place(i, x)
}

// down inserts x, starting at the vacant heap position i and sifting towards the leaves.
func (s *Scheduler) down(i int, x slot) {
	for {
		child := 4*i + 1
		if child >= len(s.heap) {
			break
		}
		least := child
		for c := child + 1; c < min(child+4, len(s.heap)); c++ {
			if before(s.heap[c], s.heap[least]) {
				least = c
			}
		}
		if !before(s.heap[least], x) {
			break
		}
		s.place(i, s.heap[least])
		i = least
	}
	s.place(i, x)
}

func (s *Scheduler) place(i int, x slot) {
	s.heap[i] = x
	x.event.index = int32(i)
}

func (s *Scheduler) nameEvent(kind uint16, lane int32) string {
	name := Kind(kind).String()
	if lane >= 0 {
		name += " on " + s.lanes[lane].Name
	}
	return name
}
