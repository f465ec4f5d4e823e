package sim

import (
	"context"
	"fmt"

	"odradek/sim"
	"odradek/sim/explore"
	"odradek/sim/seedrun"
)

// reachCampaign is a workload on a fixed number of brokers.
type reachCampaign struct {
	Workload string `json:"workload"`
	Nodes    int    `json:"nodes"`
}

// String returns the flags of `sim run` that select the campaign.
func (c reachCampaign) String() string {
	return fmt.Sprintf("--workload %s --nodes %d", c.Workload, c.Nodes)
}

// reachRun is the result of one seed.
type reachRun struct {
	Seed uint64
	// Failure is empty if the run passed.
	Failure string
}

// reachMeasurement runs campaigns on an instrumented build.
type reachMeasurement struct {
	Source *reachSource
	// Runner is the result of reachSource.Build.
	Runner string
	// First and Last are the inclusive range of seeds.
	First, Last uint64
	// Jobs is the number of processes.
	Jobs int
	// Done is called after each run, by one goroutine at a time.
	Done func(reachCampaign, reachRun)
}

// Measure runs the seeds of a campaign. Failed runs count too.
func (m *reachMeasurement) Measure(ctx context.Context, c reachCampaign) (tally, error) {
	requests := func(yield func(seedrun.Request) bool) {
		for seed := m.First; ; seed++ {
			recipe := explore.Recipe{Seed: seed, Nodes: c.Nodes, Workload: c.Workload}
			if !yield(seedrun.Request{Recipe: recipe}) || seed == m.Last {
				return
			}
		}
	}
	tally := m.Source.newTally(c, seedRange{m.First, m.Last})
	err := seedrun.RunAll(ctx, m.Runner, m.Jobs, requests, func(result seedrun.Result) error {
		if result.KilledProcess() {
			return fmt.Errorf("run --seed %d %s: %s", result.Seed, c, result.Crash)
		}
		run := reachRun{Seed: result.Seed, Failure: failureOf(result)}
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
