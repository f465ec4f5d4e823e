package replica

import (
	"slices"

	"odradek/core/kafka"
)

// WatchChange notifies w's owner once, at the next change. A change is an append by a leader, or a
// new high watermark, role, leader epoch, assignment or follower position. On a leader, a new
// flushed log start offset and a log failure count too. The change may still be in progress during
// the callback, so the callback must only schedule work and must not call WatchChange again.
func (r *Replica) WatchChange(w *Watch) { r.changeWatches.add(w) }

func (r *Replica) notifyChange() { r.changeWatches.end() }

// CaughtUpAt records that a follower had the whole log at the given time. It is for incremental
// fetches that omit the partition, and so never reach FetchedBy.
func (r *Replica) CaughtUpAt(id kafka.BrokerID, at kafka.Instant) {
	if f := r.follower(id); f != nil {
		f.caughtUp, f.fetched = max(f.caughtUp, at), max(f.fetched, at)
	}
}

// MayShrinkISR reports whether this is a leader with an ISR member that is not at the log end
// offset. If it returns false, Propose cannot shrink the ISR until the replica changes, which
// WatchChange reports.
func (r *Replica) MayShrinkISR() bool {
	return r.role == Leader && slices.ContainsFunc(r.followers, func(f follower) bool {
		return f.end != r.Log.LogEndOffset() && slices.Contains(r.isr, f.id)
	})
}
