package timer

import (
	"cmp"

	"odradek/core/assert"
	"odradek/core/kafka"
	"odradek/core/order"
)

// Timer is a deadline. Its owner identifies it by address, so it must not be copied once started.
type Timer struct {
	// Group and Member identify the owner. Member is empty for a group-level timer.
	Group, Member string
	// due is the deadline while set is true.
	due kafka.Instant
	set bool
	// heapDue is the time of the timer's heap entry while inHeap is true. Invariant: set implies
	// inHeap and heapDue <= due.
	heapDue kafka.Instant
	inHeap  bool
}

// Set reports whether the timer is running.
func (t *Timer) Set() bool { return t.set }

// Due returns the deadline of a running timer.
func (t *Timer) Due() kafka.Instant {
	assert.That(t.set, "only an active timer has a deadline")
	return t.due
}

// Queue orders a coordinator's timers by deadline. Create one with NewQueue.
type Queue struct {
	heap *order.Heap[entry]
	// entries is the size of heap, and running the number of timers that are set.
	entries, running int
}

// entry is a heap entry. It may be stale.
type entry struct {
	at    kafka.Instant
	timer *Timer
}

// NewQueue returns an empty queue.
func NewQueue() *Queue {
	return &Queue{heap: order.NewHeap(func(a, b entry) int { return cmp.Compare(a.at, b.at) })}
}

// Start starts a timer, or moves its deadline.
func (q *Queue) Start(t *Timer, due kafka.Instant) {
	if !t.set {
		q.running++
	}
	t.due, t.set = due, true
	if !t.inHeap || due < t.heapDue {
		q.push(t)
	}
}

// Stop cancels a timer.
func (q *Queue) Stop(t *Timer) {
	if !t.set {
		return
	}
	t.set = false
	q.running--
	if q.entries > 2*q.running+staleEntriesMin {
		q.dropStale()
	}
}

// staleEntriesMin keeps a small queue from being rebuilt at every Stop.
const staleEntriesMin = 8

// dropStale rebuilds the heap, because a stale entry keeps its timer's owner in memory.
func (q *Queue) dropStale() {
	old, count := q.heap, q.entries
	q.heap = NewQueue().heap
	q.entries = 0
	for range count {
		e := old.Pop()
		switch t := e.timer; {
		case !t.set:
			t.inHeap = false
		case t.heapDue == e.at:
			q.heap.Push(e)
			q.entries++
		}
	}
}

// Next returns the earliest deadline, or kafka.Never.
func (q *Queue) Next() kafka.Instant {
	q.fixTop()
	if first, ok := q.heap.Peek(); ok {
		return first.at
	}
	return kafka.Never
}

// Take stops and returns the earliest expired timer, or nil if there is none. Timers with the same
// deadline come in the order in which they were started.
func (q *Queue) Take(now kafka.Instant) *Timer {
	q.fixTop()
	first, ok := q.heap.Peek()
	if !ok || first.at > now {
		return nil
	}
	q.heap.Pop()
	q.entries--
	q.running--
	first.timer.inHeap, first.timer.set = false, false
	return first.timer
}

// push adds a heap entry for the timer's deadline.
func (q *Queue) push(t *Timer) {
	t.heapDue, t.inHeap = t.due, true
	q.heap.Push(entry{t.due, t})
	q.entries++
}

// fixTop drops stale entries and reinserts extended timers until the top entry is an actual
// deadline.
func (q *Queue) fixTop() {
	for {
		first, ok := q.heap.Peek()
		if !ok {
			return
		}
		t := first.timer
		valid := t.inHeap && t.heapDue == first.at
		if valid && t.set && t.due == first.at {
			return
		}
		q.heap.Pop()
		q.entries--
		if !valid {
			continue
		}
		t.inHeap = false
		if t.set {
			q.push(t)
		}
	}
}
