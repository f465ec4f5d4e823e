package sharepartition

import (
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"odradek/core/kafka"
	_ "odradek/dev/testkit/suite/fixedseed"
)

// record is the model of one offset.
type record struct {
	state      State
	deliveries int16
	holder     *Holder
	until      kafka.Instant
}

// model applies the rules to one offset at a time, alongside a Partition.
type model struct {
	*fixture
	records []record
	// confirmed is a copy of the records field, taken when the last completed write began. pending is
	// the copy taken when the write in flight began.
	confirmed, pending []record
	history            []Write
}

//soak:random
func TestAgainstPerOffsetModel(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		m := &model{fixture: newFixture()}
		m.config.DeliveryLimit = int16(draw(t, 2, 6))
		m.config.LocksMax, m.config.RangesMax = int64(draw(t, 1, 40)), int64(draw(t, 4, 60))
		m.config.DeadLetters = draw(t, 0, 1) == 1
		m.config.Backoff = time.Duration(draw(t, 0, 1)) * 7 * time.Second
		end := kafka.Offset(0)
		for range draw(t, 1, 25) {
			first := end + kafka.Offset(max(0, draw(t, 0, 9)-6))
			end = first + kafka.Offset(draw(t, 1, 9))
			m.log = append(m.log, Batch{Offsets{first, end}, draw(t, 0, 7) == 7})
		}
		m.records, m.confirmed = make([]record, end), make([]record, end)
		steps := []func(*rapid.T){m.acquire, m.acknowledge, m.store, m.store, m.acquire, m.acknowledge,
			m.tick, m.endSession, m.archive, m.replay, m.deleteRecords, m.failOver}
		for range 200 {
			steps[draw(t, 0, len(steps)-1)](t)
			m.compare(t)
		}
		for i := 0; m.p.start < end; i++ {
			if i > 20*int(end) {
				t.Fatalf("no progress: %s", m.describe())
			}
			m.now = m.now.Plus(time.Hour)
			for _, step := range []func(*rapid.T){m.tick, m.archive, m.store, m.store, m.acquire} {
				step(t)
				m.compare(t)
			}
		}
	})
}

func draw(t *rapid.T, low, high int) int { return rapid.IntRange(low, high).Draw(t, "n") }

func drawHolder(t *rapid.T) *Holder {
	return &Holder{string(rune('a' + draw(t, 0, 1))), uint64(draw(t, 0, 1))}
}

func (m *model) exists(o kafka.Offset) bool {
	return o >= m.logStart &&
		slices.ContainsFunc(m.log, func(b Batch) bool { return !b.Hidden && b.First <= o && o < b.End })
}

func (m *model) acquire(t *rapid.T) {
	f := Fetch{drawHolder(t), int64(draw(t, 1, 20)), draw(t, 0, 1) == 1, int64(draw(t, 0, 9))}
	next, ready := m.p.Next(1)
	before, total, last := m.p.counts, int64(0), false
	for _, r := range m.fetch(f) {
		total, last = total+r.Len(), last || r.Deliveries == m.config.DeliveryLimit
		for o := r.First; o < r.End; o++ {
			was := m.records[o]
			if !m.exists(o) || was.state != Available || was.until != 0 ||
				r.Deliveries != m.stored[o].Deliveries+1 || r.Deliveries > m.config.DeliveryLimit {
				t.Fatalf("acquired %v, but offset %d is %+v", r, o, was)
			}
			m.records[o] = record{Acquired, was.deliveries + 1, f.Holder, m.now.Plus(30 * time.Second)}
		}
	}
	locks := m.p.counts.Acquired - m.config.LocksMax
	if f.Strict && total > f.RecordsMax || locks >= 9 ||
		last && m.config.DeliveryLimit > 2 && total > 1 {
		t.Fatalf("%+v acquired %d records: %s", f, total, m.describe())
	}
	if ready && int(next.First) < len(m.records) && m.p.counts == before {
		t.Fatalf("Next returned %v, but nothing happened: %s", next, m.describe())
	}
}

func (m *model) acknowledge(t *rapid.T) {
	a, member := Acknowledgement{First: m.p.start}, drawHolder(t).Member
	if len(m.p.spans) > 0 {
		a.First = rapid.SampledFrom(m.p.spans).Draw(t, "span").First
	}
	a.First = max(0, a.First+kafka.Offset(draw(t, -1, 2)))
	a.Last = a.First + kafka.Offset(draw(t, 0, 4))
	for range 1 + draw(t, 0, 1)*int(a.Last-a.First) {
		a.Types = append(a.Types, int8(draw(t, 0, 4)))
	}
	valid := true
	for o := max(a.First, m.p.start); o <= a.Last; o++ {
		valid = valid && int(o) < len(m.records) && m.records[o].state == Acquired &&
			m.records[o].holder.Member == member
	}
	if _, got := m.p.Acknowledge(m.now, member, []Acknowledgement{a}); valid != (got == Result{}) {
		t.Fatalf("%s acknowledged %v with result %v: %s", member, a, got, m.describe())
	}
	for o := max(a.First, m.p.start); valid && o <= a.Last; o++ {
		switch r := &m.records[o]; a.Types[int(o-a.First)%len(a.Types)] {
		case Gap:
			*r = record{state: Archived, deliveries: r.deliveries}
		case Accept:
			*r = record{state: Acknowledged, deliveries: r.deliveries}
		case Release:
			m.fail(r, false, true)
		case Reject:
			m.fail(r, true, false)
		case Renew:
			r.until = m.now.Plus(30 * time.Second)
		}
	}
}

