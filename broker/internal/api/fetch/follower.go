package fetch

import (
	"slices"

	"odradek/core/kafka"
	"odradek/replica"
	"odradek/replica/replication"
)

// A follower's Fetch differs from a consumer's in three ways. It reads up to the log end offset,
// appends wake it, and its fetch offset reports what the follower has flushed, which may advance
// the high watermark.

// checkFollower returns the error code for a follower's fetch of a partition, or None. If the
// fetching broker is not a replica, it gets a retriable error, because the leader's metadata may
// lag (KAFKA-13837). A fetch offset below the log start offset is rejected before the logs are
// checked for divergence, because the leader has no epochs left there to compare (KAFKA-12996).
func (p *partition) checkFollower(e *fetchEntry, id kafka.BrokerID) kafka.ErrorCode {
	switch {
	case !p.HasFollower(id):
		return kafka.ErrUnknownLeaderEpoch
	case e.offset < p.Log.LocalStartOffset() && p.Log.HasOffloaded():
		// also below the log start, where the follower would otherwise read a remote batch
		return kafka.ErrOffsetMovedToTieredStorage
	case e.offset < p.Log.LogStartOffset():
		return kafka.ErrOffsetOutOfRange
	case p.awaitsLogStart(e):
		return kafka.ErrOffsetNotAvailable
	}
	return kafka.None
}

// recordFollowerFetch records a follower's progress. If the follower is outside the ISR, it
// schedules a check of whether the follower can join.
func (p *partition) recordFollowerFetch(e *fetchEntry, limits fetchLimits) {
	p.FetchedBy(p.handler.World.Loop.Now(), limits.follower, limits.brokerEpoch, e.offset, e.logStart)
	p.AlignLogStart()
	if !slices.Contains(p.ISR(), limits.follower) {
		p.handler.replication.ScheduleISRCheck(p.Hosted)
	}
	// This fetch may have advanced the high watermark; return the new value.
	e.outcome.highWatermark, e.outcome.lastStableOffset = p.HighWatermark(), p.LastStableOffset()
	e.outcome.complete = p.OwesLogStart(limits.follower)
}

// watchFor watches the log end offset for a follower, or the high watermark for a consumer.
func (p *partition) watchFor(w *replica.Watch, limits fetchLimits) {
	if limits.follower != kafka.NoBroker {
		p.WatchEnd(w)
		return
	}
	p.Watch(w)
}

// shortenFollowerWait shortens the wait of a follower's fetch that names an unknown partition. The
// follower may have learned of a new topic before this broker did. Writes to that topic cannot be
// committed until the follower fetches again.
func (f *fetch) shortenFollowerWait() {
	if f.request.ReplicaID >= 0 && f.handler.Node.Cluster != nil {
		f.poll.shorten(f.handler.World.Loop.Now().Plus(replication.FetchBackoff))
	}
}

// shortenThrottledWait ends the wait of a follower's fetch as soon as a throttle allows more.
// Otherwise, the bytes of a whole max_wait would reach the follower's disk in one burst.
func (f *fetch) shortenThrottledWait() {
	if !f.isFollower() {
		return
	}
	for i := range f.entries {
		if o := &f.entries[i].outcome; o.throttled {
			f.poll.shorten(o.retryAt)
		}
	}
}

// divergesInGap reports whether a follower's log must be treated as diverging, and sets the outcome
// if so. The gap is the range between the leader's log start offset and its first batch, which
// compaction has emptied. If the follower's last epoch is older than any that the leader knows,
// that epoch may have ended anywhere in the gap, so the follower must discard its records there. A
// follower that can be elected is exempt, because it already has the first batch after the gap.
func (p *partition) divergesInGap(e *fetchEntry, limits fetchLimits) bool {
	start := p.Log.LogStartOffset()
	if e.lastFetchedEpoch < 0 || limits.follower == kafka.NoBroker || e.offset <= start ||
		p.HasFetched(limits.follower, limits.brokerEpoch) || p.WaitsFor(limits.follower) {
		return false
	}
	_, end := p.Log.EndOffsetForEpoch(e.lastFetchedEpoch)
	if end <= start || p.Log.EpochAt(end-1) != kafka.NoLeaderEpoch {
		return false
	}
	e.outcome.diverging = true
	e.outcome.divergingEpoch, e.outcome.divergingEnd = e.lastFetchedEpoch, e.outcome.logStartOffset
	return true
}

// awaitsLogStart reports whether a follower must retry its fetch once the leader has flushed a new
// log start offset. The leader has no epochs below that offset, so it cannot check the follower's
// earlier records for divergence. The follower deletes those records when it receives the new log
// start offset, which the leader may send only after the flush.
func (p *partition) awaitsLogStart(e *fetchEntry) bool {
	start := p.Log.LogStartOffset()
	return e.offset == start && p.Log.FlushedStartOffset() < start &&
		e.lastFetchedEpoch != kafka.NoLeaderEpoch && e.lastFetchedEpoch < p.Epoch()
}
