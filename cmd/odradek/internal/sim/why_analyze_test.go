package sim

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/sim"
	"odradek/sim/fault"
	"odradek/sim/trace"
)

// The toy's store is corrupted if it is killed in [migrationFrom, migrationTo).
const (
	migrationFrom = kafka.Instant(4 * time.Second)
	migrationTo   = migrationFrom + kafka.Instant(200*time.Millisecond)
	toyEnd        = kafka.Instant(10 * time.Second)
)

// toy is a world with a known cause of failure. A writer and a reader perform operations, and
// verdict returns the rule that is violated at the end, or "".
type toy struct {
	verdict func(killedInMigration, written bool) string
}

func losesWrites(killed, written bool) string {
	if killed && written {
		return "no-loss"
	}
	return ""
}

func (y toy) run(c sim.Config) *sim.Report {
	w := sim.New(c)
	store := w.AddNode("store", 1, func(*env.World) {})
	written := false
	for i, name := range []string{"writer", "reader"} {
		w.AddClient(name, func(e *env.World) {
			e.Loop.Spawn("operate", func(t *task.Task) {
				for {
					if _, wanted := w.Plan().Draw(fault.Operation, 1+i); wanted && name == "writer" {
						written = true
					}
					t.Sleep(700 * time.Millisecond)
				}
			})
		})
	}
	w.Unleash(store)
	w.RunUntil(toyEnd)
	killed := false
	for _, n := range w.Trace().Alarms() {
		killed = killed || n.Kind == fault.NodeKill.String() && within(n.At, migrationFrom, migrationTo)
	}
	if rule := y.verdict(killed, written); rule != "" {
		w.FailWith(&sim.Failure{Who: "checker", Rule: rule, Reason: rule})
	}
	return w.Close()
}

// firstFailure returns the first seed that violates no-loss.
func (y toy) firstFailure(t *testing.T, runs int) (*sim.Report, whyOptions) {
	t.Helper()
	faults := fault.Set(0).With(fault.NodeKill, fault.NodePause, fault.NodeClockJump, fault.DiskStall)
	for seed := range uint64(1000) {
		c := sim.Config{Seed: seed, Faults: faults, Record: true}
		if r := y.run(c); r.Failure != nil && r.Failure.Rule == "no-loss" {
			return r, whyOptions{Run: y.run, Config: c, Runs: runs, Jobs: 1}
		}
	}
	t.Fatal("no seed fails")
	return nil, whyOptions{}
}

func TestFindsTheCause(t *testing.T) {
	failed, options := toy{losesWrites}.firstFailure(t, 400)
	kill := failed.Decisions[slices.IndexFunc(failed.Decisions, func(d fault.Decision) bool {
		return d.Kind == fault.NodeKill && d.At >= migrationFrom
	})]
	a := analyze(t.Context(), failed, options)
	t.Log(a)
	if len(a.Rises) != 1 {
		t.Fatalf("got rises %+v, want one", a.Rises)
	}
	if r := a.Rises[0]; r.From.At != kill.At || r.To.At != kill.At+1 ||
		r.From.Likelihood() > 300 || r.To.Likelihood() != certain || r.Cause != "node.kill on store" {
		t.Errorf("got rise %+v, want one to 100%% at the kill at %d", r, kill.At)
	}
	want := &whyNeeds{Minimal: true, Clients: []string{"writer"}, ClientsBefore: 2,
		Repeats: whyPoint{Runs: repeatsMax, Same: repeatsMax},
		Faults: []whyFault{{fault.NodeKill, kill.At, kill.At, "store", "node.kill",
			whyPoint{At: kill.At, Runs: repeatsMax, Same: repeatsMax},
			whyPoint{At: kill.At, Runs: repeatsMax}}}}
	for _, f := range failed.Faults {
		want.FaultsBefore += int(f.Planned)
	}
	if diff := cmp.Diff(want, a.Needs); diff != "" {
		t.Errorf("needs (-want +got):\n%s", diff)
	}
	if line := "A " + "   " + formatInstant(kill.At) + "  store: node.kill (kill -9)"; a.Runs != 400 ||
		!strings.Contains(a.String(), line) {
		t.Errorf("want 400 runs and %q, got %d runs and:\n%s", line, a.Runs, a)
	}
}

func TestFailureThatTheConfigurationCauses(t *testing.T) {
	failed, options := toy{func(bool, bool) string { return "no-loss" }}.firstFailure(t, 200)
	a := analyze(t.Context(), failed, options)
	if len(a.Rises) > 0 || !a.Needs.Minimal || len(a.Needs.Faults)+len(a.Needs.Clients) > 0 {
		t.Errorf("got rises %+v and needs %+v, want none", a.Rises, a.Needs)
	}
	for _, want := range []string{"is likely from the start", "has 0 of the run's", "24 of 24"} {
		if text := strings.Join(strings.Fields(a.String()), " "); !strings.Contains(text, want) {
			t.Errorf("%q is missing from:\n%s", want, a)
		}
	}
}

