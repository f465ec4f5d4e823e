package walltime

import (
	"math"
	"reflect"
	"testing"
	"time"

	"odradek/core/kafka"
)

const (
	right     = Origin(1_700_000_000_000)
	minute    = 60_000
	day       = 86_400_000
	probation = time.Minute
)

// bench checks an Arbiter once a second.
type bench struct {
	*Arbiter
	now    kafka.Instant
	stepMs int64
}

func (b *bench) run(d time.Duration, system Origin, p Poll) (Status, Origin) {
	for until := b.now.Plus(d); b.now < until; b.now = b.now.Plus(time.Second) {
		b.stepMs += b.Check(b.now, system, &p, probation).StepMs
	}
	return b.verdict.apply(system)
}

func newBench(source Source) *bench {
	if source != Observed {
		return &bench{Arbiter: NewArbiter(right, source)}
	}
	b := newBench(NoSource)
	b.run(time.Second, right, Poll{})
	return b
}

func pollOf(readings ...Reading) Poll { return Poll{Requests: len(readings), Readings: readings} }

func TestVerdicts(t *testing.T) {
	good := Reading{System: right, Steady: true}
	running := Reading{System: right + day, Steady: true}
	ahead := Reading{System: right + day, Status: Unconfirmed}
	waiting := Reading{System: right + day, Status: Probation, HasHistory: true}
	drifted := Reading{System: right + 5*minute, Status: Disputed, Steady: true, HasHistory: true}
	unset := Reading{Steady: true, HasHistory: true}
	for name, c := range map[string]struct {
		source Source
		offset Origin
		poll   Poll
		// first and estimate apply during a probation, last and stepMs after it.
		first    Status
		estimate Origin
		last     Status
		stepMs   int64
	}{
		"first startup":   {NoSource, day, Poll{}, Trusted, day, Trusted, 0},
		"restart":         {Recorded, 90_000, Poll{}, Trusted, 90_000, Trusted, 0},
		"long downtime":   {Recorded, day, Poll{}, Probation, day, Trusted, day},
		"upgrade":         {Inferred, day, Poll{}, Probation, day, Trusted, 0},
		"future record":   {Recorded, -day, Poll{}, Trusted, -day, Trusted, -day},
		"corrected":       {Observed, -day, Poll{}, Trusted, -day, Trusted, -day},
		"small step":      {Observed, minute, Poll{}, Trusted, minute, Trusted, minute},
		"dead battery":    {Recorded, -right, Poll{}, Probation, 0, Trusted, -int64(right)},
		"suspend":         {Observed, day, Poll{}, Probation, day, Trusted, day},
		"among Kafka":     {Observed, day, Poll{Requests: 2, Abstained: 1}, Probation, day, Trusted, day},
		"ahead":           {Observed, day, pollOf(good, good), Wrong, 0, Wrong, 0},
		"boots behind":    {NoSource, -day, pollOf(good, good), Wrong, 0, Wrong, 0},
		"one of two":      {Observed, day, pollOf(good), Wrong, 0, Wrong, 0},
		"other of two":    {Observed, 0, pollOf(ahead), Trusted, 0, Trusted, 0},
		"two new nodes":   {NoSource, 0, pollOf(ahead), Disputed, day, Disputed, 0},
		"all step":        {Observed, day, pollOf(ahead, ahead), Probation, day, Trusted, day},
		"two step":        {Observed, day, pollOf(ahead, good), Probation, day, Trusted, day},
		"starts isolated": {Recorded, 0, Poll{Requests: 2}, Unconfirmed, 0, Unconfirmed, 0},
		"steps isolated":  {Observed, -day, Poll{Requests: 2}, Unconfirmed, 0, Unconfirmed, 0},
		"only isolated":   {Observed, 0, Poll{Requests: 2}, Trusted, 0, Trusted, 0},
		"joins probation": {NoSource, day, pollOf(waiting), Unconfirmed, day, Unconfirmed, 0},
		"drift":           {Observed, 0, pollOf(drifted), Trusted, 0, Trusted, 0},
		"others unset":    {NoSource, 0, pollOf(unset, unset), Trusted, 0, Trusted, 0},
		"unset of two":    {NoSource, -right, pollOf(good), Wrong, 0, Wrong, 0},
		"rejoins":         {Recorded, day, pollOf(running), Trusted, day, Trusted, 0},
	} {
		b := newBench(c.source)
		first, estimate := b.run(probation, right+c.offset, c.poll)
		last, _ := b.run(probation, right+c.offset, c.poll)
		if first != c.first || estimate-right != c.estimate || last != c.last || b.stepMs != c.stepMs {
			t.Errorf("%s: %v at %d, then %v after a step of %d", name, first, estimate-right, last,
				b.stepMs)
		}
	}
}

