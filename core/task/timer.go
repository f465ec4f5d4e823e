package task

import (
	"odradek/core/assert"
	"odradek/core/kafka"
)

// Timer calls a function on the loop at a given time. The function does not run in a task and must
// not block.
type Timer struct {
	loop *Loop
	fire func()
	at   kafka.Instant
	seq  uint64
	// index is the timer's heap index, or -1 if it is not armed.
	index int
}

// NewTimer returns a timer that is not yet armed.
func (l *Loop) NewTimer(fire func()) *Timer {
	return &Timer{loop: l, fire: fire, index: -1}
}

// Set arms the timer, replacing any earlier expiry time.
func (t *Timer) Set(at kafka.Instant) {
	t.Stop()
	t.at = at
	t.loop.timers.add(t)
}

// Stop disarms the timer.
func (t *Timer) Stop() {
	if t.index >= 0 {
		t.loop.timers.remove(t)
	}
}

// timers is a 4-ary heap ordered by (at, seq), so timers with the same expiry fire in the order in
// which they were set.
type timers struct {
	heap []*Timer
	seq  uint64
}

func (h *timers) next() kafka.Instant {
	if len(h.heap) == 0 {
		return kafka.Never
	}
	return h.heap[0].at
}

// fireNext runs the earliest timer if it has expired, and reports whether it did.
func (h *timers) fireNext(now kafka.Instant) bool {
	if len(h.heap) == 0 || h.heap[0].at > now {
		return false
	}
	t := h.heap[0]
	h.remove(t)
	t.fire()
	return true
}

func (h *timers) add(t *Timer) {
	assert.That(t.index == -1, "a timer is in the heap once")
	h.seq++
	t.seq = h.seq
	h.heap = append(h.heap, t)
	t.index = len(h.heap) - 1
	h.up(t.index)
}

func (h *timers) remove(t *Timer) {
	i, last := t.index, len(h.heap)-1
	assert.That(h.heap[i] == t, "a timer's heap index is correct")
	h.swap(i, last)
	h.heap[last] = nil
	h.heap = h.heap[:last]
	t.index = -1
	if i < last {
		h.down(i)
		h.up(i)
	}
}

func (h *timers) less(i, j int) bool {
	a, b := h.heap[i], h.heap[j]
	return a.at < b.at || a.at == b.at && a.seq < b.seq
}

func (h *timers) swap(i, j int) {
	h.heap[i], h.heap[j] = h.heap[j], h.heap[i]
	h.heap[i].index, h.heap[j].index = i, j
}

func (h *timers) up(i int) {
	for i > 0 {
		parent := (i - 1) / 4
		if !h.less(i, parent) {
			return
		}
		h.swap(i, parent)
		i = parent
	}
}

func (h *timers) down(i int) {
	for {
		least := i
		for child := 4*i + 1; child <= 4*i+4 && child < len(h.heap); child++ {
			if h.less(child, least) {
				least = child
			}
		}
		if least == i {
			return
		}
		h.swap(i, least)
		i = least
	}
}
