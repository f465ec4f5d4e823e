package window

import (
	"fmt"
	"maps"
	"testing"

	"pgregory.net/rapid"

	"odradek/dev/testkit/suite"
)

// dropClosing leaves a store as the first release would have written it.
func dropClosing(t rapid.TB, d *loggedStore, kind Kind) {
	o := operator{store: d.Store}
	_, err := o.begin(kind, 0)
	suite.NoError(t, err)
	if o.observed = o.previous.observed; kind != joined {
		o.stored, o.trigger, o.expired[1] = [2]int64{}, never, 0
	}
	o.save()
	d.Delete([]byte{spaceLimits}, 0)
}

func TestClosedWindowsSurviveChangesOfGrace(t *testing.T) {
	for name, kind := range map[string]Kind{"hop": Hopping, "slide": Sliding, "session": Session} {
		t.Run(name, rapid.MakeCheck(func(t *rapid.T) {
			size := rapid.Int64Range(1, 20).Draw(t, "size")
			checkChangesOfGrace(t, Spec{
				Kind: kind, Size: size, Advance: rapid.Int64Range(size/4+1, size).Draw(t, "advance"),
				EmitOnClose: rapid.Bool().Draw(t, "emitOnClose"),
			})
		}))
	}
}

func checkChangesOfGrace(t *rapid.T, spec Spec) {
	m := &model{Spec: spec, observed: -1, windows: grid{}, records: grid{}}
	d, c := newLoggedStore(), newCollector(t)
	released := rapid.IntRange(0, 70).Draw(t, "steps of the first release")
	closedUntil, exact := int64(-never), true
	closeWindows := func() {
		closedUntil = max(closedUntil, m.observed-spec.Grace)
		m.Grace = m.observed - closedUntil
	}
	for step := range 70 {
		if step <= released {
			dropClosing(t, d, spec.Kind)
		}
		if step == 0 || step >= released && rapid.IntRange(0, 3).Draw(t, "redeploy") == 0 {
			spec.Grace = rapid.Int64Range(0, 30).Draw(t, "grace")
			spec.Retention = rapid.Int64Range(0, 60).Draw(t, "retention")
			// A window that closed without a result leaves no trace in the first release's store.
			exact = exact && (step == 0 || step > released || !spec.EmitOnClose)
		}
		closeWindows()
		key, time := drawRecord(t, m.observed)
		if spec.Kind == Sliding && time < closedUntil && time+m.Size >= closedUntil {
			time = closedUntil // the model omits partly late records
		}
		c.key, c.id = key, string(rune('0'+step))
		late, err := NewAggregation(spec, d.Store, c).Process([]byte(key), time)
		suite.NoError(t, err) // the collector has checked that no window has a second final result
		wantLate := m.add(key, c.id, time)
		if closeWindows(); exact && (late != wantLate || !maps.Equal(m.output(), c.output)) {
			equal(t, "late", wantLate, late)
			equal(t, fmt.Sprintf("output after %q at %d", key, time), m.output(), c.output)
		}
	}
}

func TestUnmatchedRecordStaysUnmatchedWhenGraceIsRaised(t *testing.T) {
	for _, released := range []bool{false, true} {
		for _, closer := range []Side{Left, Right} {
			d, p := newLoggedStore(), &pairer{}
			process := func(grace int64, id byte, side Side, key string, time int64) bool {
				spec := JoinSpec{Reach: [2]int64{10, 10}, Outer: [2]bool{Left: true}, Grace: grace}
				p.id = id
				late, err := NewJoin(spec, d.Store, p).Process(side, []byte(key), []byte{id}, time)
				suite.NoError(t, err)
				return late
			}
			process(2, 'a', Left, "closed", 1000)
			process(2, 'b', Left, "open", 1002)
			process(2, 'c', closer, "other", 1013)
			if released {
				dropClosing(t, d, joined)
			}
			equal(t, "late", true, process(500, 'd', Right, "closed", 1001))
			process(2, 'e', Right, "other", 1013)
			process(500, 'f', Right, "closed", 1001)
			process(500, 'g', Right, "open", 1012)
			equal(t, "unmatched", "a", p.unmatched)
			equal(t, "partners", []string{"b@1012"}, p.partners[len(p.partners)-1:])
			equal(t, "matches", 1+int(closer), len(p.partners))

			process(500, 'h', Left, "new", 2000)
			process(500, 'i', Left, "other", 2400)
			equal(t, "late within the new grace", false, process(500, 'j', Right, "new", 2000))
			equal(t, "partner within the new grace", "h@2000", p.partners[len(p.partners)-1])
		}
	}
}
