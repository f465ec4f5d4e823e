package fetch

import (
	"math"
	"time"

	"odradek/core/assert"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/replica"
)

// emptyFetchDelay is added to the max_wait of a fetch without records. Apache Kafka's timers fire 1
// to 3 ms late, and clients depend on that delay. For example, node-rdkafka uses the same timeout
// for polls and fetches, and its disconnect() hangs if called after the fetch returns but before
// the poll does. The delay adds no latency, because records wake a fetch immediately.
const emptyFetchDelay = 5 * time.Millisecond

// expired is a deadline that has passed, and that nothing postpones. It never reaches a timer,
// because mustRespond ends the fetch first.
const expired kafka.Instant = math.MinInt64

// longPoll is the part of a fetch that waits for records.
type longPoll struct {
	// deadline is ordinarily max_wait after began, the arrival of the request.
	began, deadline kafka.Instant
	timer           *task.Timer
	// hasWaited is set by the first wait.
	hasWaited bool
	// parkedLeg is set in the states parked and recalled.
	parkedLeg *fetchLeg
}

// shorten moves the deadline to a time, if that is earlier.
func (p *longPoll) shorten(to kafka.Instant) { p.deadline = min(p.deadline, to) }

// extend moves the deadline to a time, if that is later.
func (p *longPoll) extend(to kafka.Instant) {
	if p.deadline != expired {
		p.deadline = max(p.deadline, to)
	}
}

// expire makes the fetch respond with whatever its current or next read finds.
func (p *longPoll) expire() { p.deadline = expired }

// beginWait makes the fetch expire at a time, or when its connection closes.
func (f *fetch) beginWait(until kafka.Instant) {
	assert.That(f.ticket.Session.LongPoll == nil, "a connection has one long poll at a time")
	f.poll.timer.Set(until)
	f.ticket.Session.LongPoll = f
}

func (f *fetch) endWait() {
	f.poll.timer.Stop()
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

// beginWatch has the leg's partitions wake the fetch.
func (leg *fetchLeg) beginWatch() {
	if len(leg.entries) == 0 {
		return
	}
	if !leg.isLocal() {
		leg.watchRemote()
		return
	}
	unchanged := leg.watch(leg.fetch)
	if !unchanged {
		leg.fetch.wake()
	}
}

// endWatch undoes beginWatch.
func (leg *fetchLeg) endWatch() {
	if leg.remote != nil {
		leg.unwatchRemote()
	} else {
		leg.unwatch()
	}
}

// watch registers a watcher with the leg's partitions, on their shard. It returns false if one has
// changed since the last read.
func (leg *fetchLeg) watch(owner replica.Watcher) bool {
	for _, i := range leg.entries {
		e := &leg.fetch.entries[i]
		e.watch.Owner = owner
		unchanged := leg.partitionOf(e).watchSince(e.outcome.mark, &e.watch, &leg.limits)
		if !unchanged {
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

// wake ends the wait of a fetch, which then reads again at the end of the turn. It does nothing if
// the fetch does not wait, or has been woken already.
func (f *fetch) wake() {
	switch f.state {
	case waiting:
		f.enter(woken)
		f.handler.enqueue(f, f.isFollower(), max(len(f.entries), f.counts.requested))
	case parked:
		f.enter(recalled)
		leg := f.poll.parkedLeg
		f.handler.World.Shards.Send(leg.shard, recall{leg})
	}
}

// Expire ends the wait and responds with the available records. It implements session.Waiter.
func (f *fetch) Expire() {
	f.poll.expire()
	f.wake()
}

// retry continues a woken fetch. It implements poller.
func (f *fetch) retry() { f.advance(proceed) }
