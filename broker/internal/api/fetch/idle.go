package fetch

import "odradek/core/kafka"

// An incremental fetch routes, authorizes, reads and watches only the active partitions of its
// session. Each idle partition has a subscription on the shard that owns it (subscription.go).
//
//	         the reader is caught up, and omissionsBeforeIdle responses omitted the partition
//	active ------------------------------------------------------------------------------> idle
//	       <------------------------------------------------------------------------------
//	         the replica changes, a request names the partition, or the fetchContext changes
//
// A partition stays active while it has an error or unsent records, and while the follower is
// outside the ISR. Size limits, throttles and ISR expansion therefore never involve an idle one.

const (
	// omissionsBeforeIdle is how many responses must omit a partition before it becomes idle. The
	// delay keeps a busy partition from being subscribed again after every record.
	omissionsBeforeIdle = 4
	// heartbeatsPerLag limits the heartbeats that a follower's session sends to a shard per
	// replica.lag.time.max.ms. A heartbeat tells the shard that the follower is still fetching, so
	// this sets the resolution of the follower's caught-up time for idle partitions.
	heartbeatsPerLag = 100
	// subscriptionsMax limits the partitions that become idle with one response.
	subscriptionsMax = 8192
)

// fetchContext holds the inputs that affect the outcome of every partition in a session.
type fetchContext struct {
	limits     fetchLimits
	caller     kafka.Caller
	aclVersion int
}

// checkContext activates all partitions of the fetch's session, if it has one and the fetchContext
// has changed since they became idle.
func (f *fetch) checkContext() {
	if !f.session.isLatest() {
		return
	}
	state := f.session.state
	now := fetchContext{f.limits, *f.ticket.Session.Caller, f.handler.currentACLVersion()}
	if now != state.context {
		state.context = now
		f.session.joined.ActivateAll()
		clear(state.subscribers)
	}
}

// currentACLVersion returns a number that changes whenever the ACLs do.
func (h *Handler) currentACLVersion() int {
	if h.Node.Authorization != nil && h.aclImage != h.Image {
		if h.aclImage == nil || !h.aclImage.SharesAccess(h.Image) {
			h.aclVersion++
		}
		h.aclImage = h.Image
	}
	return h.aclVersion
}

// hasIdlePartitions reports whether the fetch's session has partitions without an entry.
func (f *fetch) hasIdlePartitions() bool {
	return f.session.joined != nil && f.session.joined.Len() > len(f.entries)
}

// hasActivated reports whether the fetch lacks an entry for an active partition.
func (s *sessionLink) hasActivated() bool { return s.isLatest() && s.state.activated }

// readMissed discards a read during which idle partitions became active, and repeats it with them.
func (f *fetch) readMissed() waitReason {
	// Only the first read reports that a follower lacks the log start offset, so a fetch that is
	// ready must not wait after the next one.
	if f.isFollower() && f.isReady() {
		f.poll.expire()
	}
	f.releaseRecords()
	return f.readAgain()
}

// beginBarrier makes a consumer's first read visit every other shard that has idle partitions of
// the session, by sending it a fetchLeg, even one without entries. The shard's pending change
// notifications arrive before the leg returns, so the fetch sees every record that was acknowledged
// before the fetch began.
func (f *fetch) beginBarrier() {
	if !f.session.isLatest() || f.limits.follower != kafka.NoBroker {
		return
	}
	for i, b := range f.session.state.subscribers {
		f.legs[i].barrier = b != nil && b.idle > 0 && i != f.handler.Index()
	}
}

// endBarrier reports whether idle partitions became active while the legs of beginBarrier ran. If
// so, the fetch must read again.
func (f *fetch) endBarrier() (missed bool) {
	for i := range f.legs {
		if f.legs[i].barrier {
			f.legs[i].barrier = false
			missed = f.session.hasActivated()
			f.handler.World.Trace.Sometimes("a fetch overtakes the change of an idle partition", missed)
		}
	}
	return missed
}

// sendHeartbeats reports a follower's fetch to the shards of its idle partitions.
func (f *fetch) sendHeartbeats() {
	if !f.session.isLatest() || f.limits.follower == kafka.NoBroker {
		return
	}
	h := f.handler
	state := f.session.state
	now := h.World.Loop.Now()
	if now < state.nextHeartbeat {
		return
	}
	for i, b := range state.subscribers {
		if b != nil && b.idle > 0 {
			state.nextHeartbeat = now.Plus(kafka.Milliseconds(h.Node.Cluster.LagMs) / heartbeatsPerLag)
			h.post(i, heartbeat{b})
		}
	}
}

// subscribeIdle marks a partition as idle, and subscribes to its changes, if the reader is caught
// up and omissionsBeforeIdle responses have omitted the partition. Call it after the response is
// recorded in the session.
func (f *fetch) subscribeIdle() {
	if !f.session.isLatest() || f.session.joined.Removed() {
		return
	}
	h := f.handler
	state := f.session.state
	left := subscriptionsMax
	for i := 0; i < len(f.entries) && left > 0; i++ {
		e, member := &f.entries[i], f.names[i].member
		if !e.outcome.caughtUp || member.Omissions() < h.omissionsBeforeIdle {
			continue
		}
		b := state.subscribers[e.shard]
		if b == nil {
			b = &subscriber{origin: h.Index(), owner: e.shard, limits: f.limits, state: state}
			state.subscribers[e.shard] = b
		}
		b.idle++
		left--
		sub := &subscription{subscriber: b, member: member, id: e.id, wanted: member.Wanted,
			highWatermark: e.outcome.highWatermark, logStartOffset: e.outcome.logStartOffset}
		member.SetIdle(sub)
		h.post(e.shard, subscribe{sub})
	}
}
