package campaign

import (
	"slices"

	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/sim/chance"
	"odradek/sim/fault"
)

// With flush.policy=background a cluster loses no committed record as long as one member of each
// partition's ISR or ELR keeps its log (KIP-966). The simulator goes to that limit: a power loss
// drops the page cache unless the node has the last such replica that is running. The node cannot
// tell the difference, and no check of the run is relaxed.

// durability is how a cluster run protects its records.
type durability struct {
	// background: all nodes have flush.policy=background.
	background bool
	// defaultMinISR: min.insync.replicas is not set. Otherwise it is 2.
	defaultMinISR bool
}

// drawDurability adds the settings of a cluster run.
func (s *shape) drawDurability() {
	draw := chance.New(s.seed, "durability")
	s.durability = durability{background: draw.OneIn(5), defaultMinISR: draw.OneIn(5)}
	if s.durability.background {
		s.settings = append(s.settings,
			config.Entry{Name: config.FlushPolicy, Value: config.FlushBackground})
	}
	if !s.durability.defaultMinISR {
		s.settings = append(s.settings, config.Entry{Name: config.MinInsyncReplicas, Value: "2"})
	}
}

// String continues the description of a shape.
func (d durability) String() (text string) {
	if d.background {
		text += "; flush.policy=background"
	}
	if d.defaultMinISR {
		text += "; default min.insync.replicas"
	}
	return text
}

// faults leaves out the disk errors that discard dirty pages, which may be the last copy.
func (d durability) faults(allowed fault.Set) fault.Set {
	if !d.background {
		return allowed
	}
	return allowed.Without(fault.DiskSyncError, fault.DiskWritebackError, fault.DiskStartError,
		fault.DiskErrorAtPlace)
}

// keepsCache reports whether the node's page cache may hold the last copy of committed records.
func (n *node) keepsCache() bool {
	v := n.run.invariants
	if !n.run.shape.durability.background || v == nil {
		return false
	}
	newest := v.newest
	for _, other := range n.run.cluster.nodes {
		for _, shard := range other.Shards() {
			if img := shard.Metadata(); img.Provenance().LastOffset > newest.Provenance().LastOffset {
				newest = img
			}
		}
	}
	survives := func(id kafka.BrokerID) bool {
		return id != n.ID && len(n.run.cluster.Node(id).Shards()) > 0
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

// mayRecover reports whether a partition is in unclean recovery for a reason. The crash of a broker
// with flush.policy=durable is none.
func (v *invariants) mayRecover(p *image.Partition) bool {
	if !controller.NeedsRecovery(p) || len(p.LastKnownELR) != 1 {
		return false
	}
	old := v.run.oldDisk
	return v.run.shape.durability.background ||
		old != nil && old.restored && old.of.ID == p.LastKnownELR[0]
}

// killToLoseData kills the node, and reports whether the cluster must survive the loss of its data.
// With the default min.insync.replicas it need not if the node ends up as the last ISR member:
// only an operator may give up what that alone might have had.
func (n *node) killToLoseData() bool {
	r := n.run
	if !r.shape.durability.defaultMinISR || !n.othersDecide() {
		n.Kill()
		return true
	}
	n.KeepDown()
	n.Kill()
	fenced := func() bool { b := r.newestImage().Broker(n.ID); return b == nil || b.Fenced }
	r.world.RunWhile(r.world.Now().Plus(isolationLasts), func() bool { return !fenced() })
	r.world.RunAt(r.world.Now(), n.ComeBack)
	return fenced() && !n.isAloneAmong(func(p *image.Partition) []kafka.BrokerID {
		if len(p.Replicas) == 1 {
			return nil // such a replica is never taken away
		}
		return p.ISR
	})
}
