package fetch

import (
	"slices"

	"odradek/broker/fetchsession"
	"odradek/core/kafka"
	"odradek/replica"
)

// keptSubscriptionsMax is the largest empty list of subscriptions that a partition retains.
const keptSubscriptionsMax = 8

// subscriber links a fetch session to its idle partitions on one shard. The origin shard has the
// session, and the owner shard has the partitions.
type subscriber struct {
	// These fields are immutable.
	origin, owner int
	limits        fetchLimits
	// Only the origin shard uses these fields. idle counts the subscriptions.
	state *sessionState
	idle  int
	// lastFetch is the time of a follower's last heartbeat. Only the owner shard uses it.
	lastFetch kafka.Instant
}

// subscription watches an idle partition of a session until its first change.
type subscription struct {
	// These fields are immutable. The offsets are those that the reader last received.
	subscriber                    *subscriber
	id                            kafka.TopicPartition
	wanted                        fetchsession.Wanted
	highWatermark, logStartOffset kafka.Offset
	// member is used only by the origin shard, and is nil after the subscription has ended there.
	member *fetchsession.Partition
	// Only the owner shard uses these fields. Invariant: while hosted is set,
	// hosted.subscriptions[index] is this subscription.
	hosted *partition
	index  int
}

// The origin posts subscribe, unsubscribe and heartbeat. The owner posts changed. These events
// arrive before any fetchLeg that is sent later.
type (
	subscribe   struct{ *subscription }
	unsubscribe struct{ *subscription }
	heartbeat   struct{ *subscriber }
	changed     struct{ *subscription }
)

// post delivers an event to a shard. An event for this shard is applied immediately. Others are
// queued and sent by the end of the turn.
func (h *Handler) post(shard int, e event) {
	if shard == h.Index() {
		e.apply(h)
		return
	}
	h.outbox[shard] = append(h.outbox[shard], e)
}

// sendEvents sends the queued events for a shard as one message.
func (h *Handler) sendEvents(shard int) {
	if events := h.outbox[shard]; len(events) > 0 {
		h.outbox[shard] = nil
		h.World.Shards.Send(shard, events)
	}
}

func (e subscribe) apply(h *Handler) {
	p := h.get(e.id)
	stale := p == nil || p.isChanging() || !p.isIdleFor(e.subscription)
	h.World.Trace.Sometimes("a partition changes before its subscription", stale)
	if stale {
		h.post(e.subscriber.origin, changed(e))
		return
	}
	if len(p.subscriptions) == 0 {
		p.watch.Owner = p
		p.WatchChange(&p.watch)
		if !p.Leads() { // a follower does not report log changes to watchers
			p.unwatchLog = p.Log.OnFlushed(func() { p.Moved(nil) })
		}
	}
	e.hosted = p
	e.index = len(p.subscriptions)
	p.subscriptions = append(p.subscriptions, e.subscription)
}

func (e unsubscribe) apply(*Handler) {
	if e.hosted != nil {
		e.hosted.removeSubscription(e.subscription)
	}
}

func (e heartbeat) apply(h *Handler) { e.lastFetch = h.World.Loop.Now() }

func (e changed) apply(*Handler) {
	if member := e.member; member != nil {
		e.member = nil
		member.Activate()
	}
}

// Cancel implements fetchsession.Subscription.
func (sub *subscription) Cancel() {
	b := sub.subscriber
	if sub.member != nil {
		sub.member = nil
		b.state.handler.post(b.owner, unsubscribe{sub})
	}
	b.idle--
	b.state.activated = true
	if b.state.fetch != nil {
		b.state.fetch.wake()
	}
}

// Moved implements replica.Watcher. It activates the partition in every session where it is idle.
func (p *partition) Moved(*replica.Watch) {
	for len(p.subscriptions) > 0 {
		sub := p.subscriptions[len(p.subscriptions)-1]
		p.handler.World.Trace.Sometimes("an idle partition changes for a consumer", !sub.wanted.Follower)
		p.removeSubscription(sub)
		p.handler.post(sub.subscriber.origin, changed{sub})
	}
}

// removeSubscription ends a subscription. For a follower, it records the last heartbeat as the
// caught-up time, because the follower was caught up while the partition was idle.
func (p *partition) removeSubscription(sub *subscription) {
	p.CaughtUpAt(sub.subscriber.limits.follower, sub.subscriber.lastFetch)
	last := len(p.subscriptions) - 1
	p.subscriptions[last].index = sub.index
	p.subscriptions[sub.index] = p.subscriptions[last]
	p.subscriptions = slices.Delete(p.subscriptions, last, last+1)
	sub.hosted = nil
	if last > 0 {
		return
	}
	if cap(p.subscriptions) > keptSubscriptionsMax {
		p.subscriptions = nil
	}
	p.watch.Unwatch()
	if p.unwatchLog != nil {
		p.unwatchLog()
		p.unwatchLog = nil
	}
}

// isChanging reports whether a truncation or a log start offset change is in progress. Watchers are
// not notified until the change completes.
func (p *partition) isChanging() bool {
	return p.Truncating || p.Log.FlushedStartOffset() != p.Log.LogStartOffset()
}

// isCaughtUp reports whether a reader has no records to read and, if it is a follower, is in the
// ISR.
func (p *partition) isCaughtUp(offset kafka.Offset, limits *fetchLimits) bool {
	return offset >= limits.end(p) &&
		(limits.follower == kafka.NoBroker || slices.Contains(p.ISR(), limits.follower))
}

// isIdleFor reports whether the partition may be idle for sub: a read would return nothing new to
// the reader, and would not change the leader's record of a follower's progress.
func (p *partition) isIdleFor(sub *subscription) bool {
	if p.Retired {
		return false
	}
	e := newEntry(sub.wanted)
	limits := sub.subscriber.limits
	valid := p.validate(&e, limits)
	if !valid || !p.isCaughtUp(e.offset, &limits) {
		return false
	}
	if e.outcome.highWatermark != sub.highWatermark || e.outcome.logStartOffset != sub.logStartOffset {
		return false
	}
	if limits.follower == kafka.NoBroker {
		return true
	}
	start, end, _ := p.FollowerLog(limits.follower)
	return p.HasFetched(limits.follower, limits.brokerEpoch) && start == e.logStart && end == e.offset
}
