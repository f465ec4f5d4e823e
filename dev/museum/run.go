package main

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"odradek/sim/explore"
	"odradek/sim/seedrun"
)

// runKind holds the options of `odradek sim run` other than the seed. If nodes is 0, the seed
// determines the number of nodes.
type runKind struct {
	nodes    int
	workload string
	// scenario is a scenario's name or campaign.NoScenario. If it is empty, the seed chooses.
	scenario string
	// rules is a comma-separated list of the rules whose violation counts as a detection. Empty means
	// all rules.
	rules string
}

// request returns the request for a seed with the given mutations enabled.
func (k runKind) request(seed uint64, cpuLimit time.Duration, numbers ...int) seedrun.Request {
	return seedrun.Request{Recipe: k.recipe(seed), CPULimitMs: cpuLimit.Milliseconds(),
		Mutations: numbers, Rules: k.ruleNames()}
}

func (k runKind) recipe(seed uint64) explore.Recipe {
	return explore.Recipe{Seed: seed, Nodes: k.nodes, Workload: k.workload, Scenario: k.scenario}
}

func (k runKind) ruleNames() []string {
	return strings.FieldsFunc(k.rules, func(c rune) bool { return c == ',' })
}

// detects reports whether a run failed by violating one of k.rules. An endless run does not count:
// large runs without a bug also come close to the CPU and heap limits.
func (k runKind) detects(result seedrun.Result) bool {
	if result.Verdict == "pass" || result.Verdict == "endless" {
		return false
	}
	return k.rules == "" || slices.Contains(k.ruleNames(), result.Rule)
}

// withAllRules returns a copy of k that accepts a violation of any rule as a detection.
func (k runKind) withAllRules() runKind {
	k.rules = ""
	return k
}

// defaultRun returns the default options of sim run.
func defaultRun() runKind { return runKind{workload: "mixed"} }

// String returns the corresponding flags of sim run.
func (k runKind) String() string {
	flags := fmt.Sprintf("--nodes %d --workload %s", k.nodes, k.workload)
	if k.scenario != "" {
		flags += " --scenario " + k.scenario
	}
	return flags
}

// runOnce runs one seed in a new process.
func runOnce(binary string, seed uint64, number int, runs runKind) (seedrun.Result, error) {
	runner := seedrun.NewRunner(context.Background(), binary)
	defer runner.Close()
	return runner.Run(runs.request(seed, runCPUMax, number))
}

// failure returns a one-line description of why a run did not pass.
func failure(r seedrun.Result) string {
	if r.Verdict == "fail" {
		return cmp.Or(summary(r.Reason), r.Verdict)
	}
	return r.Verdict + ": " + summary(r.Reason)
}
