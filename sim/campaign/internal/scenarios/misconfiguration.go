package scenarios

import (
	"errors"
	"regexp"

	"odradek/broker"
	"odradek/core/kafka"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
	"odradek/sim/server"
)

// misconfiguration is a change of settings with which a cluster member must fail to start.
type misconfiguration struct {
	name string
	edit func(*server.Config)
}

func misconfigurations(n *harness.Node) []misconfiguration {
	all := []misconfiguration{{"no cluster settings", func(c *server.Config) {
		c.Cluster, c.OnlyController = nil, false
	}}}
	// The remaining cases change the configured voter list. Skip them for a sole voter, and if the
	// metadata log may contain the voter set, which overrides the settings.
	if n.Run.Shape.DynamicQuorum || n.Run.Cluster.KRaftUpgradeRequested ||
		len(n.Quorum().Voters()) < 2 {
		return all
	}
	self := []kafka.BrokerID{n.ID}
	return append(all,
		misconfiguration{"no voter list", func(c *server.Config) { c.Cluster, c.Joins = self, true }},
		misconfiguration{"itself as the only voter", func(c *server.Config) {
			c.Cluster, c.Joins = self, false
		}},
		misconfiguration{"another voter list", func(c *server.Config) {
			c.Cluster, c.Joins = []kafka.BrokerID{n.ID, 998, 999}, false
		}})
}

// StartMisconfigured restarts a node with each misconfiguration in turn, expecting startup to fail,
// and then with its correct settings.
func StartMisconfigured(r *harness.Run) {
	draw := chance.New(r.Shape.Seed, "mistakes")
	r.AwaitQuorum()
	n := r.Cluster.All[draw.Below(uint64(len(r.Cluster.All)))]
	if n.Quorum() == nil {
		return
	}
	mistakes := misconfigurations(n)
	n.TakeDown()
	if draw.OneIn(2) {
		dropRecordedMembership(n)
	}
	n.HaltCauses.Misconfigured = true
	for _, m := range mistakes {
		expectStartupError(n, m)
	}
	n.HaltCauses.Misconfigured = false
	n.ComeBack()
	r.AwaitReplicas()
}

// dropRecordedMembership removes the odradek.* keys from meta.properties, to simulate a directory
// in which no quorum membership is recorded.
func dropRecordedMembership(n *harness.Node) {
	text, _ := n.Disk().Contents("meta.properties")
	n.Disk().Put("meta.properties", regexp.MustCompile(`(?m)^odradek\..*\n`).ReplaceAll(text, nil))
}

func expectStartupError(n *harness.Node, m misconfiguration) {
	r := n.Run
	restore, err := n.Reconfigure(m.edit)
	if err != nil || r.World.Failure() != nil {
		return // the settings are already invalid, so there is no startup to check
	}
	defer restore()
	n.Note("is started with", m.name)
	n.Start()
	r.World.RunWhile(r.World.Now().Plus(harness.ClusterSetupTime), n.Up)
	if n.Up() || !errors.Is(n.LastWord(), broker.ErrMembership) {
		r.Violation("R-MemberStaysInQuorum",
			"A member refuses settings that separate it from its quorum.",
			n.Name(), "it is started with %s, and does not refuse that (last error: %v)", m.name,
			n.LastWord())
	}
}
