package checks

import (
	"odradek/core/kafka"
	"odradek/internal/simkit/invariants"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
)

// UncleanTopic is exempt from the invariants: its scenario loses committed records on purpose.
const UncleanTopic = "unclean"

// StartInvariants checks a cluster's invariants for the rest of the run, and keeps power losses
// from destroying the last copy of a committed record. It returns nil for a single node.
func StartInvariants(r *harness.Run) *invariants.Checker {
	if r.Shape.Nodes < 2 {
		return nil
	}
	config := invariants.Config{
		World:               r.World,
		ExemptTopic:         UncleanTopic,
		CoordinatorReplicas: coordinatorReplicas(r.Shape),
		MinISR:              r.Shape.FixedMinISR(),
		LostLogDir:          func(id kafka.BrokerID) bool { return r.Cluster.Node(id).LostLogDir },
		Unmounted: func(id kafka.BrokerID) bool {
			n := r.Cluster.Node(id)
			return n.Quorum() != n.Node.Quorum() // the harness hides the quorum of such a node
		},
	}
	for _, n := range r.Cluster.All {
		config.Nodes = append(config.Nodes, n.Node)
	}
	c := invariants.Start(config)
	r.Commits = c
	r.OnEvent(func(n *harness.Node, kind, _ string) { c.HandleEvent(n.Node, kind) })
	for _, n := range config.Nodes {
		n.KeepsCache = func() bool { return c.CacheMayHoldLastCopy(n) }
	}
	return c
}

func coordinatorReplicas(s *shape.Shape) int {
	if s.DynamicQuorum || s.RandomSettings || s.Roles.BrokersJoin || len(s.Roles.Voters) < 3 {
		return 0 // the final cluster size is unknown, or a setting may ask for fewer replicas
	}
	return min(3, s.Nodes)
}

// CompareReplicas waits for all replicas to catch up, and then compares the compacted ones.
func CompareReplicas(r *harness.Run, c *invariants.Checker) {
	r.AwaitReplicas()
	if r.World.Failure() == nil {
		c.CompareReplicas()
	}
}
