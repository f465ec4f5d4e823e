package fetch

import (
	"time"

	"odradek/core/assert"
	"odradek/core/kafka"
	"odradek/replica"
)

// emptyFetchDelay is added to the max_wait of a fetch without records. Apache Kafka's timers fire 1
// to 3 ms late, and clients depend on that delay. For example, node-rdkafka uses the same timeout
// for polls and fetches, and its disconnect() hangs if called after the fetch returns but before
// the poll does. The delay adds no latency, because records wake a fetch immediately.
const emptyFetchDelay = 5 * time.Millisecond

// wait watches the fetch's partitions until one advances or the deadline passes. A partition that
// has advanced since the last read wakes the fetch immediately.
func (f *fetch) wait() {
	if f.isEmpty() {
		f.beginWait(f.deadline.Plus(emptyFetchDelay))
	} else {
		f.beginWait(f.deadline)
	}
	for i := range f.legs {
		leg := &f.legs[i]
		switch {
		case len(leg.entries) == 0:
		case i != f.handler.Index():
			leg.watchRemote()
		case !leg.watch(f):
			f.wake()
		}
	}
	if f.hasActivated() {
		f.wake()
	}
}

// beginWait makes the fetch expire at a time, or when its connection closes.
func (f *fetch) beginWait(until kafka.Instant) {
	assert.That(f.ticket.Session.LongPoll == nil, "a connection has one long poll at a time")
	f.waiting = true
	f.timer.Set(until)
	f.ticket.Session.LongPoll = f
}

func (f *fetch) endWait() {
	f.waiting, f.woken = false, false
	f.timer.Stop()
	f.ticket.Session.LongPoll = nil
}

// isEmpty reports whether no partition had a record to send.
func (f *fetch) isEmpty() bool {
	for i := range f.entries {
		if f.entries[i].outcome.bytesAvailable > 0 {
			return false
		}
	}
	return true
}

// watch registers a watcher with the leg's partitions, on their shard. It returns false if one has
// changed since the last read.
func (leg *fetchLeg) watch(owner replica.Watcher) bool {
	for _, i := range leg.entries {
		e := &leg.fetch.entries[i]
		e.watch.Owner = owner
		if !leg.partitionOf(e).watchSince(e.outcome.mark, &e.watch, &leg.limits) {
			return false
		}
	}
	return true
}

// watchSince registers a watch, unless the partition is nil or has changed since the read that saw
// mark. It reports whether it did.
func (p *partition) watchSince(mark kafka.Offset, w *replica.Watch, limits *fetchLimits) bool {
	if p == nil || p.Retired || !p.serves(limits) || limits.mark(p) != mark {
		return false
	}
	p.watchFor(w, *limits)
	return true
}

func (leg *fetchLeg) unwatch() {
	for _, i := range leg.entries {
		leg.fetch.entries[i].watch.Unwatch()
	}
}

// Moved implements replica.Watcher.
func (f *fetch) Moved(*replica.Watch) { f.wake() }

// wake schedules a waiting fetch to read again at the end of the turn, at most once.
func (f *fetch) wake() {
	if !f.waiting || f.woken {
		return
	}
	f.woken = true
	if f.parked != nil {
		f.handler.World.Shards.Send(f.parked.shard, recall{f.parked})
	} else {
		f.handler.enqueue(f, f.isFollower(), max(len(f.entries), f.requested))
	}
}

// Expire ends the wait and responds with the available records. It implements session.Waiter.
func (f *fetch) Expire() {
	f.expired = true
	f.wake()
}

// retry ends the watches of a woken fetch, and reads it again.
func (f *fetch) retry() {
	f.endWait()
	for i := range f.legs {
		if leg := &f.legs[i]; leg.remote != nil {
			leg.unwatchRemote()
		} else {
			leg.unwatch()
		}
	}
	f.readAgain()
}

// remoteWatch watches the partitions of a leg on another shard, until the first of them advances.
// It has copies of what it needs, so the fetch may continue before the watch has stopped.
type remoteWatch struct {
	origin int
	// fetch is used only by the origin shard, and is nil after the wait.
	fetch *fetch
	// Only the partitions' shard uses these fields. owner is set while the watches are registered.
	owner      *Handler
	limits     fetchLimits
	partitions []watchedPartition
}

type watchedPartition struct {
	id    kafka.TopicPartition
	mark  kafka.Offset
	watch replica.Watch
}

// The fetch's shard sends startWatch and stopWatch. The partitions' shard sends watchFired.
type (
	startWatch struct{ *remoteWatch }
	stopWatch  struct{ *remoteWatch }
	watchFired struct{ *remoteWatch }
)

func (leg *fetchLeg) watchRemote() {
	f := leg.fetch
	w := &remoteWatch{origin: f.handler.Index(), fetch: f, limits: leg.limits,
		partitions: make([]watchedPartition, len(leg.entries))}
	for n, i := range leg.entries {
		w.partitions[n] = watchedPartition{id: f.entries[i].id, mark: f.entries[i].outcome.mark}
	}
	leg.remote = w
	f.handler.World.Shards.Send(leg.shard, startWatch{w})
}

func (leg *fetchLeg) unwatchRemote() {
	w := leg.remote
	leg.remote, w.fetch = nil, nil
	leg.fetch.handler.World.Shards.Send(leg.shard, stopWatch{w})
}

func (e startWatch) apply(h *Handler) {
	e.owner = h
	for i := range e.partitions {
		p := &e.partitions[i]
		p.watch.Owner = e.remoteWatch
		if !h.get(p.id).watchSince(p.mark, &p.watch, &e.limits) {
			e.Moved(nil)
			return
		}
	}
}

func (e stopWatch) apply(*Handler) { e.stop() }

func (e watchFired) apply(*Handler) {
	if e.fetch != nil {
		e.fetch.wake()
	}
}

// Moved implements replica.Watcher.
func (w *remoteWatch) Moved(*replica.Watch) {
	w.owner.World.Shards.Send(w.origin, watchFired{w})
	w.stop()
}

func (w *remoteWatch) stop() {
	w.owner = nil
	for i := range w.partitions {
		w.partitions[i].watch.Unwatch()
	}
}
