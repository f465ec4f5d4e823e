package fetch

import (
	"time"

	"odradek/core/kafka"
	"odradek/replica"
)

// emptyFetchDelay is how long after its max_wait a fetch that found nothing is
// answered. Apache Kafka's timers make it 1 to 3 ms late, and clients have come
// to need it: node-rdkafka polls for as long as its fetches wait, and one that is
// closed between the two never returns from disconnect() if the fetch comes home
// before the poll does. Nobody waits longer for records, which wake a fetch at once.
const emptyFetchDelay = 5 * time.Millisecond

// wait has the fetch look again when one of its partitions moved, or answer
// when its time is over. A partition that moved since it was looked at counts
// at once.
func (f *fetch) wait() {
	s := f.handler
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
		case i == s.Index():
			f.watchLocal(leg)
		default:
			f.watchRemote(leg, i)
		}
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

func (f *fetch) watchLocal(leg *fetchLeg) {
	for _, i := range leg.entries {
		e := &f.entries[i]
		hosted := leg.partitionOf(e)
		if hosted == nil || !hosted.serves(&leg.limits) || leg.limits.mark(hosted) != e.outcome.mark {
			f.wake()
			continue
		}
		e.watch.Owner = f
		hosted.watchFor(&e.watch, leg.limits)
	}
}

// Moved implements replica.Watcher.
func (f *fetch) Moved(*replica.Watch) { f.wake() }

// wake puts a waiting fetch on the list of those that look again at the end of
// the turn: once, however many of its partitions moved.
func (f *fetch) wake() {
	if f.waiting && !f.woken {
		f.woken = true
		f.handler.wokenFetches = append(f.handler.wokenFetches, f)
	}
}

// Expire is called by the timer: what is there is sent.
func (f *fetch) Expire() {
	f.expired = true
	f.wake()
}

// RetryWoken is called at the end of every turn, behind whatever wakes fetches.
func (s *Handler) RetryWoken() {
	for len(s.wokenFetches) > 0 {
		woken := s.wokenFetches
		s.wokenFetches = s.spareFetches[:0]
		for i, f := range woken {
			woken[i] = nil
			f.stopWaiting()
			f.read()
		}
		s.spareFetches = woken[:0]
	}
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
			for _, n := range leg.entries {
				f.entries[n].watch.Unwatch()
			}
		default:
			f.handler.World.Shards.Send(i, unwatchRequest{f.handler.Index(), f.number})
		}
	}
	delete(f.handler.remoteWaiters, f.number)
}

// watchRequest asks another shard to tell when one of its partitions moved. It
// shares no memory with the fetch, so that either may end first.
type watchRequest struct {
	origin int
	fetch  uint64
	ids    []kafka.TopicPartition
	// seen are the marks of the fetch's last look, limits what they were found by.
	seen   []kafka.Offset
	limits fetchLimits
}

// unwatchRequest takes a watchRequest back; one that has told is gone already.
type unwatchRequest struct {
	origin int
	fetch  uint64
}

// watchFired tells a fetch, once, that a partition on another shard moved.
type watchFired struct{ fetch uint64 }

// remoteWatch is a watchRequest on the shard that was asked.
type remoteWatch struct {
	handler *Handler
	origin  int
	fetch   uint64
	watches []replica.Watch
}

func (f *fetch) watchRemote(leg *fetchLeg, shard int) {
	s := f.handler
	w := watchRequest{origin: s.Index(), fetch: f.number, limits: leg.limits}
	for _, i := range leg.entries {
		w.ids = append(w.ids, f.entries[i].id)
		w.seen = append(w.seen, f.entries[i].outcome.mark)
	}
	s.remoteWaiters[f.number] = f
	s.World.Shards.Send(shard, w)
}

// addRemoteWatch does what another shard asked.
func (s *Handler) addRemoteWatch(m watchRequest) {
	w := &remoteWatch{handler: s, origin: m.origin, fetch: m.fetch,
		watches: make([]replica.Watch, len(m.ids))}
	s.remoteWatches[unwatchRequest{m.origin, m.fetch}] = w
	for i, id := range m.ids {
		hosted := s.get(id)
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

func (s *Handler) removeRemoteWatch(m unwatchRequest) {
	w := s.remoteWatches[m]
	if w == nil {
		return
	}
	delete(s.remoteWatches, m)
	for i := range w.watches {
		w.watches[i].Unwatch()
	}
}

// onWatchFired wakes the fetch that a message is about, if it still waits.
func (s *Handler) onWatchFired(m watchFired) {
	if f := s.remoteWaiters[m.fetch]; f != nil && f.number == m.fetch {
		f.wake()
	}
}