func (m *model) fail(r *record, rejected, delayed bool) {
	*r = record{deliveries: r.deliveries}
	switch dead := rejected || r.deliveries == m.config.DeliveryLimit; {
	case dead && m.config.DeadLetters:
		r.state = Archiving
	case dead:
		r.state = Archived
	case delayed && m.config.Backoff > 0:
		r.until = m.now.Plus(min(m.config.Backoff<<(r.deliveries-1), m.config.BackoffMax))
	}
}

func (m *model) tick(t *rapid.T) {
	m.now = m.now.Plus(time.Duration(draw(t, 1, 30)) * time.Second)
	m.p.Expire(m.now)
	for i := range m.records {
		if r := &m.records[i]; r.until <= m.now && r.state == Acquired {
			m.fail(r, false, true)
		} else if r.until <= m.now {
			r.until = 0
		}
	}
}

func (m *model) endSession(t *rapid.T) {
	h, lost := drawHolder(t), draw(t, 0, 1) == 1
	m.p.EndSession(m.now, h, lost)
	for i, r := range m.records {
		if r.state == Acquired && r.holder.Member == h.Member && r.holder.Session <= h.Session {
			m.fail(&m.records[i], false, lost)
		}
	}
}

func (m *model) archive(t *rapid.T) {
	due := m.p.DeadLetters(int64(draw(t, 1, 5)))
	for _, d := range due {
		for o := d.First; o < d.End; o++ {
			if m.stored[o].State != Archiving {
				t.Fatalf("dead letter for offset %d, which is stored as %v", o, m.stored[o])
			}
			m.records[o].state = Archived
		}
	}
	m.p.Archive(due)
}

func (m *model) deleteRecords(t *rapid.T) {
	m.logStart = min(m.logStart+kafka.Offset(draw(t, 0, 2)), kafka.Offset(len(m.records)))
}

// store begins or completes a write.
func (m *model) store(t *rapid.T) {
	if m.p.writing {
		m.apply(m.p.write)
		m.p.EndWrite()
		m.confirmed = m.pending
		if !m.p.Matches(m.start, m.ranges()) {
			t.Fatalf("stored %v does not match %s", m.ranges(), m.describe())
		}
		if got := Load(&m.config, 0, m.start, m.ranges()).counts.Finished; got != m.p.write.Finished {
			t.Fatalf("%d finished records are stored after %v", got, m.p.write)
		}
	} else if m.p.Dirty() {
		w := *m.p.BeginWrite()
		w.Ranges = slices.Clone(w.Ranges)
		m.history, m.pending = append(m.history, w), slices.Clone(m.records)
	}
}

// replay applies a write whose response is lost, or a late duplicate of an earlier one.
func (m *model) replay(t *rapid.T) {
	if n := len(m.history); n > 0 {
		m.apply(m.history[n-1-draw(t, 0, n-1)])
	}
}

func (m *model) failOver(t *rapid.T) {
	m.reload()
	m.history = nil // the new leader epoch fences earlier writes, so none can be replayed
	for i, was := range m.confirmed {
		if kafka.Offset(i) < m.start {
			continue
		}
		s := m.stored[kafka.Offset(i)]
		if was.state != Acquired && (s.State < was.state || s.Deliveries < was.deliveries) {
			t.Fatalf("offset %d was confirmed as %+v, but is stored as %v", i, was, s)
		}
		m.records[i] = record{state: s.State, deliveries: s.Deliveries}
		if s.State == Available && s.Deliveries > 0 {
			m.fail(&m.records[i], false, true)
		}
	}
}

func (m *model) compare(t *rapid.T) {
	m.checkReload(t)
	var want Counts
	deadline := kafka.Never
	for i := range m.records {
		o, r, got := kafka.Offset(i), &m.records[i], record{}
		if o < m.p.start {
			if !r.state.final() {
				t.Fatalf("the start offset has passed %d, which is %+v", o, *r)
			}
			continue
		}
		if o < m.p.end {
			s := m.p.spans[m.p.find(o)]
			got = record{s.State, s.Deliveries, s.holder, s.until}
		}
		if r.state == Available && got.state == Archived && !m.exists(o) {
			r.state, r.until = Archived, 0
		}
		if r.until != 0 {
			deadline = min(deadline, r.until)
		}
		switch {
		case got != *r:
			t.Fatalf("offset %d is %+v, want %+v", o, got, *r)
		case r.state.final():
			want.Finished++
		case r.state == Acquired:
			want.Acquired++
		case r.state == Archiving:
			want.Archiving++
		case r.until != 0:
			want.Delayed++
		}
	}
	if m.p.Deadline() != deadline {
		t.Fatalf("the deadline is %v, want %v: %s", m.p.Deadline(), deadline, m.describe())
	}
	if want.Ranges = min(int64(len(m.p.spans)), m.config.RangesMax+8); m.p.Counts() != want {
		t.Fatalf("counts are %+v, want %+v: %s", m.p.Counts(), want, m.describe())
	}
}
