package quota

import (
	"time"

	"odradek/core/kafka"
)

const (
	// BucketsMax limits the buckets in a table. A full table takes about 20 MB with the longest names.
	BucketsMax = 1 << 15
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
// full, another bucket is evicted.
func (t *Buckets) Get(limit *Limit, now kafka.Instant) *Bucket {
	if b := t.byKey[limit.Key]; b != nil {
		b.setRate(limit.Rate, now)
		return b
	}
	window := t.window
	if limit.Kind == Mutations {
		window = t.mutationWindow
	}
	b := newBucket(limit, window, now)
	t.byKey[limit.Key] = b
	if len(t.all) < BucketsMax {
		t.all = append(t.all, b)
	} else {
		t.all[t.evict()] = b
	}
	return b
}

// evict removes the bucket with the least debt among a sample, and returns its index. A flood of
// new client IDs therefore does not evict a throttled client's bucket and erase its debt.
func (t *Buckets) evict() int {
	victim := t.cursor
	for range evictionSample {
		if t.all[t.cursor].paidAt < t.all[victim].paidAt {
			victim = t.cursor
		}
		t.cursor = (t.cursor + 1) % len(t.all)
	}
	t.all[victim].Evicted = true
	delete(t.byKey, t.all[victim].Key)
	return victim
}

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
