package sharepartition

import (
	"math"
	"slices"

	"pgregory.net/rapid"

	"odradek/core/kafka"
)

// checkReload compares the partition with one that a new leader loads from the stored state. The
// legal differences are that locks are lost together with their delivery, that backoffs restart,
// and that changes which are not stored yet may be missing.
// Only this package's tests reload a share partition in this way. Simulated runs do not.
func (f *fixture) checkReload(t rapid.TB) {
	loaded := Load(&f.config, f.now, f.start, f.ranges())
	if loaded.start < f.p.start || loaded.end > f.p.end {
		t.Fatalf("a reload has the offsets %v: %s", loaded.InFlight(), f.describe())
	}
	for _, s := range f.p.spans {
		for o := s.First; o < s.End; o++ {
			if !s.survives(loaded, o) {
				t.Fatalf("offset %d differs after a reload of %v: %s", o, f.ranges(), f.describe())
			}
		}
	}
	if f.p.Dirty() || f.p.writing {
		return
	}
	if want, got := deadOffsets(f.p), deadOffsets(loaded); !slices.Equal(want, got) {
		t.Fatalf("a reload writes dead letters for %v, want %v", got, want)
	}
	if !f.p.Idle() {
		return
	}
	// The broker unloads an idle partition, which must not change the next delivery.
	loaded.Expire(f.now.Plus(f.config.BackoffMax))
	want, delivers := f.p.Next(1)
	got, _ := loaded.Next(1)
	if delivers && got != want {
		t.Fatalf("a reload delivers %v next, want %v: %s", got, want, f.describe())
	}
}

// survives reports whether loaded has a legal state for one of the span's offsets.
func (s span) survives(loaded *Partition, o kafka.Offset) bool {
	if o < loaded.start {
		return s.State == Acknowledged || s.State == Archived
	}
	var got span
	if o < loaded.end {
		got = loaded.spans[loaded.find(o)]
	}
	switch {
	case s.durability != clean:
		return got.Deliveries <= s.Deliveries && got.State <= s.State
	case s.State == Acquired:
		return got.State == Available && got.Deliveries == s.Deliveries-1
	}
	return got.State == s.State && got.Deliveries == s.Deliveries && got.until >= s.until
}

func deadOffsets(p *Partition) (offsets []kafka.Offset) {
	for _, d := range p.DeadLetters(math.MaxInt32) {
		for o := d.First; o < d.End; o++ {
			offsets = append(offsets, o)
		}
	}
	return offsets
}
