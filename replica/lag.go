package replica

import (
	"slices"
	"time"

	"odradek/core/kafka"
)

// backlogLagFactor multiplies replica.lag.time.max.ms for a follower that is behind but making
// progress. Backpressure slows producers during the extra time, so the follower can drain a backlog
// caused by a burst or a drop in bandwidth. With default settings the extended limit is half of a
// producer's delivery.timeout.ms; waiting for a slower follower would make writes fail.
const backlogLagFactor = 6

// progress tracks a follower that never reaches the end of a busy leader's log.
type progress struct {
	// advanced is the last time that the follower's fetch offset increased. A fetch at an unchanged
	// offset also counts if the follower was sent no records, as when other partitions fill the
	// responses.
	advanced kafka.Instant
	// unconfirmed counts the bytes sent since the fetch offset last increased.
	unconfirmed int64
	// targets are past leader log end offsets that the follower has not reached, oldest first.
	targets []target
}

// target is the leader's logEndOffset at an instant.
type target struct {
	end kafka.Offset
	at  kafka.Instant
}

// A follower has at most targetsMax targets, at least targetInterval apart. The interval is the
// resolution of the lag measurement.
const (
	targetInterval = time.Second
	targetsMax     = 64
)

// trackProgress accounts for a fetch, before f.end is updated.
func (f *follower) trackProgress(now kafka.Instant, offset, leaderEnd kafka.Offset) {
	if f.end == kafka.NoOffset {
		f.unconfirmed, f.targets = 0, nil
	} else if offset > f.end || f.unconfirmed <= 0 {
		f.unconfirmed, f.advanced = 0, now
	}
	for len(f.targets) > 0 && f.targets[0].end <= offset {
		f.caughtUp = max(f.caughtUp, f.targets[0].at)
		f.targets = slices.Delete(f.targets, 0, 1)
	}
	n := len(f.targets)
	if offset < leaderEnd && n < targetsMax &&
		(n == 0 || now.Since(f.targets[n-1].at) >= targetInterval) {
		f.targets = append(f.targets, target{leaderEnd, now})
	}
}

// SentTo records the bytes of records sent to a follower. A negative value subtracts records that
// did not fit in the response.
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

// Replicating reports whether the high watermark is waiting for followers to reach offset, and all
// those followers are healthy: in the ISR, fetching and advancing. Slowing producers helps only in
// that case.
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