func TestAStepIsSeenBeforeTheNextCheck(t *testing.T) {
	b := newBench(Observed)
	b.run(time.Second, right, pollOf(Reading{System: right}))
	if status, estimate := b.verdict.apply(right + day); status == Trusted || estimate != right {
		t.Errorf("%v at %d", status, estimate-right)
	}
}

func TestARunawayClockIsNotFollowed(t *testing.T) {
	for msPerSecond, want := range map[Origin]Status{5: Trusted, -5: Trusted, 5000: Probation} {
		b := newBench(Observed)
		var status Status
		for second := range Origin(10_000) {
			status, _ = b.run(time.Second, right+second*msPerSecond, Poll{})
		}
		if status != want {
			t.Errorf("%d ms per second: %v", msPerSecond, status)
		}
	}
}

func TestExpiryFollowsTheEarliestClock(t *testing.T) {
	at := func(offset Origin) Reading { return Reading{System: right + offset, Steady: true} }
	for name, c := range map[string]struct {
		offset Origin
		poll   Poll
		// first applies during a probation, and last after it.
		first, last Origin
	}{
		"within the tolerance": {0, pollOf(at(-20_000)), 0, 0},
		"earliest":             {0, pollOf(at(40_000), at(80_000)), 0, 0},
		"latest":               {0, pollOf(at(-40_000), at(-80_000)), -80_000, -80_000},
		"chain":                {0, pollOf(at(-10*minute), at(-20*minute)), -20 * minute, -20 * minute},
		"far behind":           {0, pollOf(at(0), at(-day)), 0, 0},
		"step back":            {-5 * minute, Poll{}, -5 * minute, -5 * minute},
		"step forward":         {5 * minute, Poll{}, 0, 5 * minute},
		"steps alone":          {5 * minute, pollOf(at(0), at(0)), 0, 0},
		"all step":             {5 * minute, pollOf(at(5*minute), at(5*minute)), 0, 5 * minute},
	} {
		b := newBench(Observed)
		clock := Guard(stoppedClock(right + c.offset))
		for _, want := range []Origin{c.first, c.last} {
			b.run(probation, right+c.offset, c.poll)
			clock.Verdict = b.Verdict()
			if got := Origin(clock.Expiry()) - right; got != want {
				t.Errorf("%s: expiry at %d, want %d", name, got, want)
			}
		}
	}
}

func TestGapsDoNotCountAsAge(t *testing.T) {
	gaps := Gaps{}.After(100, 200).After(50, 260) // the node has run from 200 to 210
	for lifetime, want := range map[int64]int64{5: 0, 6: 50, 15: 50, 16: 150, math.MaxInt64: 150} {
		if got := gaps.skippedMs(265, lifetime); got != want {
			t.Errorf("lifetime %d: skipped %d, want %d", lifetime, got, want)
		}
	}
	if got := gaps.After(-160, 105); !reflect.DeepEqual(got, Gaps{{100, 105}}) {
		t.Errorf("after a step back: %v", got)
	}
	for i := range kafka.Timestamp(100) {
		gaps = gaps.After(1, 300+2*i)
	}
	if len(gaps) != gapsMax || gaps[0] != (Gap{100, 200}) {
		t.Errorf("after many short steps: %v", gaps)
	}
}

type stoppedClock Origin

func (c stoppedClock) Now() kafka.Instant    { return 0 }
func (c stoppedClock) Wall() kafka.Timestamp { return kafka.Timestamp(c) }

func TestStartupExpiresByTheEarlierTime(t *testing.T) {
	for _, system := range []Origin{right - day, right, right + day} {
		c := Guard(stoppedClock(system))
		c.Verdict = NewArbiter(right, Recorded).Verdict()
		cutoff := Origin(c.Wall()) - Origin(c.StartupLifetimeMs(1000))
		if want := min(system, right) - 1000; cutoff != want {
			t.Errorf("at %d the cutoff is %d, want %d", system, cutoff, want)
		}
	}
}

func TestReadingRoundTrip(t *testing.T) {
	want := Reading{System: right, Status: Wrong, Steady: true, HasHistory: true,
		Gaps: Gaps{{1, 2}, {3, 4}}}
	field := want.Encode(0)
	if got, _ := Decode(field, 0); !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v", got)
	}
	for length := range field {
		if _, ok := Decode(field[:length], 0); ok {
			t.Errorf("%d bytes are accepted", length)
		}
	}
}

func TestFutureAgeCountsFromTheLastStepBack(t *testing.T) {
	var s Stamper
	for second, c := range []struct {
		offset Origin
		wantMs int64
	}{{0, 0}, {day, 1000}, {0, 0}, {0, 1000}, {-20_000, 2000}, {-40_000, 0}} {
		now := kafka.Instant(0).Plus(time.Duration(1+second) * time.Second)
		if got := s.FutureAgeMs((right + c.offset).At(now), now); got != c.wantMs {
			t.Errorf("second %d: %d ms, want %d", second, got, c.wantMs)
		}
	}
}
