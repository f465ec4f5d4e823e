package campaign_test

import (
	"slices"
	"testing"
	"time"

	"odradek/dev/testkit/suite"
	"odradek/jepsen/check"
	"odradek/sim"
	"odradek/sim/campaign"
	"odradek/sim/fault"
)

// Observing does not change a run. A branch reaches an observed moment again, each effect fires
// there, and the branch's decisions replay it.
func TestBranchesFromAnObservedRun(t *testing.T) {
	suite.LongOnly(t)
	c := defaultConfig(7) // a seed with several shards
	c.Nodes, c.Workload = 3, campaign.Replication
	c.Faults = c.Faults.Without(fault.NodeAfterTransition) // so that only second events count
	result, observed := campaign.Observe(c)
	if result.Report.Hash != campaign.Do(c).Report.Hash {
		t.Fatal("observing changes the run")
	}
	i := slices.IndexFunc(observed.Features,
		func(f campaign.Feature) bool { return f.Name == "response: Produce" })
	if i < 0 || !observed.Features[i].Moment.InFaults {
		t.Fatal("no write was acknowledged in the fault phase")
	}
	if len(observed.Effects) != len(sim.Effects()) {
		t.Fatalf("the run allows only %v", observed.Effects)
	}
	at := observed.Features[i].Moment
	for _, effect := range observed.Effects {
		c.Replay, c.Branches = nil, []sim.Branch{{At: at.At, Seed: 1, Follow: time.Second, Quiet: true,
			Event: &sim.SecondEvent{After: at.Transition, Node: at.Node, Effect: effect.Name,
				Lasts: 100 * time.Millisecond}}}
		branch := campaign.Do(c)
		if branch.Verdict != check.Pass {
			t.Fatalf("%s: %s", effect.Name, branch.Report)
		}
		if fired(branch.Report) == 0 {
			t.Errorf("%s did not fire", effect.Name)
		}
		if effect.Name != "power-loss" {
			continue
		}
		if c.Replay = branch.Report.Decisions; campaign.Do(c).Report.Hash != branch.Report.Hash {
			t.Error("the decisions of a branch do not replay it")
		}
	}
}

// fired counts the faults that followed a transition.
func fired(r *sim.Report) int64 {
	for _, f := range r.Faults {
		if f.Kind == fault.NodeAfterTransition {
			return f.Fired
		}
	}
	return 0
}
