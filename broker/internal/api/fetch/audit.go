package fetch

import (
	"errors"
	"fmt"
	"slices"

	"odradek/core/assert"
	"odradek/core/kafka"
	"odradek/replica"
	"odradek/replica/partitions"
)

// These checks run only in the simulator, whose shards share a thread. They restate the protocol's
// rules on purpose, and must not call the functions that apply them.

// Audit checks the waiting fetches. Call it between turns.
func (h *Handler) Audit() error {
	for _, poll := range h.sessions.LongPolls() {
		f := poll.(*fetch)
		if f.state == woken || f.state == recalled {
			continue
		}
		if err := f.auditWait(); err != nil {
			return fmt.Errorf("a fetch of client %q waits, but %w", f.charge.Owner, err)
		}
	}
	return nil
}

func (f *fetch) auditWait() error {
	loop := f.handler.World.Loop
	if loop.NextDeadline() > max(loop.Now(), f.poll.deadline.Plus(emptyFetchDelay)) {
		return errors.New("no timer ends the wait")
	}
	for i := range f.legs {
		if err := f.legs[i].auditWait(); err != nil {
			return err
		}
	}
	if !f.session.isLatest() || (f.state == parked && f.session.hasActivated()) {
		return nil
	}
	watched := len(f.entries)
	for _, b := range f.session.state.subscribers {
		if b != nil {
			watched += b.idle
		}
	}
	if all := f.session.joined.Len(); watched != all {
		return fmt.Errorf("it watches %d of its session's %d partitions", watched, all)
	}
	return nil
}

// auditWait checks that the leg has missed no change, unless a message about it is in flight.
func (leg *fetchLeg) auditWait() error {
	f := leg.fetch
	owner := leg.handler
	if len(leg.entries) == 0 || owner == nil || owner.Stopping {
		return nil
	}
	isWatching := owner == f.handler || leg.asleep || (leg.remote != nil && leg.remote.owner != nil)
	if !isWatching {
		return nil
	}
	for _, i := range leg.entries {
		e := &f.entries[i]
		p := owner.partitions.Get(e.id)
		if p == nil {
			return fmt.Errorf("partition %v is closed", e.id)
		}
		if reason := e.missedChange(p, &leg.limits); reason != "" {
			return fmt.Errorf("%s-%d %s; the outcome at offset %d was %+v", p.Topic, e.id.Partition,
				reason, e.offset, e.outcome)
		}
	}
	return nil
}

// missedChange returns why a waiting entry should have been read again, or "".
func (e *fetchEntry) missedChange(p *partitions.Hosted, limits *fetchLimits) string {
	follows := limits.follower != kafka.NoBroker
	end := visibleEnd(p, limits)
	foundNothing := e.outcome.bytesAvailable == 0 && !e.outcome.pending && e.bytesMax > 0
	switch {
	case p.Log.Failed() != nil || p.Truncating:
		return ""
	case !hasRoleFor(p, limits):
		return "has changed its role"
	case follows && !slices.Contains(p.ISR(), limits.follower):
		return "" // it may be throttled
	case e.outcome.throttled && e.offset < e.outcome.highWatermark:
		return "" // the follower has since joined the ISR with another fetch
	case foundNothing && e.offset < end:
		return fmt.Sprint("has records up to offset ", end)
	case !follows && p.Leads() && e.outcome.highWatermark != p.HighWatermark():
		return fmt.Sprint("has the new high watermark ", p.HighWatermark())
	}
	return ""
}

// CheckIdle returns an error if a partition is idle in a session although it has changes to report.
// Call it between turns.
func (h *Handler) CheckIdle(hosted *partitions.Hosted) error {
	p := partitions.PeekState(h.states, hosted)
	if p == nil || p.Truncating || p.Log.FlushedStartOffset() != p.Log.LogStartOffset() {
		return nil // sessions are notified once the change is durable
	}
	for _, sub := range p.subscriptions {
		if reason := sub.missedChange(hosted); reason != "" {
			return fmt.Errorf("it is idle for replica ID %d, which requested %+v and received log start "+
				"offset %d and high watermark %d, but %s", sub.subscriber.limits.follower, sub.wanted,
				sub.logStartOffset, sub.highWatermark, reason)
		}
	}
	return nil
}

// missedChange returns why the partition must not be idle, or "".
func (sub *subscription) missedChange(p *partitions.Hosted) string {
	wanted := &sub.wanted
	limits := &sub.subscriber.limits
	switch {
	case p.Log.Failed() != nil || !hasRoleFor(p, limits):
		return "the replica cannot serve it"
	case wanted.CurrentLeaderEpoch >= 0 && wanted.CurrentLeaderEpoch != p.Epoch():
		return "the leader epoch differs"
	case sub.highWatermark != p.HighWatermark() || sub.logStartOffset != p.Log.LogStartOffset():
		return "those offsets have changed"
	case wanted.Offset < visibleEnd(p, limits):
		return "it has records to send"
	case wanted.Offset > p.Log.LogEndOffset(), isDivergent(p, wanted.Offset, wanted.LastFetchedEpoch):
		return "the reader's log diverges"
	case limits.follower == kafka.NoBroker:
		return ""
	case !slices.Contains(p.ISR(), limits.follower):
		return "the follower is outside the ISR"
	}
	start, end, _ := p.FollowerLog(limits.follower)
	if !p.HasFetched(limits.follower, limits.brokerEpoch) || start != wanted.LogStartOffset ||
		end != wanted.Offset {
		return "the leader has another position for the follower"
	}
	return ""
}

// auditRead compares an outcome with the replica that it has just been read from.
func (e *fetchEntry) auditRead(p *partitions.Hosted, limits *fetchLimits) {
	o := &e.outcome
	if o.code != kafka.None || limits.salvages {
		return
	}
	assert.That(e.currentLeaderEpoch < 0 || e.currentLeaderEpoch == p.Epoch(),
		"a fetch succeeds only in the leader epoch that it names")
	assert.That(hasRoleFor(p, limits), "a fetch succeeds only on a replica that may serve it")
	assert.That(o.highWatermark == p.HighWatermark(), "a fetch returns the current high watermark")
	assert.That(o.logStartOffset == p.Log.FlushedStartOffset(),
		"a fetch returns the durable log start offset")
	if o.records.Length > 0 {
		assert.That(e.offset < visibleEnd(p, limits), "a fetch returns only records that it may see")
		assert.That(!isDivergent(p, e.offset, e.lastFetchedEpoch), "a divergent reader gets no records")
	}
}

func hasRoleFor(p *partitions.Hosted, limits *fetchLimits) bool {
	if limits.anyReplica {
		return p.Role() != replica.Offline
	}
	return p.Role() == replica.Leader
}

func visibleEnd(p *partitions.Hosted, limits *fetchLimits) kafka.Offset {
	switch {
	case limits.follower != kafka.NoBroker:
		return p.Log.LogEndOffset()
	case limits.committed:
		return p.LastStableOffset()
	}
	return p.HighWatermark()
}

// isDivergent reports whether a later leader than the reader's wrote the record before an offset.
func isDivergent(p *partitions.Hosted, offset kafka.Offset, last kafka.LeaderEpoch) bool {
	return last >= 0 && p.Log.EpochAt(offset-1) > last
}
