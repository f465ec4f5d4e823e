package campaign_test

import (
	"slices"
	"strings"
	"testing"

	"odradek/dev/testkit/suite"
	"odradek/sim"
	"odradek/sim/campaign"
	"odradek/sim/fault"
	"odradek/sim/story"
)

// everyWorkload returns a run of each workload.
func everyWorkload(faults fault.Set) (runs []seedRun) {
	for i, workload := range campaign.Workloads() {
		c := sim.Config{Seed: uint64(i), Faults: faults, Swarm: true, Nodes: 3, Workload: workload}
		if workload == campaign.Model {
			c.Nodes = 1
		}
		runs = append(runs, seedRun{c, workload})
	}
	return runs
}

func TestRunWithoutFaultsRestartsNothing(t *testing.T) {
	suite.LongOnly(t)
	unregisters := seedRun{sim.Config{Seed: 2, Nodes: 3, Workload: campaign.Replication},
		"the admin would unregister brokers"}
	runAll(t, append(everyWorkload(0), unregisters), func(r *campaign.Result) {
		restarts := func(line string) bool { return strings.Contains(line, " restarts (") }
		if len(r.Report.Faults) > 0 || slices.ContainsFunc(r.Report.Story, restarts) {
			t.Errorf("%s%s", r.Report, strings.Join(r.Report.Story, "\n"))
		}
	})
}

func TestScenariosObeyDisabledFaults(t *testing.T) {
	suite.LongOnly(t)
	for _, disabled := range [][]fault.Kind{
		{fault.NodeKill, fault.DiskStall},
		{fault.DiskBitRot, fault.NodePowerLoss, fault.LinkPartition},
		{fault.NodeTerminate, fault.NodeClockJump},
	} {
		runAll(t, everyWorkload(campaign.Everything().Without(disabled...)), func(r *campaign.Result) {
			for _, f := range r.Report.Faults {
				if slices.Contains(disabled, f.Kind) {
					t.Errorf("seed %d injects the disabled %s", r.Report.Seed, f.Kind)
				}
			}
		})
	}
}

func TestDirectedFaultsAreCountedAndShown(t *testing.T) {
	suite.LongOnly(t)
	report := campaign.Do(sim.Config{Seed: 5, Nodes: 3, Workload: campaign.Failover, Record: true,
		Faults: fault.Set(0).With(fault.NodeKill, fault.LinkPartition)}).Report
	shown := map[string]int64{}
	for _, e := range story.Events(report.Recording) {
		kind, _, _ := strings.Cut(e.Text, " ")
		shown[kind]++
		if kind == fault.LinkPartition.String() && e.Until <= e.From {
			t.Errorf("%q has no duration", e.Text)
		}
	}
	if report.Failure != nil || len(report.Faults) != 2 {
		t.Fatal(report)
	}
	for _, f := range report.Faults {
		if f.Directed == 0 || f.Fired != shown[f.Kind.String()] {
			t.Errorf("%+v, but the timeline has %d", f, shown[f.Kind.String()])
		}
	}
}

func TestOnlyItsOwnWorkloadTakesCrashImagesWithoutFaults(t *testing.T) {
	suite.LongOnly(t)
	for workload, want := range map[string]bool{campaign.Mixed: false, campaign.CrashImages: true} {
		r := campaign.Do(sim.Config{Seed: 1, Workload: workload})
		if r.Report.Failure != nil || (r.CrashImages > 0) != want {
			t.Errorf("%s has %d crash images: %v", workload, r.CrashImages, r.Report)
		}
	}
}
