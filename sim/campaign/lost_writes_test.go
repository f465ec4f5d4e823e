package campaign_test

import (
	"testing"

	"odradek/dev/testkit/suite"
	"odradek/sim"
	"odradek/sim/campaign"
	"odradek/sim/fault"
)

// A standalone node serves no foreign batch, and backups repair it.
func TestLostWritesOnOneNode(t *testing.T) {
	var runs []seedRun
	for seed := range suite.Size[uint64](2, 20) {
		c := defaultConfig(1 + seed)
		c.Workload = campaign.LostWrites
		c.Nodes = 1
		runs = append(runs, seedRun{c, "one node"})
	}
	runAll(t, runs, func(*campaign.Result) {})
}

// A cluster survives a disk that loses and misdirects writes.
func TestLostWrites(t *testing.T) {
	suite.LongOnly(t)
	config := func(seed uint64) sim.Config {
		c := defaultConfig(seed)
		c.Workload = campaign.LostWrites
		return c
	}
	runs := firstSeeds(10, config)
	// In these, producers expire within 200 ms.
	for _, seed := range []uint64{116, 792} {
		runs = append(runs, seedRun{config(seed), "regression"})
	}
	hits := map[string]int64{}
	runAll(t, runs, func(r *campaign.Result) {
		for _, f := range r.Report.Faults {
			hits[f.Kind.String()] += f.Fired
		}
		for _, site := range r.Report.Sites {
			hits[site.Name] += int64(site.Hit)
		}
	})
	for _, name := range []string{fault.DiskLostWrite.String(), fault.DiskMisdirectedWrite.String(),
		"campaign: a lost or misdirected write becomes visible"} {
		if hits[name] == 0 {
			t.Errorf("never happened: %s", name)
		}
	}
}
