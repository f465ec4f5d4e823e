package main

import "odradek/sim/explore"

// searchMethod is a way to choose runs. A value serves one search.
type searchMethod struct {
	Name string
	// Next returns the next run.
	Next func() explore.Recipe
	// Add receives each run's outcome. If it is nil, runs do not collect coverage.
	Add func(explore.Recipe, explore.Outcome)
}

// seedsPerDraw separates the plain seeds of different draws.
const seedsPerDraw = 1_000_000

// seedsMethod returns the method that runs consecutive seeds, on each target in turn. It never runs
// the low seeds that screen mutants.
func seedsMethod(draw uint64, targets []explore.Target) searchMethod {
	runs := 0
	return searchMethod{Name: "seeds", Next: func() explore.Recipe {
		target := targets[runs%len(targets)]
		runs++
		return explore.Recipe{Seed: (draw+1)*seedsPerDraw + uint64(runs), Nodes: target.Nodes,
			Workload: target.Workload}
	}}
}

// exploreMethod returns the method of `odradek sim explore`, with an empty corpus.
func exploreMethod(draw uint64, targets []explore.Target) searchMethod {
	e := explore.New(explore.Options{Seed: draw, Targets: targets})
	return searchMethod{Name: "explore", Next: e.Next, Add: e.Add}
}
