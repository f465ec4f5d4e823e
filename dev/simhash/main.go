package main

import (
	"context"
	"fmt"
	"log"
	"os"

	"odradek/lab/player"
	"odradek/lab/scenario"
	"odradek/sim"
	"odradek/sim/campaign"
)

func main() {
	log.SetFlags(0)
	for _, c := range runs() {
		c.Faults = campaign.Everything()
		c.Swarm = true
		report := campaign.Runner(c)
		if report.Failure != nil {
			log.Fatal(report)
		}
		fmt.Println(report.Hash, c.Workload, "seed", c.Seed, "nodes", report.Nodes, c.Settings)
	}
	for _, name := range os.Args[1:] {
		if err := play(name); err != nil {
			log.Fatal(err)
		}
	}
}

// runs returns a run of each workload, and for each codec one in which the broker uses it.
func runs() (all []sim.Config) {
	for i, workload := range campaign.Workloads() {
		c := sim.Config{Seed: uint64(1 + i), Workload: workload}
		switch workload {
		case campaign.Mixed, campaign.Replication, campaign.Failover:
			c.Nodes = 3
		case campaign.Healing:
			c.Nodes = 5
		}
		all = append(all, c)
	}
	for i, codec := range []string{"gzip", "snappy", "lz4", "zstd"} {
		all = append(all, sim.Config{Seed: uint64(41 + i), Workload: campaign.Mixed,
			Settings: []string{"compression.type=" + codec}})
	}
	return all
}

func play(name string) error {
	text, err := os.ReadFile(name)
	if err != nil {
		return err
	}
	file, err := scenario.Parse(name, string(text), nil)
	if err != nil {
		return err
	}
	result, err := player.Play(context.Background(), file, player.Options{})
	if err != nil {
		return err
	}
	if result.Outcome != player.Passed {
		return fmt.Errorf("%s: %s", name, result.Summary())
	}
	fmt.Println(result.Hash, name)
	return nil
}
