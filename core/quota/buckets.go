package quota

import (
	"time"

	"odradek/core/kafka"
)

const (
	// BucketsMax bounds the buckets of a table, some 20 MB with the longest names.
	BucketsMax = 1 << 15
	// evictionSample is how many buckets are compared when one has to go.
	evictionSample = 16
	// ReportCostMax is how much of a quota a shard may use before it tells the others.
	ReportCostMax = 50 * time.Millisecond
)

// Buckets is one shard's table of buckets. Every shard has a copy of each bucket and charges it
// with its own use and with the Usage that the others report. So a quota holds for the node,
// however its connections are spread, and no request waits for another shard.
type Buckets struct {
	window, mutationWindow Window
	byKey                  map[Key]*Bucket
	all                    []*Bucket
	// cursor is where in all the next eviction begins to look.
	cursor     int
	unreported []*Bucket
}

// Usage is what a shard reports of one bucket. It has no instant: the shards' clocks differ.
type Usage struct {
	limit Limit
	cost  time.Duration
}

// NewBuckets makes an empty table.
func NewBuckets(window, mutationWindow Window) *Buckets {
	return &Buckets{window: window, mutationWindow: mutationWindow, byKey: map[Key]*Bucket{}}
}

// All lists the buckets. The list must not be changed or kept.
func (t *Buckets) All() []*Bucket { return t.all }

// Get returns the bucket of a limit, set to its rate. It may evict another.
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

// evict removes, of a sample, the bucket that is paid for earliest, and returns its index. A flood
// of new names therefore does not free a throttled client of its debt.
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

// Note keeps a cost for the next Report. It returns what must be reported at once instead.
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

// Report returns all use that was noted and not reported.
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

// Merge charges what another shard has reported. It only reads the report.
func (t *Buckets) Merge(report []Usage, now kafka.Instant) {
	for i := range report {
		t.Get(&report[i].limit, now).add(report[i].cost, now)
	}
}
