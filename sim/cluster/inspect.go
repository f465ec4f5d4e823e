package cluster

import (
	"slices"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/sim"
	"odradek/sim/server"
)

// Node returns the node with the given ID, or nil.
func (c *Cluster) Node(id kafka.BrokerID) *server.Node {
	for _, n := range c.Nodes {
		if n.ID == id {
			return n
		}
	}
	return nil
}

// Bootstrap returns the client addresses of the brokers.
func (c *Cluster) Bootstrap() []env.Address {
	var all []env.Address
	for _, n := range c.brokers {
		all = append(all, n.Address())
	}
	return all
}

// Machines returns the nodes as targets for fault injection.
func (c *Cluster) Machines() []*sim.Node {
	var all []*sim.Node
	for _, n := range c.Nodes {
		all = append(all, n.Node)
	}
	return all
}

// Serves reports whether a node is up and has completed startup.
func Serves(n *server.Node) bool { return len(n.Shards()) > 0 }

// AllServe reports whether every node serves.
func (c *Cluster) AllServe() bool {
	return !slices.ContainsFunc(c.Nodes, func(n *server.Node) bool { return !Serves(n) })
}

// WhyNotReady returns "" if every node serves, and knows every broker to be unfenced.
func (c *Cluster) WhyNotReady() string {
	for _, n := range c.Nodes {
		switch {
		case !n.Up():
			return n.Name() + " is down"
		case !Serves(n):
			return n.Name() + " is starting"
		}
	}
	if len(c.Nodes) == 1 {
		return ""
	}
	for _, n := range c.Nodes {
		for _, other := range c.brokers {
			b := n.ShardMetadata(0).Broker(other.ID)
			if b == nil || b.Fenced || b.InControlledShutdown {
				return other.Name() + " is fenced in the metadata of " + n.Name()
			}
		}
	}
	return ""
}

// Ready reports whether WhyNotReady has no objection.
func (c *Cluster) Ready() bool { return c.WhyNotReady() == "" }

// Metadata returns the newest metadata that a serving node has.
func (c *Cluster) Metadata() *image.Image {
	var newest *image.Image
	for _, n := range c.Nodes {
		if !Serves(n) {
			continue
		}
		m := n.ShardMetadata(0)
		if newest == nil || m.Provenance().LastOffset > newest.Provenance().LastOffset {
			newest = m
		}
	}
	if newest == nil {
		return image.Empty()
	}
	return newest
}

// Leader returns a partition's leader according to Metadata, or nil.
func (c *Cluster) Leader(topic string, partition kafka.Partition) *server.Node {
	t := c.Metadata().Topic(topic)
	if t == nil || t.Partition(partition) == nil {
		return nil
	}
	return c.Node(t.Partition(partition).Leader)
}

// QuorumLeader returns the quorum leader with the highest epoch, or nil. It ignores a node whose
// disk the premises report as unmounted.
func (c *Cluster) QuorumLeader() (leader *server.Node) {
	for _, n := range c.Nodes {
		q := n.Quorum()
		if q == nil || !q.Leads() || (c.premises.Unmounted != nil && c.premises.Unmounted(n.ID)) {
			continue
		}
		if leader == nil || q.Epoch() > leader.Quorum().Epoch() {
			leader = n
		}
	}
	return leader
}

// Controller returns the active controller, or nil. A single node is its own controller.
func (c *Cluster) Controller() *server.Node {
	if len(c.Nodes) == 1 {
		return c.Nodes[0]
	}
	return c.QuorumLeader()
}
