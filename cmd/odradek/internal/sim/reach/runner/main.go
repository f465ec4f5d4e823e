package main

import (
	"encoding/json"
	"fmt"
	"os"

	"odradek/cmd/odradek/internal/gctune"
	"odradek/cmd/odradek/internal/sim/reach"
	"odradek/internal/base/branchcount"
	"odradek/sim"
	"odradek/sim/campaign"
)

func main() {
	gctune.SetGCPercent(gctune.SimulatorGCPercent)
	out := json.NewEncoder(os.Stdout)
	for {
		c := sim.Config{Faults: campaign.Everything(), Swarm: true, Intensity: 1}
		if _, err := fmt.Scanln(&c.Workload, &c.Nodes, &c.Seed); err != nil {
			return
		}
		report := campaign.Runner(c)
		run := reach.Run{Seed: c.Seed, Branches: branchcount.Take()}
		if report.Failure != nil {
			run.Failure = report.Failure.Error()
		}
		if out.Encode(run) != nil {
			return // the parent has exited
		}
	}
}
