package invariants

import (
	"slices"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/sim/server"
)

func flushesInBackground(n *server.Node) bool {
	policy, _, _ := config.StaticLayers(n.Static).BrokerValue(config.FlushPolicy)
	return policy == config.FlushBackground
}

// CacheMayHoldLastCopy reports whether the node's page cache may hold the last copy of committed
// records.
func (c *Checker) CacheMayHoldLastCopy(n *server.Node) bool {
	if !c.backgroundFlush {
		return false
	}
	newest := c.newest
	for _, other := range c.config.Nodes {
		if !config.StaticLayers(other.Static).Roles().Broker {
			continue
		}
		for _, shard := range c.shardsOf(other) {
			if img := shard.Metadata(); img.Provenance().LastOffset > newest.Provenance().LastOffset {
				newest = img
			}
		}
	}
	survives := func(id kafka.BrokerID) bool {
		return id != n.ID && len(c.shardsOf(c.node(id))) > 0
	}
	for topic := range newest.Topics() {
		for _, p := range topic.Partitions() {
			if slices.Contains(p.Replicas, n.ID) && !slices.ContainsFunc(p.ISR, survives) &&
				!slices.ContainsFunc(p.ELR, survives) {
				return true
			}
		}
	}
	return false
}

// mayRecover reports whether a fault justifies an unclean recovery of a partition, because its last
// known ELR member may have lost records. A crash alone loses none under flush.policy=durable.
func (c *Checker) mayRecover(p *image.Partition) bool {
	if p.Leader != kafka.NoBroker || len(p.ISR) > 0 || len(p.ELR) > 0 || len(p.LastKnownELR) != 1 {
		return false
	}
	return c.backgroundFlush || slices.Contains(c.epochsLost, p.LastKnownELR[0]) ||
		(c.config.LostLogDir != nil && c.config.LostLogDir(p.LastKnownELR[0])) ||
		c.rolledBack != nil && c.rolledBack.ID == p.LastKnownELR[0]
}

// BrokerEpochLost records that a node starts with a corrupt broker epoch. It then cannot show that
// it has kept its records, so its restart is unclean. It does nothing on a nil Checker.
func (c *Checker) BrokerEpochLost(n *server.Node) {
	if c != nil {
		c.epochsLost = append(c.epochsLost, n.ID)
	}
}

// UncleanElectionRequested permits a replica outside the ISR and the ELR to lead a partition after
// the given leader epoch. That replica must still have all committed records.
func (c *Checker) UncleanElectionRequested(id kafka.TopicPartition, epoch kafka.LeaderEpoch) {
	if c.uncleanElections == nil {
		c.uncleanElections = map[kafka.TopicPartition]kafka.LeaderEpoch{}
	}
	c.uncleanElections[id] = epoch
}

// awaitsUncleanElection reports whether UncleanElectionRequested applies to a partition's state.
func (c *Checker) awaitsUncleanElection(topic kafka.TopicID, index int, p *image.Partition) bool {
	epoch, ok := c.uncleanElections[kafka.TopicPartition{Topic: topic,
		Partition: kafka.Partition(index)}]
	return ok && epoch == p.LeaderEpoch
}
