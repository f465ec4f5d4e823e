package sim

import (
	"context"
	"strings"
	"testing"

	"odradek/cmd/internal/cli"
	"odradek/sim"
	"odradek/sim/campaign"
	"odradek/sim/fault"
)

// The replay command has every flag that changes the course of a run.
func TestReplayCommandKeepsFlags(t *testing.T) {
	r := selection{nodes: 3, workload: "failover", without: "disk.full,node.kill", intensity: 0,
		settings: []string{"log.roll.ms=5"}, unsafe: true}
	want := "odradek sim run --seed 7 --nodes 3 --workload failover " +
		"--without disk.full,node.kill --intensity 0 --set log.roll.ms=5 --unsafe"
	if got := r.replay(7); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestReplayCommandKeepsDecisions(t *testing.T) {
	r := simRun{selection: selection{file: "f.json"}, decisions: "d.txt"}
	if got, want := r.command(), "odradek sim run --replay f.json --decisions d.txt"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAnInterruptEndsShrinking(t *testing.T) {
	var output strings.Builder
	r := simRun{console: cli.NewConsole(), out: checkedWriter{to: &output}}
	r.console.Err = &output
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	r.printShrunk(ctx, &runResult{result: &campaign.Result{Report: &sim.Report{
		Failure: &sim.Failure{}, Decisions: []fault.Decision{{Kind: fault.NodeKill, Value: 1}}}}})
	if text := output.String(); !strings.Contains(text, "stopped early") ||
		!strings.Contains(text, "1 of 1 decisions, found in 0 runs") {
		t.Error(text)
	}
}
