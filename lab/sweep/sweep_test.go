package sweep

import (
	"context"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"odradek/dev/testkit/suite"
)

const oneRecord = "nodes 1\ntopic t\nproducer p\nproduce p t a\n"

func design(t *testing.T, text string, seeds uint64, factors ...string) Design {
	d := Design{Name: "test", Text: text, FirstSeed: 1, LastSeed: seeds}
	for _, text := range factors {
		f, err := ParseFactor(text)
		suite.NoError(t, err)
		d.Factors = append(d.Factors, f)
	}
	return d
}

func runDesign(t *testing.T, d Design, jobs int) *Result {
	plan, err := NewPlan(d)
	suite.NoError(t, err)
	return plan.Run(t.Context(), jobs, func(Progress) {})
}

func measure(name string) Measure {
	all := Measures()
	return all[slices.IndexFunc(all, func(m Measure) bool { return m.Name == name })]
}

func TestParseFactor(t *testing.T) {
	f, err := ParseFactor(`cleanup.policy = delete , "compact,delete"`)
	suite.NoError(t, err)
	want := Factor{"cleanup.policy", []string{"delete", "compact,delete"}}
	if diff := cmp.Diff(want, f); diff != "" {
		t.Error(diff)
	}
	for _, text := range []string{"", "acks", "acks=", "=1", "a=1,", "a=1,1", `a="1`, "a=1\n2"} {
		if _, err := ParseFactor(text); err == nil {
			t.Errorf("%q is accepted", text)
		}
	}
}

func FuzzParseFactor(f *testing.F) {
	f.Add(`a=1, "b,c"`)
	f.Fuzz(func(t *testing.T, text string) {
		factor, err := ParseFactor(text)
		if err == nil && (len(factor.Values) == 0 || slices.Contains(factor.Values, "")) {
			t.Errorf("%q gives %q", text, factor.Values)
		}
	})
}

