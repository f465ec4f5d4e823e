package quota

import (
	"math"
	"time"

	"odradek/core/assert"
	"odradek/core/kafka"
)

// debtMax is the longest throttle time, 24 days: what throttle_time_ms can hold.
const debtMax = math.MaxInt32 * time.Millisecond

// Window is quota.window.num and quota.window.size.seconds, or the controller's.
type Window struct{ Samples, Seconds int64 }

// Sample is the length of one sample.
func (w Window) Sample() time.Duration { return w.span(1) }

func (w Window) span(samples int64) time.Duration {
	return time.Duration(min(samples*w.Seconds, int64(debtMax/time.Second))) * time.Second
}

// Bucket is what the clients of one Key have used.
//
//	now - burst            now
//	     |----- credit -----|----- debt ----->
//	              ^ paidAt moves right with every charge
type Bucket struct {
	Limit
	// paidAt is when all use so far is paid for.
	paidAt kafka.Instant
	// burst is for how long unused quota is saved, ceiling the largest debt.
	burst, ceiling time.Duration
	// Evicted is set when the bucket has left its table: whoever holds it has to Get another.
	Evicted bool
	// Throttled is the sum of the throttle times that the owner has imposed.
	Throttled time.Duration
	// unreported is the cost that other shards have not been told of; listed is set while the
	// bucket is in Buckets.unreported.
	unreported time.Duration
	listed     bool
}

// newBucket saves as much unused quota as Kafka's window lets through at once. For bytes it starts
// with one sample only, so that a new client does not begin at ten times its quota.
func newBucket(limit *Limit, w Window, now kafka.Instant) *Bucket {
	b := &Bucket{Limit: *limit, burst: w.span(max(1, w.Samples-1)), ceiling: debtMax}
	credit := b.burst
	switch limit.Kind {
	case Produce, Fetch:
		credit = w.Sample()
	case RequestTime:
		b.ceiling = b.burst // a pause of the process may be charged to any request
	case Mutations:
		b.burst = w.span(w.Samples)
		credit = b.burst
	}
	b.paidAt = now - kafka.Instant(credit)
	return b
}

// Debt is how long the clients have to pause to be within their quota; zero if they are.
func (b *Bucket) Debt(now kafka.Instant) time.Duration { return max(0, b.paidAt.Since(now)) }

// Charge counts an amount, in the unit of the bucket's kind, and returns how long it takes to earn.
func (b *Bucket) Charge(amount int64, now kafka.Instant) (cost time.Duration) {
	assert.That(amount >= 0, "quota usage is never negative")
	cost = b.Rate.cost(b.Kind, amount)
	b.add(cost, now)
	return cost
}

func (b *Bucket) add(cost time.Duration, now kafka.Instant) {
	b.paidAt = now + kafka.Instant(min(max(b.paidAt.Since(now), -b.burst)+cost, b.ceiling))
}

// setRate changes the quota. A higher one shortens the debt. A lower one does not lengthen it: what
// was used before is paid for at the rate that held then.
func (b *Bucket) setRate(rate Rate, now kafka.Instant) {
	if debt := b.Debt(now); debt > 0 && rate > b.Rate {
		b.paidAt = now + kafka.Instant(scale(int64(debt), b.Rate, rate))
	}
	b.Rate = rate
}

// Millis is a throttle time for a response, rounded up.
func Millis(d time.Duration) int32 {
	return int32((min(max(d, 0), debtMax) + time.Millisecond - 1) / time.Millisecond)
}
