package replica

import "odradek/core/kafka"

// announceLogStart wakes the waiting fetches of followers when the durable log start has moved.
func (r *Replica) announceLogStart() {
	if start := r.Log.FlushedStartOffset(); start != r.announcedStart {
		r.announcedStart = start
		r.waiting.followerWatches.notify()
	}
}

// OwesLogStart reports whether a follower's fetch must complete now to deliver a log start offset
// that the follower lacks. It returns true only once per follower and offset, so that a follower
// that cannot apply the offset does not fetch in a busy loop.
func (r *Replica) OwesLogStart(id kafka.BrokerID) bool {
	f, start := r.follower(id), r.Log.FlushedStartOffset()
	if f == nil || f.start >= start || f.sentStart == start {
		return false
	}
	f.sentStart = start
	return true
}

// HighestFollowerStart returns the highest log start offset that a follower has reported, or 0.
func (r *Replica) HighestFollowerStart() (highest kafka.Offset) {
	for i := range r.followers {
		highest = max(highest, r.followers[i].start)
	}
	return highest
}
