package replica

import (
	"time"

	"odradek/core/kafka"
)

// backlogLagFactor is how many times replica.lag.time.max.ms a follower may lag as long as it
// advances. Backpressure holds producers meanwhile, so it can drain the backlog that a burst
// or a sudden loss of bandwidth has left.
const backlogLagFactor = 3

// progress tracks a follower that never reaches the end of a busy leader's log.
type progress struct {
	// advanced is when its fetch last confirmed everything that it was sent. That includes a
	// partition that waits its turn while others fill the responses.
	advanced kafka.Instant
	// unconfirmed counts the bytes sent since its fetch offset last rose.
	unconfirmed int64
	// target was the leader's logEndOffset at targetAt. It stays until the follower reaches it,
	// however many fetches that takes.
	target   kafka.Offset
	targetAt kafka.Instant
}

// trackProgress accounts for a fetch, before f.end is updated.
func (f *follower) trackProgress(now kafka.Instant, offset, leaderEnd kafka.Offset) {
	if offset > f.end {
		f.unconfirmed = 0
	}
	if f.end != kafka.NoOffset {
		if f.unconfirmed <= 0 {
			f.advanced = now
		}
		if offset < f.target {
			return
		}
		f.caughtUp = max(f.caughtUp, f.targetAt)
	}
	f.target, f.targetAt = leaderEnd, now
}

// SentTo accounts for records in a response to a follower. Negative bytes take back what did not
// fit into the response after all.
func (r *Replica) SentTo(id kafka.BrokerID, bytes int64) {
	if f := r.follower(id); f != nil {
		f.unconfirmed += bytes
	}
}

// lags reports whether a follower that is not at the log's end has to leave the ISR.
func (f *follower) lags(now kafka.Instant, lag time.Duration) bool {
	return now.Since(max(f.caughtUp, f.advanced)) >= lag ||
		now.Since(f.caughtUp)/backlogLagFactor >= lag
}

// Replicating reports whether the highWatermark waits for followers to reach an offset, and all of
// them are healthy: in the ISR, fetching and advancing. Only then does it help to slow producers.
func (r *Replica) Replicating(now kafka.Instant, offset kafka.Offset, lag time.Duration) bool {
	waits := false
	for i := range r.followers {
		f := &r.followers[i]
		if f.end >= offset || !r.WaitsFor(f.id) {
			continue
		}
		if !r.MayBeInSync(f.id) || f.lags(now, lag) || now.Since(max(f.fetched, f.caughtUp)) >= lag/2 {
			return false
		}
		waits = true
	}
	return waits && r.role == Leader && offset > r.highWatermark && offset <= r.Log.LogEndOffset()
}
