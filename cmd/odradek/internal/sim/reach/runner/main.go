package main

import (
	"encoding/json"
	"fmt"
	"os"

	"odradek/cmd/internal/explore"
	"odradek/cmd/odradek/internal/cli/gctune"
	"odradek/cmd/odradek/internal/sim/reach"
	"odradek/internal/testing/branchcount"
	"odradek/sim/campaign"
)

func main() {
	gctune.SetGCPercent(gctune.SimulatorGCPercent)
	out := json.NewEncoder(os.Stdout)
	for {
		var r explore.Recipe
		if _, err := fmt.Scanln(&r.Workload, &r.Nodes, &r.Seed); err != nil {
			return
		}
		report := campaign.Runner(r.Config())
		run := reach.Run{Seed: r.Seed, Branches: branchcount.Take()}
		if report.Failure != nil {
			run.Failure = report.Failure.Error()
		}
		if out.Encode(run) != nil {
			return // the parent has exited
		}
	}
}