func TestInvalidDesigns(t *testing.T) {
	const eight = "=1,2,3,4,5,6,7,8"
	for want, d := range map[string]Design{
		"with acks=1 idempotent=true": design(t, oneRecord, 1, "acks=all,1", "idempotent=false,true"),
		"given twice":                 design(t, oneRecord, 1, "acks=1", "acks=all"),
		"at most 500 combinations":    design(t, oneRecord, 1, "a"+eight, "b"+eight, "c"+eight),
		"allows 50000 seeds":          design(t, oneRecord, math.MaxUint64, "acks=1,all"),
		"already reports lost":        design(t, "wait 1s as=lost", 1),
		"already reports seed":        design(t, "show quorum-epoch as=seed", 1),
		"nothing to measure":          design(t, "topic t\nwait 1s", 1),
	} {
		if _, err := NewPlan(d); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestReplacedFactors(t *testing.T) {
	for _, c := range []struct {
		before, after, factor string
		rejected              bool
		caveats               int
	}{
		{"latency 5ms", "", "latency=1ms,2ms", false, 0},
		{"wait 1s\nlatency 5ms", "", "latency=1ms,2ms", true, 0},
		{"", "latency 5ms", "latency=1ms,2ms", false, 1},
		{"", "disk sync=5ms", "writeback=1s,never", false, 0},
		{"", "disk writeback=5s", "writeback=1s,never", false, 1},
		{"", "disk sync=5ms", "sync=1ms,2ms", false, 0},
		{"alter t retention.ms=1h", "", "t.retention.ms=1s,2s", true, 0},
		{"alter t retention.ms=1h", "", "log.retention.ms=1s,2s", true, 0},
		{"topic u retention.ms=1h", "", "log.retention.ms=1s,2s", false, 1},
	} {
		text := "param sync=1ms\ntopic t\nproducer p linger=$sync\n" +
			c.before + "\nproduce p t a\n" + c.after
		plan, err := NewPlan(design(t, text, 1, c.factor, "acks=1,all"))
		if (err != nil) != c.rejected || (err == nil && len(plan.caveats) != c.caveats) {
			t.Errorf("%+v: got %+v, %v", c, plan, err)
		}
	}
}

func TestSeedsMatterButJobsDoNot(t *testing.T) {
	d := design(t, oneRecord, 4, "latency=1ms,20ms", "retention.ms=1h,2h")
	result := runDesign(t, d, 1)
	if diff := cmp.Diff(result, runDesign(t, d, 5)); diff != "" {
		t.Error(diff)
	}
	near := result.Cells[0].Estimate(measure("latency-p50"))
	far := result.Cells[2].Estimate(measure("latency-p50"))
	if near.Min == near.Max || near.Max >= 40 || far.Min < 40 {
		t.Errorf("latencies: %+v and %+v", near, far)
	}
	if !result.HasEffect(0) || result.HasEffect(1) {
		t.Error("only the latency should have an effect")
	}
}

func TestOutcomes(t *testing.T) {
	for _, c := range []struct {
		lastLine, measure string
		outcome           Outcome
		measured          int
	}{
		{"expect lost == 0", "lost", Passed, 1},
		{"expect lost == 1", "lost", Unmet, 1},
		{"wait lost == 1 within=1s", "lost", Failed, 0},
		{"kill broker-1 in 10s", "lost", Failed, 0},
		{"kill broker-1", "lost", Passed, 0},
		{"", "skipped", Passed, 0},
		{"produce p t b size=1500000", "latency-max", Passed, 0},
		{"", "latency-p99", Passed, 0},
		{"produce p t count=99", "latency-p99", Passed, 1},
	} {
		cell := runDesign(t, design(t, oneRecord+c.lastLine, 1), 1).Cells[0]
		e := cell.Estimate(measure(c.measure))
		if cell.Runs[0].Outcome != c.outcome || e.Measured != c.measured {
			t.Errorf("%+v: got %+v", c, cell.Runs[0])
		}
	}
}

func TestInterruptionKeepsWholeSeeds(t *testing.T) {
	plan, err := NewPlan(design(t, oneRecord, 100, "acks=0,1,all"))
	suite.NoError(t, err)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	result := plan.Run(ctx, 1, func(p Progress) {
		if p.Done == 7 {
			cancel()
		}
	})
	if result.Seeds() != 2 || result.Count(Passed) != 6 {
		t.Errorf("%d seeds and %d runs, want 2 and 6", result.Seeds(), result.Count(Passed))
	}
}

func TestUnfinishedOutageIsALowerBound(t *testing.T) {
	for steps, want := range map[string]bool{
		"kill 1\nsend p t b\nwait 2s":                        true,
		"producer q timeout=2s\nkill 1\nproduce q t b":       true,
		"kill 1 for 2s\nproduce p t b\nsend p t c\nwait 1ms": false,
	} {
		run := runDesign(t, design(t, oneRecord+steps, 1), 1).Cells[0].Runs[0]
		for _, name := range []string{"unavailability", "longest-stall"} {
			if got := run.Value(measure(name)); got.AtLeast != want || got.Number == 0 {
				t.Errorf("%q: %s is %+v", steps, name, got)
			}
		}
	}
}

func TestAScenarioChoosesItsMainMeasures(t *testing.T) {
	const text = "nodes 3 racks=a,b\nkill controller\nwait controller != none as=election"
	plan, err := NewPlan(design(t, text, 2, "variant=kafka-4,no-pre-vote"))
	suite.NoError(t, err)
	cell := plan.Run(t.Context(), 1, func(Progress) {}).Cells[0]
	isPositive := map[string]bool{}
	for _, m := range plan.Measures {
		if m.Main {
			isPositive[m.Name+" "+m.Unit] = cell.Estimate(m).Min > 0
		}
	}
	want := map[string]bool{
		"diverged records": false, "violated share": false, "cross-rack-bytes bytes": true,
		"election ms": true,
	}
	if diff := cmp.Diff(want, isPositive); diff != "" {
		t.Error(diff)
	}
}

func TestVaryingALinkPropertyNamesTheLinksThatKeepTheirOwn(t *testing.T) {
	const text = "bandwidth 1MB/s between=brokers\nwait healthy as=ready"
	plan, err := NewPlan(design(t, text, 1, "bandwidth=1MB/s,2MB/s"))
	suite.NoError(t, err)
	if len(plan.caveats) != 1 || !strings.Contains(plan.caveats[0], "line 1") {
		t.Errorf("the caveats are %q", plan.caveats)
	}
}
