package campaign

import (
	"fmt"
	"slices"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/sim"
)

// cluster is the nodes of a run.
type cluster struct {
	// nodes are the brokers; all are these, and behind them those that are only controllers.
	nodes, all []*node
}

// newCluster adds the brokers to the run's world. An error is one of their settings.
func newCluster(r *Run) (*cluster, error) {
	c := &cluster{}
	for i := range r.shape.nodes {
		n, err := newNode(r, kafka.BrokerID(i+1))
		if err != nil {
			return nil, err
		}
		c.nodes = append(c.nodes, n)
	}
	c.all = slices.Clone(c.nodes)
	for _, id := range r.shape.roles.onlyControllers() {
		n, err := newNode(r, id)
		if err != nil {
			return nil, err
		}
		c.all = append(c.all, n)
	}
	return c, nil
}

// mayPass reports whether a client of a cluster has to tolerate an error. In a calm period it
// tolerates only those that its own stale metadata or a topic's replica count can cause, and
// checkLeaderErrors verifies that cause.
func (r *Run) mayPass(code kafka.ErrorCode) bool {
	if r.shape.nodes < 2 || !isTransientInCluster(code) {
		return false
	}
	switch code {
	case kafka.ErrUnknownTopicOrPartition, kafka.ErrUnknownTopicID, kafka.ErrNotLeaderOrFollower,
		kafka.ErrNotEnoughReplicas:
		return true
	}
	return !r.calmFor(respondsWithin)
}

// isTransientInCluster reports whether a change of leader, ISR or metadata can cause an error.
func isTransientInCluster(code kafka.ErrorCode) bool {
	switch code {
	case kafka.ErrUnknownTopicOrPartition, kafka.ErrUnknownTopicID, kafka.ErrNotEnoughReplicas,
		kafka.ErrNotEnoughReplicasAfterAppend, kafka.ErrOffsetNotAvailable, kafka.ErrLeaderNotAvailable,
		kafka.ErrInvalidReplicationFactor, kafka.ErrNotLeaderOrFollower,
		kafka.ErrUnknownLeaderEpoch, kafka.ErrFencedLeaderEpoch:
		return true
	}
	return false
}

// Node finds a node by the id that the metadata name; nil if there is none.
func (c *cluster) Node(id kafka.BrokerID) *node {
	for _, n := range c.all {
		if n.ID == id {
			return n
		}
	}
	return nil
}

// bootstrap is what clients know of the cluster.
func (c *cluster) bootstrap() []env.Address {
	var all []env.Address
	for _, n := range c.nodes {
		all = append(all, n.Address())
	}
	return all
}

// machines are the nodes as a nemesis takes them.
func (c *cluster) machines() []*sim.Node {
	var all []*sim.Node
	for _, n := range c.all {
		all = append(all, n.Node.Node)
	}
	return all
}

// any reports whether something holds for a node.
func (c *cluster) any(holds func(n *node) bool) bool { return slices.ContainsFunc(c.all, holds) }

// refused reports whether no broker starts any more, and says why: see node.refused.
func (c *cluster) refused() bool { return !c.any(func(n *node) bool { return !n.refused() }) }

// lossExcused reports whether acknowledged records may be gone without a word, since a broker
// could not know that it lacks them: see node.recoveryBegins.
func (c *cluster) lossExcused() bool { return c.any(func(n *node) bool { return n.endCorrupt }) }

// heal enters that the faults are over.
func (c *cluster) heal() {
	for _, n := range c.all {
		n.startsAtCalm = n.Incarnations()
	}
}

// stories tells what every task of the brokers waits for.
func (c *cluster) stories() string {
	text := "\nwhat the brokers' tasks wait for:"
	for _, n := range c.all {
		if last := n.LastWord(); last != nil {
			text += fmt.Sprintf("\n  the last word of an earlier process of %s: %v", n.Name(), last)
		}
		for _, story := range n.Stories() {
			text += "\n  " + story
		}
	}
	return text
}
