package fetch

import (
	"slices"

	"odradek/replica"
)

// Each message between shards may wake a thread. If all partitions of a fetch belong to one other
// shard, as is usual for a follower, its leg waits there until there are records. That takes two
// messages instead of the six of a remote watch:
//
//	connection's shard   leg                                 respond
//	                        \                               /
//	partitions' shard        read -> parked -> append -> read
//
// The connection's shard keeps the timer, and recalls the leg when the fetch must end its wait.

// recall asks a shard to read a parked leg again and return it. It has no effect if the leg is not
// parked.
type recall struct{ leg *fetchLeg }

func (r recall) apply(*Handler) { r.leg.Moved(nil) }

// mayPark reports whether a leg for another shard should wait there if it finds nothing.
func (f *fetch) mayPark(leg *fetchLeg) bool {
	for i := range f.legs {
		if other := &f.legs[i]; other.barrier || other != leg && other.isNeeded() {
			return false
		}
	}
	if leg.isWide(f.handler) {
		return false // a recall that arrives while the read yields would be lost
	}
	return f.rejected == 0 && f.minBytes() > 0 && !f.mustRespond() && f.mayWatch()
}

// beginParking starts the wait of a fetch whose leg is about to be sent to its shard.
func (f *fetch) beginParking(leg *fetchLeg) {
	f.parked, leg.parks = leg, true
	f.pass.Release()
	f.beginWait(f.deadline.Plus(emptyFetchDelay))
}

// endParking is called when the legs have returned. It reports whether idle partitions became
// active while a leg could be parked. If so, the fetch must read again.
func (f *fetch) endParking() (missed bool) {
	if f.parked == nil {
		return false
	}
	f.parked = nil
	f.endWait()
	if f.state != nil {
		f.checkContext()
	}
	return f.hasActivated()
}

// park keeps a leg on this shard if it has nothing to report, and reports whether it did. A
// throttled leg returns, because the throttle shortens the wait; see shortenThrottledWait.
func (leg *fetchLeg) park() bool {
	hasResult := func(i int) bool {
		o := &leg.fetch.entries[i].outcome
		return o.urgent() || o.bytesAvailable > 0 || o.pending || o.throttled
	}
	if slices.ContainsFunc(leg.entries, hasResult) {
		return false
	}
	leg.asleep = true
	if !leg.watch(leg) {
		leg.Moved(nil)
	}
	return true
}

// Moved implements replica.Watcher. It schedules a parked leg to be read at the end of the turn.
func (leg *fetchLeg) Moved(*replica.Watch) {
	if leg.asleep {
		leg.asleep = false
		leg.handler.enqueue(leg, leg.fetch.isFollower(), len(leg.entries))
	}
}

// retry reads and returns a leg that has been woken.
func (leg *fetchLeg) retry() {
	leg.unwatch()
	leg.handler.beginRemote(leg)
}
