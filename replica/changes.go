package replica

import (
	"slices"

	"odradek/core/kafka"
)

// WatchChange notifies w's owner once, at the next append by a leader or change of the high
// watermark, the role, the leader epoch, the assignment or a follower's position. A leader also
// reports a new flushed log start offset and the failure of its log. The change may still be in
// progress, so the owner must only schedule its work, and not watch again from the callback.
func (r *Replica) WatchChange(w *Watch) { r.changeWatches.add(w) }

func (r *Replica) notifyChange() { r.changeWatches.end() }

// CaughtUpAt records that a follower had the whole log when it sent an incremental fetch that did
// not name the partition.
func (r *Replica) CaughtUpAt(id kafka.BrokerID, at kafka.Instant) {
	if f := r.follower(id); f != nil {
		f.caughtUp, f.fetched = max(f.caughtUp, at), max(f.fetched, at)
	}
}

// MayShrinkISR reports whether this is a leader with an ISR member that is not at the log end
// offset. Otherwise Propose removes no follower until after a change; see WatchChange.
func (r *Replica) MayShrinkISR() bool {
	return r.role == Leader && slices.ContainsFunc(r.followers, func(f follower) bool {
		return f.end != r.Log.LogEndOffset() && slices.Contains(r.isr, f.id)
	})
}