func TestOtherFailuresAreCountedSeparately(t *testing.T) {
	failed, options := toy{func(killed, _ bool) string {
		return map[bool]string{true: "no-loss", false: "no-delay"}[killed]
	}}.firstFailure(t, 200)
	a := analyze(t.Context(), failed, options)
	others := 0
	for _, p := range a.Points {
		if others += p.Other; p.Same+p.Other != p.Runs {
			t.Errorf("point %+v has runs that passed", p)
		}
	}
	if !slices.Equal(a.Others, []whyCount{{"no-delay", others}}) || len(a.Rises) != 1 ||
		len(a.Needs.Faults) != 1 {
		t.Errorf("want %d of no-delay, one rise and one fault, got:\n%s", others, a)
	}
}

// An analysis that is interrupted at any point equals one with that many runs and other jobs.
func TestResultDependsOnlyOnRuns(t *testing.T) {
	failed, options := toy{losesWrites}.firstFailure(t, 1000)
	for _, stopAt := range []int{1, 30, 128, 129, 133, 140, 170, 350} {
		ctx, cancel := context.WithCancel(t.Context())
		parallel := options
		parallel.Jobs = 5
		parallel.Progress = func(runs int) {
			if runs >= stopAt {
				cancel()
			}
		}
		got := analyze(ctx, failed, parallel)
		cancel()
		serial := options
		serial.Runs = got.Runs
		want := analyze(t.Context(), failed, serial)
		if diff := cmp.Diff(want, got); diff != "" || got.String() != want.String() {
			t.Errorf("after %d runs (-serial +parallel):\n%s", got.Runs, diff)
		}
		if got.Runs > stopAt+parallel.Jobs {
			t.Errorf("interrupted after %d runs, but used %d", stopAt, got.Runs)
		}
	}
}

func TestCauseCountsEqualFaults(t *testing.T) {
	w := &describer{original: &sim.Report{Names: []string{"a", "b"}, Recording: &trace.Recording{},
		Decisions: []fault.Decision{{Kind: fault.NodeKill, Node: 1, Value: 1},
			{Kind: fault.DiskLostPages, Value: 2}, {Kind: fault.DiskLostPages, Value: 3}}}}
	if got, want := w.cause(0, 1), "disk.lost-pages on a (2 times), node.kill on b"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestInterruptedAtOnce(t *testing.T) {
	failed, options := toy{losesWrites}.firstFailure(t, 100)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	a := analyze(ctx, failed, options)
	if a.Runs != 0 || a.Needs != nil || !strings.Contains(a.String(), "unknown") {
		t.Errorf("got %+v:\n%s", a, a)
	}
}

func TestBranchKeepsEarlierBranches(t *testing.T) {
	c := sim.Config{Branches: []sim.Branch{{At: 1, Seed: 1}, {At: 5, Seed: 2}, {At: 9, Seed: 3}}}
	got := branched(c, sim.Branch{At: 5, Seed: 4}).Branches
	if want := []sim.Branch{{At: 1, Seed: 1}, {At: 5, Seed: 4}}; !slices.Equal(got, want) ||
		c.Branches[1].Seed != 2 {
		t.Errorf("got %v, want %v and an unchanged original %v", got, want, c.Branches)
	}
}

func TestFewRunsGiveNoConclusion(t *testing.T) {
	for _, y := range []toy{{losesWrites}, {func(bool, bool) string { return "no-loss" }}} {
		for _, runs := range []int{1, stepRuns - 1} {
			failed, options := y.firstFailure(t, runs)
			a := analyze(t.Context(), failed, options)
			if len(a.Rises) > 0 || !strings.HasSuffix(a.when(), "too few for a conclusion; use more runs.") {
				t.Errorf("after %d runs:\n%s", runs, a)
			}
		}
	}
}

// Under new latencies this toy fails in half of its runs, whatever their faults.
func TestFaultThatOnlyShiftsTimingIsNotConfirmed(t *testing.T) {
	failed, options := toy{losesWrites}.firstFailure(t, 300)
	options.Run = func(c sim.Config) *sim.Report {
		return toy{func(killed, written bool) string {
			if c.Replay != nil && len(c.Branches) > 0 {
				killed = c.Branches[0].Seed%2 == 0
			}
			return losesWrites(killed, written)
		}}.run(c)
	}
	a := analyze(t.Context(), failed, options)
	if !a.Needs.Minimal || !strings.HasPrefix(a.Needs.Faults[0].evidence(), "Not confirmed") {
		t.Error(a)
	}
}
