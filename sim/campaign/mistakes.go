package campaign

import (
	"bytes"
	"errors"
	"slices"

	"odradek/broker"
	"odradek/core/kafka"
	"odradek/sim/chance"
	"odradek/sim/server"
	"odradek/sim/trace"
)

// mistakesOneIn is how many cluster runs there are for each in which an operator restarts a member
// with wrong settings.
const mistakesOneIn = 4

// mistake is a change of settings that a member has to refuse.
type mistake struct {
	name string
	edit func(*server.Config)
}

func (n *node) possibleMistakes() []mistake {
	all := []mistake{{"no cluster settings", func(c *server.Config) {
		c.Cluster, c.OnlyController = nil, false
	}}}
	// A log that contains the voter set overrides the settings.
	if n.run.shape.joins || n.run.votersInLog || len(n.Quorum().Voters()) < 2 {
		return all
	}
	self := []kafka.BrokerID{n.ID}
	return append(all,
		mistake{"no voter list", func(c *server.Config) { c.Cluster, c.Joins = self, true }},
		mistake{"itself as the only voter", func(c *server.Config) { c.Cluster, c.Joins = self, false }},
		mistake{"another voter list", func(c *server.Config) {
			c.Cluster, c.Joins = []kafka.BrokerID{n.ID, 998, 999}, false
		}})
}

// startMisconfigured restarts a member with each mistake, and then with its own settings.
func (r *Run) startMisconfigured() {
	draw := chance.New(r.shape.seed, "mistakes")
	if r.shape.nodes < 2 || r.world.Failure() != nil || r.cluster.refused() ||
		!draw.OneIn(mistakesOneIn) {
		return
	}
	r.awaitAgreement()
	n := r.cluster.all[draw.Below(uint64(len(r.cluster.all)))]
	if n.Quorum() == nil {
		return
	}
	mistakes := n.possibleMistakes()
	n.KeepDown()
	n.Kill()
	if draw.OneIn(2) {
		n.dropRecordedMembership()
	}
	n.causes.misconfigured = true
	for _, m := range mistakes {
		n.mustRefuse(m)
	}
	n.causes.misconfigured = false
	n.ComeBack()
	r.awaitReplicas()
}

// dropRecordedMembership leaves meta.properties as releases before the odradek.* keys wrote it.
func (n *node) dropRecordedMembership() {
	text, _ := n.Disk().Contents("meta.properties")
	text, _, _ = bytes.Cut(text, []byte("odradek."))
	n.Disk().Put("meta.properties", slices.Clone(text))
}

func (n *node) mustRefuse(m mistake) {
	r := n.run
	restore, err := n.Reconfigure(m.edit)
	if err != nil || r.world.Failure() != nil {
		return // with this run's other settings, the mistake does not even load
	}
	defer restore()
	r.world.Trace().Alarm(trace.Note{At: r.world.Now(), Who: n.Name(), Kind: "is started with",
		Subject: m.name})
	n.Start()
	r.world.RunWhile(r.world.Now().Plus(clusterSetupLasts), n.Up)
	if n.Up() || !errors.Is(n.LastWord(), broker.ErrMembership) {
		r.breaks("R-MemberStaysInQuorum", "A member refuses settings that separate it from its quorum.",
			n.Name(), "it is started with %s, and does not refuse that (last error: %v)", m.name,
			n.LastWord())
	}
}
