package fetch

import (
	"odradek/broker/fetchsession"
	"odradek/broker/internal/session"
	"odradek/core/base/budget"
	"odradek/core/kafka"
	"odradek/core/task"
)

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

// sessionState is this package's state of a fetch session, on the connection's shard.
type sessionState struct {
	handler *Handler
	context fetchContext
	// subscribers has an element for each shard, which is nil until a partition there is idle.
	subscribers []*subscriber
	// fetch is the latest request while it is in progress.
	fetch *fetch
	// connection is the connection of the latest request, and used is when that request ended.
	connection  *session.Session
	used        kafka.Instant
	charge      budget.Charge
	application int
	// opener is the request that created the session. It is zero once another has continued it.
	opener session.Ticket
	// activated is set if a partition has become active since the fetch listed its entries.
	activated bool
	// nextHeartbeat is the earliest time of the next heartbeat.
	nextHeartbeat kafka.Instant
}

// fetchContext holds the inputs that affect the outcome of every partition in a session.
type fetchContext struct {
	limits     fetchLimits
	caller     kafka.Caller
	aclVersion int
}

// joinSession makes the fetch the latest of its session. If an earlier fetch is still waiting on
// another connection, that fetch is completed, because it would no longer be notified of changes.
func (f *fetch) joinSession(joined *fetchsession.Session) {
	if joined.State == nil {
		joined.State = &sessionState{handler: f.handler, subscribers: make([]*subscriber, len(f.legs))}
	}
	f.session, f.state = joined, joined.State.(*sessionState)
	if earlier := f.state.fetch; earlier != nil {
		earlier.state = nil
		earlier.Expire()
	}
	f.state.fetch = f
	f.state.opener = session.Ticket{}
	f.state.connection = f.ticket.Session
}

// checkContext activates all partitions if the fetchContext has changed since they became idle.
func (f *fetch) checkContext() {
	now := fetchContext{f.limits, *f.ticket.Session.Caller, f.handler.currentACLVersion()}
	if now != f.state.context {
		f.state.context = now
		f.session.ActivateAll()
		clear(f.state.subscribers)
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

// listActive lists the session's active partitions as the entries of the fetch.
func (f *fetch) listActive(t *task.Task) {
	f.checkContext()
	f.state.activated = false
	active := f.session.Active()
	f.growEntries(t, len(active))
	// Only a later fetch, which clears f.state, can change these elements during a yield.
	for i := 0; i < len(active) && f.state != nil; i++ {
		f.listMember(active[i])
		pace(t)
	}
}

// hasActivated reports whether the fetch lacks an entry for an active partition.
func (f *fetch) hasActivated() bool { return f.state != nil && f.state.activated }

// readAgain repeats the read, including the partitions that have become active.
func (f *fetch) readAgain() {
	if f.state != nil {
		f.checkContext()
	}
	if f.hasActivated() {
		f.load()
		return
	}
	f.read()
}

// beginBarrier makes a consumer's first read visit every other shard that has idle partitions of
// the session, by sending it a fetchLeg, even one without entries. The shard's pending change
// notifications arrive before the leg returns, so the fetch sees every record that was acknowledged
// before the fetch began.
func (f *fetch) beginBarrier() {
	if f.state == nil || f.limits.follower != kafka.NoBroker {
		return
	}
	for i, b := range f.state.subscribers {
		f.legs[i].barrier = b != nil && b.idle > 0 && i != f.handler.Index()
	}
}

// endBarrier reports whether idle partitions became active while the legs of beginBarrier ran. If
// so, the fetch must read again.
func (f *fetch) endBarrier() (missed bool) {
	for i := range f.legs {
		if f.legs[i].barrier {
			f.legs[i].barrier, missed = false, f.hasActivated()
			f.handler.World.Trace.Sometimes("a fetch overtakes the change of an idle partition", missed)
		}
	}
	return missed
}

// sendHeartbeats reports a follower's fetch to the shards of its idle partitions.
func (f *fetch) sendHeartbeats() {
	h, now := f.handler, f.handler.World.Loop.Now()
	if f.state == nil || f.limits.follower == kafka.NoBroker || now < f.state.nextHeartbeat {
		return
	}
	for i, b := range f.state.subscribers {
		if b != nil && b.idle > 0 {
			f.state.nextHeartbeat = now.Plus(kafka.Milliseconds(h.Node.Cluster.LagMs) / heartbeatsPerLag)
			h.post(i, heartbeat{b})
		}
	}
}

// subscribeIdle marks a partition as idle, and subscribes to its changes, if the reader is caught
// up and omissionsBeforeIdle responses have omitted the partition. Call it after the response is
// recorded in the session.
func (f *fetch) subscribeIdle() {
	h := f.handler
	if f.state == nil || f.session.Removed() {
		return
	}
	left := subscriptionsMax
	for i := 0; i < len(f.entries) && left > 0; i++ {
		e, member := &f.entries[i], f.names[i].member
		if !e.outcome.caughtUp || member.Omissions() < h.omissionsBeforeIdle {
			continue
		}
		b := f.state.subscribers[e.shard]
		if b == nil {
			b = &subscriber{origin: h.Index(), owner: e.shard, limits: f.limits, state: f.state}
			f.state.subscribers[e.shard] = b
		}
		b.idle++
		left--
		sub := &subscription{subscriber: b, member: member, id: e.id, wanted: member.Wanted,
			highWatermark: e.outcome.highWatermark, logStartOffset: e.outcome.logStartOffset}
		member.SetIdle(sub)
		h.post(e.shard, subscribe{sub})
	}
}
