package campaign

import (
	"odradek/sim"
	"odradek/sim/campaign/internal/checks"
)

// Feature is something that a run has reached: a transition, a transition soon after a fault, or an
// abstract state of the cluster.
type Feature = checks.Feature

// Moment is an occurrence of a transition, from which a run can branch.
type Moment = checks.Moment

// Observation is what guided search needs to know about a run.
type Observation struct {
	// Features are those that the run reached after its last branch.
	Features []Feature
	// Effects are the second events that a branch of the run can inject.
	Effects []sim.Effect
}

// Observe is like Do, but also reports what the run reached. The run is the same.
func Observe(c sim.Config) (*Result, Observation) {
	var collector checks.Collector
	result, r := do(c, &collector)
	if r == nil {
		return result, Observation{}
	}
	return result, Observation{Features: collector.Features, Effects: r.harness.World.Effects()}
}
