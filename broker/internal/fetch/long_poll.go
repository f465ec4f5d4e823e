package fetch

import (
	"time"

	"odradek/core/kafka"
	"odradek/replica"
)

// emptyFetchDelay is added to the max_wait of a fetch without records. Apache Kafka's timers fire 1
// to 3 ms late, and clients depend on that delay. For example, node-rdkafka uses the same timeout
// for polls and fetches, and its disconnect() hangs if called after the fetch returns but before
// the poll does. The delay adds no latency, because records wake a fetch immediately.
const emptyFetchDelay = 5 * time.Millisecond

// wait parks the fetch until a partition advances or the deadline passes. A partition that has
// advanced since the last read wakes it immediately.
func (f *fetch) wait() {
	h := f.handler
	f.waiting = true
	if f.isEmpty() {
		f.timer.Set(f.deadline.Plus(emptyFetchDelay))
	} else {
		f.timer.Set(f.deadline)
	}
	f.ticket.Session.AddWaiting(f)
	for i := range f.legs {
		leg := &f.legs[i]
		switch {
		case len(leg.entries) == 0:
		case i == h.Index():
			if !leg.watch(f) {
				f.wake()
			}
		default:
			f.watchRemote(leg, i)
		}
	}
	if f.hasActivated() {
		f.wake()
	}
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
		hosted := leg.partitionOf(e)
		if hosted == nil || !hosted.serves(&leg.limits) || leg.limits.mark(hosted) != e.outcome.mark {
			return false
		}
		e.watch.Owner = owner
		hosted.watchFor(&e.watch, leg.limits)
	}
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
	if f.parking {
		f.recallLeg()
	} else if f.waiting && !f.woken {
		f.woken = true
		f.handler.enqueue(f, f.isFollower(), max(len(f.entries), f.requested))
	}
}

// Expire ends the wait and responds with the available records. It implements session.Waiter.
func (f *fetch) Expire() {
	f.expired = true
	f.wake()
}

// retry reads a woken fetch again.
func (f *fetch) retry() {
	f.stopWaiting()
	f.readAgain()
}

// stopWaiting ends all watches.
func (f *fetch) stopWaiting() {
	f.waiting, f.woken = false, false
	f.timer.Stop()
	f.ticket.Session.RemoveWaiting(f)
	for i := range f.legs {
		leg := &f.legs[i]
		switch {
		case len(leg.entries) == 0:
		case i == f.handler.Index():
			leg.unwatch()
		default:
			f.handler.World.Shards.Send(i, unwatchRequest{f.handler.Index(), f.number})
		}
	}
	delete(f.handler.remoteWaiters, f.number)
}

// watchRequest subscribes to partitions on another shard. It shares no memory with the fetch, so
// either may end first.
type watchRequest struct {
	origin int
	fetch  uint64
	ids    []kafka.TopicPartition
	// seen holds each partition's fetchLimits.mark at the last read. limits are the limits of that
	// read.
	seen   []kafka.Offset
	limits fetchLimits
}

// unwatchRequest cancels a watchRequest. It has no effect if the watch has fired.
type unwatchRequest struct {
	origin int
	fetch  uint64
}

// watchFired notifies a fetch, once, that a partition on another shard has advanced.
type watchFired struct{ fetch uint64 }

// remoteWatch is the state of a watchRequest on the shard that owns the partitions.
type remoteWatch struct {
	handler *Handler
	origin  int
	fetch   uint64
	watches []replica.Watch
}

func (f *fetch) watchRemote(leg *fetchLeg, shard int) {
	h := f.handler
	w := watchRequest{origin: h.Index(), fetch: f.number, limits: leg.limits,
		ids:  make([]kafka.TopicPartition, 0, len(leg.entries)),
		seen: make([]kafka.Offset, 0, len(leg.entries))}
	for _, i := range leg.entries {
		w.ids = append(w.ids, f.entries[i].id)
		w.seen = append(w.seen, f.entries[i].outcome.mark)
	}
	h.remoteWaiters[f.number] = f
	h.World.Shards.Send(shard, w)
}

// addRemoteWatch registers the watches for another shard's fetch.
func (h *Handler) addRemoteWatch(m watchRequest) {
	w := &remoteWatch{handler: h, origin: m.origin, fetch: m.fetch,
		watches: make([]replica.Watch, len(m.ids))}
	h.remoteWatches[unwatchRequest{m.origin, m.fetch}] = w
	for i, id := range m.ids {
		hosted := h.get(id)
		if hosted == nil || hosted.Retired || !hosted.serves(&m.limits) ||
			m.limits.mark(hosted) != m.seen[i] {
			w.Moved(nil)
			return
		}
		w.watches[i].Owner = w
		hosted.watchFor(&w.watches[i], m.limits)
	}
}

// Moved implements replica.Watcher.
func (w *remoteWatch) Moved(*replica.Watch) {
	w.handler.World.Shards.Send(w.origin, watchFired{w.fetch})
	w.handler.removeRemoteWatch(unwatchRequest{w.origin, w.fetch})
}

func (h *Handler) removeRemoteWatch(m unwatchRequest) {
	w := h.remoteWatches[m]
	if w == nil {
		return
	}
	delete(h.remoteWatches, m)
	for i := range w.watches {
		w.watches[i].Unwatch()
	}
}

// onWatchFired wakes the fetch if it is still waiting.
func (h *Handler) onWatchFired(m watchFired) {
	if f := h.remoteWaiters[m.fetch]; f != nil && f.number == m.fetch {
		f.wake()
	}
}
