package fetch

import (
	"fmt"
	"slices"

	"odradek/broker/fetchsession"
	"odradek/core/kafka"
	"odradek/replica"
)

// subscriber links a fetch session on the origin shard to its idle partitions on the owner shard.
type subscriber struct {
	// These fields are immutable.
	origin, owner int
	limits        fetchLimits
	// These belong to the origin. idle counts the subscriptions.
	state *sessionState
	idle  int
	// lastFetch belongs to the owner. It is the time of a follower's last heartbeat.
	lastFetch kafka.Instant
}

// subscription watches an idle partition of a session until its first change.
type subscription struct {
	// These fields are immutable. The offsets are those that the reader last received.
	subscriber                    *subscriber
	id                            kafka.TopicPartition
	wanted                        fetchsession.Wanted
	highWatermark, logStartOffset kafka.Offset
	// member belongs to the origin, and is nil after the subscription has ended there.
	member *fetchsession.Partition
	// These belong to the owner. While hosted is set, this is hosted.subscriptions[index].
	hosted *partition
	index  int
}

// event is a message about subscriptions. Events between two shards stay in order, and a leg never
// overtakes them.
type event interface{ apply(s *Handler) }

// The origin sends subscribe, unsubscribe and heartbeat. The owner sends changed.
type (
	subscribe   struct{ *subscription }
	unsubscribe struct{ *subscription }
	heartbeat   struct{ *subscriber }
	changed     struct{ *subscription }
)

// post applies an event for this shard, or queues it until the end of the turn at the latest.
func (s *Handler) post(shard int, e event) {
	if shard == s.Index() {
		e.apply(s)
		return
	}
	s.outbox[shard] = append(s.outbox[shard], e)
}

// sendEvents sends the queued events for a shard as one message.
func (s *Handler) sendEvents(shard int) {
	if events := s.outbox[shard]; len(events) > 0 {
		s.outbox[shard] = nil
		s.World.Shards.Send(shard, events)
	}
}

func (e subscribe) apply(s *Handler) {
	h := s.get(e.id)
	stale := h == nil || h.isChanging() || !h.isIdleFor(e.subscription)
	if s.World.Trace.Sometimes("a partition changes before its subscription", stale); stale {
		s.post(e.subscriber.origin, changed(e))
		return
	}
	if len(h.subscriptions) == 0 {
		h.watch.Owner = h
		h.WatchChange(&h.watch)
		if !h.Leads() { // only a leader reports the events of its log
			h.unwatchLog = h.Log.OnFlushed(func() { h.Moved(nil) })
		}
	}
	e.hosted, e.index = h, len(h.subscriptions)
	h.subscriptions = append(h.subscriptions, e.subscription)
}

func (e unsubscribe) apply(*Handler) {
	if e.hosted != nil {
		e.hosted.removeSubscription(e.subscription)
	}
}

func (e heartbeat) apply(s *Handler) { e.lastFetch = s.World.Loop.Now() }

func (e changed) apply(*Handler) {
	if member := e.member; member != nil {
		e.member = nil
		member.Activate()
	}
}

// Cancel implements fetchsession.Subscription.
func (u *subscription) Cancel() {
	b := u.subscriber
	if u.member != nil {
		u.member = nil
		b.state.handler.post(b.owner, unsubscribe{u})
	}
	b.idle--
	b.state.activated = true
	if b.state.fetch != nil {
		b.state.fetch.wake()
	}
}

// Moved implements replica.Watcher. It activates the partition in every session where it is idle.
func (h *partition) Moved(*replica.Watch) {
	for len(h.subscriptions) > 0 {
		u := h.subscriptions[len(h.subscriptions)-1]
		h.handler.World.Trace.Sometimes("an idle partition changes for a consumer", !u.wanted.Follower)
		h.removeSubscription(u)
		h.handler.post(u.subscriber.origin, changed{u})
	}
}

// removeSubscription ends a subscription. Until now, each fetch in a follower's session has
// confirmed that the follower is caught up.
func (h *partition) removeSubscription(u *subscription) {
	h.CaughtUpAt(u.subscriber.limits.follower, u.subscriber.lastFetch)
	last := len(h.subscriptions) - 1
	h.subscriptions[last].index = u.index
	h.subscriptions[u.index] = h.subscriptions[last]
	h.subscriptions, u.hosted = slices.Delete(h.subscriptions, last, last+1), nil
	if last > 0 {
		return
	}
	h.watch.Unwatch()
	if h.unwatchLog != nil {
		h.unwatchLog()
		h.unwatchLog = nil
	}
}

// isChanging reports whether the log is in a change that is notified only when it completes.
func (h *partition) isChanging() bool {
	return h.Truncating || h.Log.FlushedStartOffset() != h.Log.LogStartOffset()
}

// isCaughtUp reports whether a reader has no records to read and, if it is a follower, is in the
// ISR.
func (h *partition) isCaughtUp(offset kafka.Offset, limits *fetchLimits) bool {
	return offset >= limits.end(h) &&
		(limits.follower == kafka.NoBroker || slices.Contains(h.ISR(), limits.follower))
}

// isIdleFor reports whether a read would give neither the reader nor the leader new information.
func (h *partition) isIdleFor(u *subscription) bool {
	e, limits := newEntry(u.wanted), u.subscriber.limits
	if h.Retired || !h.validate(&e, limits) || !h.isCaughtUp(e.offset, &limits) ||
		e.outcome.highWatermark != u.highWatermark || e.outcome.logStartOffset != u.logStartOffset {
		return false
	}
	start, end, _ := h.FollowerLog(limits.follower)
	return limits.follower == kafka.NoBroker ||
		h.HasFetched(limits.follower, limits.brokerEpoch) && start == e.logStart && end == e.offset
}

// CheckIdle returns an error if a partition is idle in a session although it has something to
// report. The simulator calls it between turns.
func (s *Handler) CheckIdle(id kafka.TopicPartition) error {
	h := s.get(id)
	for _, u := range h.subscriptions {
		if !h.isChanging() && !h.isIdleFor(u) {
			return fmt.Errorf("it is idle for replica ID %d, which requested %+v and received log start "+
				"offset %d and high watermark %d", u.subscriber.limits.follower, u.wanted,
				u.logStartOffset, u.highWatermark)
		}
	}
	return nil
}
