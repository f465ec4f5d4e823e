package campaign

import (
	"odradek/jepsen/check"
	"odradek/sim"
	"odradek/sim/campaign/internal/coverage"
	"odradek/sim/campaign/internal/groupfuzz"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/campaign/internal/txn"
	"odradek/sim/chance"
	"odradek/sim/fault"
)

// Result is what a run came to.
type Result struct {
	Report *sim.Report
	// Verdict is that of the history and of the run as a whole.
	Verdict check.Result
	// Open says what keeps an undecided run from a pass.
	Open []string
	// Shape says what the run was made of.
	Shape string
	// Operations is how many operations the history has.
	Operations int
	// Activity is how busy the clients were while faults fired.
	Activity Activity
	// Searched is how much of the history had a second opinion.
	Searched check.Searched
}

// Activity measures how busy the clients of a run were during its fault phase.
type Activity = harness.Activity

// Do makes the run of a config. The same config gives the same result.
func Do(c sim.Config) *Result {
	s := shape.Draw(c.Seed, c.Workload)
	s.SetNodes(c.Nodes)
	s.DrawTraits()
	groupfuzz.Draw(s)
	txn.Draw(s)
	s.DrawCoordinatorTopics()
	if !c.Faults.Has(fault.DiskBitRot) {
		s.NoBitFlips, s.BitRotAtRest = true, 0
	}
	c.Faults = s.Faults(s.LimitTransitions(c.Faults))
	r, err := compose(c, s)
	if err != nil {
		return &Result{Verdict: check.Fail, Report: &sim.Report{Seed: c.Seed,
			Failure: &sim.Failure{Who: "campaign", Reason: err.Error()}}}
	}
	return r.execute()
}

// Runner is Do for sim.Shrink and sim.RunTwice: an undecided run counts as
// failed.
func Runner(c sim.Config) *sim.Report {
	result := Do(c)
	if result.Verdict == check.Undecided && result.Report.Failure == nil {
		result.Report.Failure = &sim.Failure{Who: "check", Reason: "undecided: " + result.Open[0]}
	}
	return result.Report
}

// Everything are the faults of a usual run. Only some shapes use bit rot.
func Everything() fault.Set { return fault.Everything().With(fault.DiskBitRot) }

// NodesOf is how many brokers the run of a seed has where nobody says: one in most runs, which are
// the fastest and go through what a cluster has no part in; three or five in the others.
func NodesOf(seed uint64) int {
	draw := chance.New(seed, "nodes")
	switch {
	case !draw.OneIn(8):
		return 1
	case !draw.OneIn(4):
		return 3
	}
	return 5
}

// MustHappen returns the coverage sites that a campaign must hit, named as in sim.Report.Sites.
func MustHappen() []string { return coverage.MustHappen() }
