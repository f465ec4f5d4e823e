package quota

import (
	"time"

	"odradek/core/kafka"
)

const (
	// BucketsMax limits the buckets that random client IDs can create in a table. They take about
	// 20 MB with the longest names.
	BucketsMax = 1 << 15
	// bucketsMin is the number of buckets that a table may have whatever Buckets.MayGrow returns.
	bucketsMin = 1024
	// bucketBytes is the memory of a bucket without its names.
	bucketBytes = 256
	// evictionSample is the number of buckets compared for each eviction.
	evictionSample = 16
	// ReportCostMax is the cost that a shard may accumulate in one bucket before it must report the
	// usage to the other shards.
	ReportCostMax = 50 * time.Millisecond
)

// Buckets is one shard's table of buckets. Every shard has a copy of each bucket, and charges it
// with its own usage and the Usage that other shards report. A quota therefore applies to the whole
// node, however its connections are spread, and no request waits for another shard.
//
// An equal share per shard would limit a connection to a fraction of its quota, and a shared
// counter would be nondeterministic. Shards can overdraw until a report arrives, and repay it
// later.
type Buckets struct {
	// MayGrow, if set, reports whether there is memory for a table of the given size.
	MayGrow func(bytes int64) bool

	bytes                  int64
	window, mutationWindow Window
	byKey                  map[Key]*Bucket
	all                    []*Bucket
	// cursor is the index in all at which the next eviction starts.
	cursor     int
	unreported []*Bucket
}

// Usage is a shard's report for one bucket. It has no timestamp, because the shards' clocks differ.
type Usage struct {
	limit Limit
	cost  time.Duration
}

// NewBuckets returns an empty table.
func NewBuckets(window, mutationWindow Window) *Buckets {
	return &Buckets{window: window, mutationWindow: mutationWindow, byKey: map[Key]*Bucket{}}
}

// All returns the buckets. The caller must not modify or retain the slice.
func (t *Buckets) All() []*Bucket { return t.all }

// Get returns the bucket for a limit and updates its rate. If the bucket is new and the table is
// full, another bucket may be evicted.
func (t *Buckets) Get(limit *Limit, now kafka.Instant) *Bucket {
	if b := t.byKey[limit.Key]; b != nil {
		b.setRate(limit.Rate, now)
		b.anyClient = limit.anyClient
		return b
	}
	window := t.window
	if limit.Kind == Mutations {
		window = t.mutationWindow
	}
	b := newBucket(limit, window, now)
	t.byKey[limit.Key] = b
	t.bytes += b.bytes()
	if victim := t.victim(now); victim >= 0 {
		t.evict(t.all[victim])
		t.all[victim] = b
	} else {
		t.all = append(t.all, b)
	}
	return b
}

// victim returns the index of the bucket that a new one replaces, or -1. It is the one with the
// least debt among a sample.
//
// A flood of client IDs must not reset another quota. A bucket of a user, an address or a named
// client ID is therefore evicted only with its full credit. Other buckets keep a debt unless the
// table has reached BucketsMax. Their clients could shed it anyway by changing the client ID.
func (t *Buckets) victim(now kafka.Instant) int {
	full := len(t.all) >= BucketsMax
	if !full && (len(t.all) < bucketsMin || t.MayGrow == nil || t.MayGrow(t.bytes)) {
		return -1
	}
	victim := -1
	for range evictionSample {
		t.cursor = (t.cursor + 1) % len(t.all)
		b := t.all[t.cursor]
		eligible := now.Since(b.paidAt) >= b.burst || (b.anyClient && (full || b.Debt(now) == 0))
		if eligible && (victim < 0 || b.paidAt < t.all[victim].paidAt) {
			victim = t.cursor
		}
	}
	return victim
}

func (t *Buckets) evict(b *Bucket) {
	b.Evicted = true
	t.bytes -= b.bytes()
	delete(t.byKey, b.Key)
}

// Expire evicts the buckets that have had their full credit for the given time.
func (t *Buckets) Expire(now kafka.Instant, unused time.Duration) {
	var kept []*Bucket
	for _, b := range t.all {
		if now.Since(b.paidAt) >= b.burst+unused {
			t.evict(b)
		} else {
			kept = append(kept, b)
		}
	}
	if len(kept) < len(t.all)/2 { // a map never shrinks
		t.byKey = make(map[Key]*Bucket, len(kept))
		for _, b := range kept {
			t.byKey[b.Key] = b
		}
	}
	t.all = kept
}

// Bytes estimates the memory of the buckets.
func (t *Buckets) Bytes() int64 { return t.bytes }

func (b *Bucket) bytes() int64 { return int64(bucketBytes + len(b.Subject) + len(b.Client)) }

// Note records a cost charged to b, so that the next Report includes it. If too much has
// accumulated to wait for that, Note returns usage that the caller must send to the other shards
// immediately.
func (t *Buckets) Note(b *Bucket, cost time.Duration) (urgent []Usage) {
	if b.unreported += cost; b.unreported >= ReportCostMax {
		return []Usage{b.takeUsage()}
	}
	if !b.listed {
		b.listed, t.unreported = true, append(t.unreported, b)
	}
	if len(t.unreported) >= BucketsMax {
		return t.Report()
	}
	return nil
}

// Report returns and clears all unreported usage.
func (t *Buckets) Report() (report []Usage) {
	for _, b := range t.unreported {
		if b.listed = false; b.unreported > 0 {
			report = append(report, b.takeUsage())
		}
	}
	clear(t.unreported)
	t.unreported = t.unreported[:0]
	return report
}

func (b *Bucket) takeUsage() Usage {
	usage := Usage{b.Limit, b.unreported}
	b.unreported = 0
	return usage
}

// Merge charges the usage that another shard has reported. It does not modify report.
func (t *Buckets) Merge(report []Usage, now kafka.Instant) {
	for i := range report {
		t.Get(&report[i].limit, now).add(report[i].cost, now)
	}
}
