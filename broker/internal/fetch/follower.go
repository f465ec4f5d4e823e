package fetch

import (
	"slices"

	"odradek/broker/internal/replication"
	"odradek/core/kafka"
	"odradek/replica"
)

// A follower's Fetch differs from a consumer's in three ways. It reads up to the log end offset,
// appends wake it, and its fetch offset reports what the follower has flushed, which may advance
// the high watermark.

// checkFollower rejects a broker that is not a replica. The error is retriable, because the
// leader's metadata may lag (KAFKA-13837). An offset below the log start is reported before any
// divergence, because no epochs remain to compare (KAFKA-12996).
func (p *partition) checkFollower(e *fetchEntry, id kafka.BrokerID) kafka.ErrorCode {
	switch {
	case !p.HasFollower(id):
		return kafka.ErrUnknownLeaderEpoch
	case e.offset < p.Log.LogStartOffset():
		return kafka.ErrOffsetOutOfRange
	case p.awaitsLogStart(e):
		return kafka.ErrOffsetNotAvailable
	}
	return kafka.None
}

// recordFollowerFetch records a follower's progress, and schedules a check if it is outside the
// ISR.
func (p *partition) recordFollowerFetch(e *fetchEntry, limits fetchLimits) {
	p.FetchedBy(p.handler.World.Loop.Now(), limits.follower, limits.brokerEpoch, e.offset, e.logStart)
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
// follower may have applied a new topic first, and writes to that topic wait for its next fetch.
func (f *fetch) shortenFollowerWait() {
	if f.request.ReplicaID >= 0 && f.handler.Node.Cluster != nil {
		f.deadline = min(f.deadline, f.handler.World.Loop.Now().Plus(replication.FetchBackoff))
	}
}

// divergesInGap handles a follower whose last epoch is older than any that the leader knows, when
// the leader's log starts in a compaction gap. The epoch may have ended anywhere in the gap, so the
// follower must discard its records there. A follower that can be elected is exempt, because it has
// the batch after the gap.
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

// awaitsLogStart reports whether a follower must retry after the log start offset is flushed. The
// leader has no epochs below that offset, so it cannot check the follower's earlier records. The
// follower deletes those records when it receives the new log start offset, which the leader may
// send only after the flush.
func (p *partition) awaitsLogStart(e *fetchEntry) bool {
	start := p.Log.LogStartOffset()
	return e.offset == start && p.Log.FlushedStartOffset() < start &&
		e.lastFetchedEpoch != kafka.NoLeaderEpoch && e.lastFetchedEpoch < p.Epoch()
}
