package campaign

import (
	"testing"
	"time"

	"odradek/core/metadata/config"
	"odradek/sim"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/fault"
)

// violatedRule starts a run without random faults, applies do to its broker, and returns the rule
// that then fails, or "".
func violatedRule(t *testing.T, s *shape.Shape, do func(*harness.Node)) string {
	t.Helper()
	r, err := compose(sim.Config{Seed: s.Seed}, s)
	if err != nil {
		t.Fatal(err)
	}
	defer r.harness.Release()
	r.setup()
	do(r.harness.Cluster.Brokers[0])
	r.harness.World.RunFor(50 * time.Millisecond)
	if failure := r.harness.World.Close().Failure; failure != nil {
		return failure.Rule
	}
	return ""
}

func TestUndeclaredFaultFailsTheRun(t *testing.T) {
	for name, inject := range map[string]func(*harness.Node){
		"kill":     func(n *harness.Node) { n.Kill() },
		"shutdown": func(n *harness.Node) { n.Stop() },
		"pause":    func(n *harness.Node) { n.Pause() },
		"clock":    func(n *harness.Node) { n.JumpClock(time.Hour) },
		"stall":    func(n *harness.Node) { n.Disk().Stall() },
		"removal":  func(n *harness.Node) { n.Disk().RemoveAll("meta.properties") },
		"cut": func(n *harness.Node) {
			n.Run.World.PartitionLink(n.Node.Node, n.Run.Actors()[0].Node)
		},
		"another kind": func(n *harness.Node) { n.Run.WithFaults(n.PowerLoss, fault.NodeKill) },
	} {
		if rule := violatedRule(t, shape.Draw(1, Replication), inject); rule != "faults-declared" {
			t.Errorf("%s violates %q", name, rule)
		}
	}
}

func TestOverriddenSettingFailsTheRun(t *testing.T) {
	fixed := config.Entry{Name: "log.roll.ms", Value: "500"}
	for _, where := range []string{"node", "topic"} {
		s := shape.Draw(1, Replication, fixed)
		if where == "topic" {
			s.ApplyFixed()
			s.Topics[0].Settings = []config.Entry{{Name: config.SegmentMs, Value: "100"}}
		}
		if rule := violatedRule(t, s, func(*harness.Node) {}); rule != "settings-in-force" {
			t.Errorf("an override on the %s violates %q", where, rule)
		}
	}
}
