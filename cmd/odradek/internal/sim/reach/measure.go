package reach

import (
	"context"
	"fmt"

	"odradek/cmd/internal/explore"
	"odradek/cmd/internal/seedrun"
	"odradek/sim"
)

// Campaign is a workload on a fixed number of brokers.
type Campaign struct {
	Workload string `json:"workload"`
	Nodes    int    `json:"nodes"`
}

// String returns the flags of `sim run` that select the campaign.
func (c Campaign) String() string {
	return fmt.Sprintf("--workload %s --nodes %d", c.Workload, c.Nodes)
}

// Run is the result of one seed.
type Run struct {
	Seed uint64
	// Failure is empty if the run passed.
	Failure string
}

// Measurement runs campaigns on an instrumented build.
type Measurement struct {
	Source *Source
	// Runner is the result of Source.Build.
	Runner string
	// First and Last are the inclusive range of seeds.
	First, Last uint64
	// Jobs is the number of processes.
	Jobs int
	// Done is called after each run, by one goroutine at a time.
	Done func(Campaign, Run)
}

// Measure runs the seeds of a campaign. Failed runs count too.
func (m *Measurement) Measure(ctx context.Context, c Campaign) (Tally, error) {
	requests := func(yield func(seedrun.Request) bool) {
		for seed := m.First; ; seed++ {
			recipe := explore.Recipe{Seed: seed, Nodes: c.Nodes, Workload: c.Workload}
			if !yield(seedrun.Request{Recipe: recipe}) || seed == m.Last {
				return
			}
		}
	}
	tally := m.Source.newTally(c, Seeds{m.First, m.Last})
	err := seedrun.RunAll(ctx, m.Runner, m.Jobs, requests, func(result seedrun.Result) error {
		if result.KilledProcess() {
			return fmt.Errorf("run --seed %d %s: %s", result.Seed, c, result.Crash)
		}
		run := Run{Seed: result.Seed, Failure: failureOf(result)}
		tally.Runs++
		if run.Failure != "" {
			tally.Failed++
		}
		for _, n := range result.Branches {
			tally.Reached[m.Source.Branches[n].ID]++
		}
		m.Done(c, run)
		return nil
	})
	return tally, err
}

// failureOf describes a run's failure as campaign.Runner does, or returns "" if the run passed.
func failureOf(result seedrun.Result) string {
	if result.Verdict == "undecided" {
		failure := &sim.Failure{Who: "check", Reason: "undecided: " + result.Reason}
		return failure.Error()
	}
	return result.Reason
}
