package campaign

import (
	"errors"

	"odradek/core/metadata/config"
	"odradek/jepsen/check"
	"odradek/sim"
	"odradek/sim/campaign/internal/checks"
	"odradek/sim/campaign/internal/clients"
	"odradek/sim/campaign/internal/groups"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/requests"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/chance"
	"odradek/sim/fault"
)

// Result is the outcome of a run.
type Result struct {
	Report *sim.Report
	// Verdict combines the history checks with any other failure of the run.
	Verdict check.Result
	// Open explains why the run is undecided.
	Open []string
	// Shape describes the run's configuration.
	Shape string
	// Scenario is the name of the run's scenario, or "".
	Scenario string
	// Operations is the number of operations in the history.
	Operations int
	// Activity is how busy the clients were while faults fired.
	Activity Activity
	// Searched is how much of the history the linearizability search covered.
	Searched check.Searched
	// CrashImages is the number of crash images that the run has recovered.
	CrashImages int
	// Moves is the number of replica moves that the controller has started in the workload Healing.
	Moves int
}

// Activity measures how busy the clients of a run were during its fault phase.
type Activity = harness.Activity

// Do executes one run. The same config gives the same result.
func Do(c sim.Config) *Result {
	result, _ := do(c, nil)
	return result
}

// do executes one run. collector may be nil. The Run is nil if its settings are invalid.
func do(c sim.Config, collector *checks.Collector) (*Result, *Run) {
	c.Nodes = nodeCount(c)
	fixed, err := fixedSettings(c)
	if err != nil && !errors.Is(err, ErrUnsafeSetting) {
		return rejected(c, err), nil
	}
	s, scenario, err := chooseScenario(c, fixed)
	if err != nil {
		return rejected(c, err), nil
	}
	c.Faults = s.Faults(s.LimitTransitions(s.VariantFaults(c.Faults)))
	c.Swarm = c.Swarm && s.Variant == ""
	r, err := compose(c, s)
	if err != nil {
		return rejected(c, err), nil
	}
	r.scenario = scenario
	checks.WatchTransitions(r.harness, c.Branches, collector)
	images := r.takeCrashImages(c.Workload, s.Disabled)
	result := r.execute()
	result.CrashImages = images.Images
	return result, r
}

// drawShape chooses the configuration of a run.
func drawShape(c sim.Config, seed uint64, workload, scenario string,
	fixed []config.Entry) *shape.Shape {
	s := shape.Draw(seed, workload, fixed...)
	s.Scenario = scenario
	s.SetNodes(c.Nodes)
	s.ApplyVariant()
	s.DrawTraits()
	s.DrawHealer()
	s.DrawTiering()
	groups.DrawFuzzers(s)
	clients.DrawTransactions(s)
	groups.DrawQueues(s)
	s.DrawCoordinatorTopics()
	s.DrawStreams()
	requests.Draw(s)
	s.DrawLifetimes()
	s.ApplyFixed()
	s.Disable(Everything() &^ c.Faults)
	return s
}

// rejected returns the result of a run whose options are invalid.
func rejected(c sim.Config, err error) *Result {
	failure := &sim.Failure{Who: "campaign", Reason: err.Error()}
	return &Result{Verdict: check.Fail, Report: &sim.Report{Seed: c.Seed, Failure: failure}}
}

// Runner adapts Do for sim.Shrink and sim.RunTwice. It reports an undecided run as failed.
func Runner(c sim.Config) *sim.Report {
	result := Do(c)
	if result.Verdict == check.Undecided && result.Report.Failure == nil {
		result.Report.Failure = &sim.Failure{Who: "check", Reason: "undecided: " + result.Open[0]}
	}
	return result.Report
}

// Everything returns the default set of faults. Only some shapes use the optional kinds.
func Everything() fault.Set {
	return fault.Everything().With(fault.DiskBitRot, fault.DiskErrorAtCallSite, fault.NodeLateMessage,
		fault.DiskLostWrite, fault.DiskMisdirectedWrite)
}

// NodesOf returns a seed's default broker count. Most runs have three or five. The others have one,
// which is faster and covers the single-node cases.
func NodesOf(seed uint64) int {
	draw := chance.New(seed, "nodes")
	switch percent := draw.Below(100); {
	case percent < 45:
		return 1
	case percent < 90:
		return 3
	}
	return 5
}

// NodesFor is like NodesOf, but gives the workload Healing four to nine brokers.
func NodesFor(workload string, seed uint64) int {
	if workload != Healing {
		return NodesOf(seed)
	}
	draw := chance.New(seed, "nodes")
	counts := []int{4, 4, 4, 5, 5, 5, 6, 6, 6, 7, 8, 9}
	return counts[draw.Below(uint64(len(counts)))]
}

// MustHappen returns the coverage sites that a campaign must hit, named as in sim.Report.Sites.
func MustHappen() []string { return harness.MustHappen() }
