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
func (h *partition) checkFollower(e *fetchEntry, id kafka.BrokerID) kafka.ErrorCode {
	switch {
	case !h.HasFollower(id):
		return kafka.ErrUnknownLeaderEpoch
	case e.offset < h.Log.LogStartOffset():
		return kafka.ErrOffsetOutOfRange
	case h.awaitsLogStart(e):
		return kafka.ErrOffsetNotAvailable
	}
	return kafka.None
}

// recordFollowerFetch records a follower's progress, and schedules a check if it is outside the
// ISR.
func (h *partition) recordFollowerFetch(e *fetchEntry, limits fetchLimits) {
	h.FetchedBy(h.handler.World.Loop.Now(), limits.follower, limits.brokerEpoch, e.offset, e.logStart)
	if !slices.Contains(h.ISR(), limits.follower) {
		h.handler.replication.ScheduleISRCheck(h.Hosted)
	}
	// This fetch may have advanced the high watermark; return the new value.
	e.outcome.highWatermark, e.outcome.lastStableOffset = h.HighWatermark(), h.LastStableOffset()
	e.outcome.complete = h.OwesLogStart(limits.follower)
}

// watchFor watches the log end offset for a follower, or the high watermark for a consumer.
func (h *partition) watchFor(w *replica.Watch, limits fetchLimits) {
	if limits.follower != kafka.NoBroker {
		h.WatchEnd(w)
		return
	}
	h.Watch(w)
}

// shortenFollowerWait shortens the wait of a follower's fetch that names an unknown partition. The
// follower may have applied a new topic first, and writes to that topic wait for its next fetch.
func (f *fetch) shortenFollowerWait() {
	if f.request.ReplicaID >= 0 && f.handler.Node.Cluster != nil {
		f.deadline = min(f.deadline, f.handler.World.Loop.Now().Plus(replication.FetchBackoff))
	}
}

// divergesInGap handles a follower whose last epoch is older than all that the leader knows, where
// the leader's log starts in a compaction gap. The epoch may have ended anywhere in that gap, so
// the follower must discard what it has there. An electable follower has the batch after the gap.
func (h *partition) divergesInGap(e *fetchEntry, limits fetchLimits) bool {
	start := h.Log.LogStartOffset()
	if e.lastFetchedEpoch < 0 || limits.follower == kafka.NoBroker || e.offset <= start ||
		h.HasFetched(limits.follower, limits.brokerEpoch) || h.WaitsFor(limits.follower) {
		return false
	}
	_, end := h.Log.EndOffsetForEpoch(e.lastFetchedEpoch)
	if end <= start || h.Log.EpochAt(end-1) != kafka.NoLeaderEpoch {
		return false
	}
	e.outcome.diverging = true
	e.outcome.divergingEpoch, e.outcome.divergingEnd = e.lastFetchedEpoch, e.outcome.logStartOffset
	return true
}

// awaitsLogStart reports whether a follower has to retry once the log start offset is flushed. The
// leader has no epochs below that offset, so it cannot check the follower's records there, and it
// may tell the follower to delete them only after the flush.
func (h *partition) awaitsLogStart(e *fetchEntry) bool {
	start := h.Log.LogStartOffset()
	return e.offset == start && h.Log.FlushedStartOffset() < start &&
		e.lastFetchedEpoch != kafka.NoLeaderEpoch && e.lastFetchedEpoch < h.Epoch()
}
