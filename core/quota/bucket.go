package quota

import (
	"math"
	"time"

	"odradek/core/assert"
	"odradek/core/kafka"
)

// debtMax is the longest throttle time, 24 days, which is the range of throttle_time_ms.
const debtMax = math.MaxInt32 * time.Millisecond

// Window holds the settings quota.window.num and quota.window.size.seconds, or their equivalents
// for the controller mutation quota.
type Window struct{ Samples, Seconds int64 }

// Sample returns the length of one sample.
func (w Window) Sample() time.Duration { return w.span(1) }

func (w Window) span(samples int64) time.Duration {
	return time.Duration(min(samples*w.Seconds, int64(debtMax/time.Second))) * time.Second
}

// Bucket tracks the usage of the clients that share one Key.
//
//	now - burst            now
//	     |----- credit -----|----- debt ----->
//	              ^ paidAt moves right with every charge
type Bucket struct {
	Limit
	// paidAt is the time at which the quota's rate will have covered all usage so far.
	paidAt kafka.Instant
	// burst is the maximum credit, and ceiling the maximum debt.
	burst, ceiling time.Duration
	// Evicted is set when the bucket has been removed from its Buckets table. Code that kept a pointer
	// to the bucket must then call Buckets.Get again.
	Evicted bool
	// Throttled is the total throttle time that the caller has imposed for this bucket.
	Throttled time.Duration
	// unreported is the cost not yet reported to other shards. listed is set while the bucket is in
	// Buckets.unreported.
	unreported time.Duration
	listed     bool
}

// newBucket creates a bucket whose maximum credit is the burst that Kafka allows for the window w.
// A byte quota starts with only one sample of credit: with the full burst, 10 samples by default, a
// new client could start at ten times its quota.
func newBucket(limit *Limit, w Window, now kafka.Instant) *Bucket {
	b := &Bucket{Limit: *limit, burst: w.span(max(1, w.Samples-1)), ceiling: debtMax}
	credit := b.burst
	switch limit.Kind {
	case Produce, Fetch:
		credit = w.Sample()
	case RequestTime:
		b.ceiling = b.burst // a pause of the broker counts as request time, so cap the debt
	case Mutations:
		b.burst = w.span(w.Samples)
		credit = b.burst
	}
	b.paidAt = now - kafka.Instant(credit)
	return b
}

// Debt returns how long the clients must pause to be within their quota, or zero.
func (b *Bucket) Debt(now kafka.Instant) time.Duration { return max(0, b.paidAt.Since(now)) }

// Charge records usage, in the unit of the bucket's kind. It returns the cost: the time that the
// quota's rate takes to cover the amount.
func (b *Bucket) Charge(amount int64, now kafka.Instant) (cost time.Duration) {
	assert.That(amount >= 0, "quota usage is never negative")
	cost = b.Rate.cost(b.Kind, amount)
	b.add(cost, now)
	return cost
}

func (b *Bucket) add(cost time.Duration, now kafka.Instant) {
	b.paidAt = now + kafka.Instant(min(max(b.paidAt.Since(now), -b.burst)+cost, b.ceiling))
}

// setRate changes the quota. A higher rate shortens the existing debt. A lower rate leaves the debt
// unchanged and applies only to later usage.
func (b *Bucket) setRate(rate Rate, now kafka.Instant) {
	if debt := b.Debt(now); debt > 0 && rate > b.Rate {
		b.paidAt = now + kafka.Instant(scale(int64(debt), b.Rate, rate))
	}
	b.Rate = rate
}

// Millis converts a throttle time for a response, rounding up.
func Millis(d time.Duration) int32 {
	return int32((min(max(d, 0), debtMax) + time.Millisecond - 1) / time.Millisecond)
}
