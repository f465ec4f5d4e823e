package sharepartition

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"odradek/core/kafka"
)

// fixture is a Partition with its log and its share coordinator.
type fixture struct {
	p        *Partition
	config   Config
	now      kafka.Instant
	log      []Batch
	logStart kafka.Offset
	start    kafka.Offset
	stored   map[kafka.Offset]Range
}

func newFixture() *fixture {
	f := &fixture{stored: map[kafka.Offset]Range{}, config: Config{LockDuration: 30 * time.Second,
		DeliveryLimit: 5, LocksMax: 2000, RangesMax: 1000, Renew: true, BackoffMax: 20 * time.Second,
		BackoffMultiplier: 2}}
	f.reload()
	return f
}

func (f *fixture) reload() { f.p = Load(&f.config, f.now, f.start, f.ranges()) }

func (f *fixture) fetch(q Fetch) []Range {
	f.p.SetLogStart(f.logStart)
	wanted, ok := f.p.Next(q.RecordsMax)
	var batches []Batch
	for _, b := range f.log {
		if ok && b.End > wanted.First {
			batches, ok = append(batches, b), b.End < wanted.End
		}
	}
	return f.p.Acquire(nil, f.now, q, wanted.First, batches)
}

// apply merges a write as Kafka does: the higher delivery count wins, then the higher state.
func (f *fixture) apply(w Write) {
	f.start = max(f.start, w.Start)
	for _, r := range w.Ranges {
		for o := r.First; o < r.End; o++ {
			if old := f.stored[o]; cmp.Or(r.Deliveries-old.Deliveries, int16(r.State-old.State)) > 0 {
				f.stored[o] = Range{Offsets{o, o + 1}, r.State, r.Deliveries}
			}
		}
	}
}

func (f *fixture) ranges() (all []Range) {
	for _, o := range slices.Sorted(maps.Keys(f.stored)) {
		r, n := f.stored[o], len(all)-1
		if n >= 0 && all[n].End == o && all[n].State == r.State && all[n].Deliveries == r.Deliveries {
			all[n].End++
		} else if o >= f.start {
			all = append(all, r)
		}
	}
	return all
}

func (r Range) String() string {
	names := [...]string{"available", "acquired", "acknowledged", "archiving", "archived"}
	return fmt.Sprintf("(%d-%d %s x%d)", r.First, r.End-1, names[r.State], r.Deliveries)
}

func (f *fixture) describe() string {
	text := fmt.Sprint("start ", f.p.start)
	for _, s := range f.p.spans {
		if text += " " + s.String(); s.until != 0 {
			text += " for " + s.until.Since(f.now).String()
		}
	}
	return text
}
