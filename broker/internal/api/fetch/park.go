package fetch

import "odradek/replica"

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

// mayPark reports whether a leg should wait on its shard if it finds nothing.
func (f *fetch) mayPark(leg *fetchLeg) bool {
	if leg.isLocal() || leg.barrier || !leg.isOnlyLeg() {
		return false
	}
	if f.handler.isWide(len(leg.entries)) {
		return false // a recall that arrives while the read yields would be lost
	}
	return f.counts.rejected == 0 && f.minBytes() > 0 && !f.mustRespond()
}

// beginParking starts the wait of a fetch whose leg is about to be sent to its shard, if there is
// memory for the wait.
func (f *fetch) beginParking(leg *fetchLeg) {
	hasMemory := f.chargePoll()
	if !hasMemory {
		return
	}
	f.enter(parked)
	f.poll.parkedLeg = leg
	leg.parks = true
	f.pass.Release()
	f.beginWait(f.poll.deadline.Plus(emptyFetchDelay))
}

// endParking ends that wait when the leg has returned. The leg did not know of the idle partitions
// that have become active since it left.
func (f *fetch) endParking() waitReason {
	f.enter(deciding)
	f.poll.parkedLeg = nil
	f.endWait()
	f.checkContext()
	if f.session.hasActivated() {
		return f.readMissed()
	}
	return proceed
}

// hasResult reports whether a leg that has been read must return instead of parking. A throttled
// leg returns, because the throttle shortens the wait; see shortenThrottledWait.
func (leg *fetchLeg) hasResult() bool {
	for _, i := range leg.entries {
		o := &leg.fetch.entries[i].outcome
		if o.urgent() || o.bytesAvailable > 0 || o.pending || o.throttled {
			return true
		}
	}
	return false
}

// park keeps a leg on this shard until one of its partitions advances, or it is recalled.
func (leg *fetchLeg) park() {
	leg.asleep = true
	unchanged := leg.watch(leg)
	if !unchanged {
		leg.Moved(nil)
	}
}

// Moved implements replica.Watcher. It schedules a parked leg to be read at the end of the turn.
func (leg *fetchLeg) Moved(*replica.Watch) {
	if leg.asleep {
		leg.asleep = false
		leg.handler.enqueue(leg, leg.fetch.isFollower(), len(leg.entries))
	}
}

// retry reads and returns a leg that has been woken. It implements poller.
func (leg *fetchLeg) retry() {
	leg.unwatch()
	leg.handler.beginRemote(leg)
}
