package harness

import (
	"fmt"
	"slices"

	"odradek/core/kafka"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/cluster"
	"odradek/sim/invariants"
	"odradek/sim/server"
)

// UncleanTopic is exempt from the invariants: its scenario loses committed records on purpose.
const UncleanTopic = "unclean"

// Cluster holds the nodes of a run.
type Cluster struct {
	*cluster.Cluster
	// Brokers lists the brokers. All lists them followed by the controller-only nodes.
	Brokers, All []*Node
	// KRaftUpgradeRequested is set once a client has requested kraft.version=1, whatever the outcome.
	KRaftUpgradeRequested bool
}

// newCluster adds the brokers to the world. It fails if their settings are invalid.
func newCluster(r *Run, configure []func(*shape.Shape, *server.Config)) (*Cluster, error) {
	c := &Cluster{}
	c.Cluster = cluster.New(r.World, invariants.Config{
		ExemptTopic:         UncleanTopic,
		CoordinatorReplicas: coordinatorReplicas(r.Shape),
		MinISR:              r.Shape.FixedMinISR(),
		LostLogDir:          func(id kafka.BrokerID) bool { return c.Node(id).LostLogDir },
		Unmounted:           func(id kafka.BrokerID) bool { return c.Node(id).unmounted != nil },
	})
	c.OnEvent(func(n *server.Node, e cluster.Event) { c.Node(n.ID).onEvent(e) })
	c.OnHalt(func(n *server.Node, reason error) { c.Node(n.ID).onHalt(reason) })
	c.AddHaltCause(func(n *server.Node, reason error) bool {
		return c.Node(n.ID).explainsHalt(reason)
	})
	for i := range r.Shape.Nodes {
		n, err := c.newNode(r, kafka.BrokerID(i+1), configure)
		if err != nil {
			return nil, err
		}
		c.Brokers = append(c.Brokers, n)
	}
	c.All = slices.Clone(c.Brokers)
	for _, id := range r.Shape.Roles.OnlyControllers() {
		n, err := c.newNode(r, id, configure)
		if err != nil {
			return nil, err
		}
		c.All = append(c.All, n)
	}
	if c.Checker != nil {
		r.Commits = c.Checker
		// No power loss may destroy the last copy of a committed record.
		for _, n := range c.Nodes {
			n.KeepsCache = func() bool { return c.Checker.CacheMayHoldLastCopy(n) }
		}
	}
	return c, nil
}

func coordinatorReplicas(s *shape.Shape) int {
	for id := 1; id <= s.Nodes; id++ {
		if !slices.Contains(s.Roles.Voters, kafka.BrokerID(id)) {
			return 0 // this broker cannot tell whether the voters are brokers
		}
	}
	if s.DynamicQuorum || s.RandomSettings || len(s.Roles.Voters) < 3 {
		return 0 // the final cluster size is unknown, or a setting may ask for fewer replicas
	}
	return min(3, s.Nodes)
}

// Node returns the node with the given ID, or nil.
func (c *Cluster) Node(id kafka.BrokerID) *Node {
	for _, n := range c.All {
		if n.ID == id {
			return n
		}
	}
	return nil
}

// Any reports whether holds is true for any node.
func (c *Cluster) Any(holds func(n *Node) bool) bool { return slices.ContainsFunc(c.All, holds) }

// FailsToStart reports whether startup fails permanently: see Node.FailsToStart.
func (c *Cluster) FailsToStart() bool {
	return !c.Any(func(n *Node) bool { return !n.FailsToStart() })
}

// LossAllowed reports whether acknowledged records may have been lost undetectably: see
// Node.detectUnsealedCorruption.
func (c *Cluster) LossAllowed() bool { return c.Any(func(n *Node) bool { return n.endCorrupt }) }

// TaskDump describes what each broker task is waiting for.
func (c *Cluster) TaskDump() string {
	text := "\nblocked broker tasks:"
	for _, n := range c.All {
		if last := n.LastWord(); last != nil {
			text += fmt.Sprintf("\n  exit error of an earlier process of %s: %v", n.Name(), last)
		}
		for _, story := range n.Stories() {
			text += "\n  " + story
		}
	}
	return text
}

// Isolate partitions a node from all others until Reconnect.
func (r *Run) Isolate(n *Node) { r.Cluster.Isolate(n.Node) }

// Reconnect restores the links that Isolate has cut.
func (r *Run) Reconnect(n *Node) { r.Cluster.Reconnect(n.Node) }
