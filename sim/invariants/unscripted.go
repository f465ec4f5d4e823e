package invariants

import (
	"slices"

	"odradek/broker"
	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/sim/server"
)

// An unscripted cluster may lose committed records in two ways: through an unclean election, or
// with the page cache of a partition's last candidate for leader. The partition's replicas are then
// exempt for the rest of the run, because a deposed leader can keep committing records to the
// abandoned history, and an acknowledgement does not say to which history it belongs.

// process is what the Checker last saw of a node.
type process struct {
	// shard is nil unless the broker was serving.
	shard       *broker.Shard
	powerLosses int
	// lostCache is set from a wipe, or a power loss under flush.policy=background, until the broker
	// serves again. By then the controller has removed it from the ISR and the ELR wherever that is
	// possible.
	lostCache bool
}

// noteExits accounts for the processes that have ended since the last check.
func (c *Checker) noteExits() {
	for _, n := range c.config.Nodes {
		p := c.processes[n.ID]
		if p.shard != nil && !slices.Contains(n.Shards(), p.shard) {
			c.noteFinalState(n, p.shard)
			p.shard = nil
		}
		lost := p.powerLosses != n.Disk().PowerLosses() && flushesInBackground(n)
		p.powerLosses = n.Disk().PowerLosses()
		p.lostCache = p.lostCache || lost
		c.processes[n.ID] = p
		if lost {
			c.exemptLostCaches(c.newest)
		}
	}
}

// noteFinalState records the metadata and the deletions that only an ended process may have known.
func (c *Checker) noteFinalState(n *server.Node, shard *broker.Shard) {
	c.checkImage(n, shard.Metadata())
	for _, r := range c.replicas {
		if r.node == n {
			r.known.start = max(r.known.start, r.Log.LogStartOffset())
		}
	}
}

// noteServing records that a broker serves. Its metadata must have been checked.
func (c *Checker) noteServing(n *server.Node, shard *broker.Shard) {
	c.processes[n.ID] = process{shard: shard, powerLosses: n.Disk().PowerLosses()}
}

// candidates returns the replicas on which the controller relies for the committed records.
func candidates(p *image.Partition) []kafka.BrokerID {
	return slices.Concat(p.ISR, p.ELR, p.LastKnownELR)
}

// exemptLostCaches exempts the partitions whose candidates have all lost their page caches.
func (c *Checker) exemptLostCaches(img *image.Image) {
	if !c.backgroundFlush && !c.wiped {
		return
	}
	intact := func(id kafka.BrokerID) bool { return !c.processes[id].lostCache }
	for topic := range img.Topics() {
		for i, p := range topic.Partitions() {
			if !slices.ContainsFunc(candidates(p), intact) {
				c.committedOf(partitionID(topic, i)).exempt = true
			}
		}
	}
}

// exemptUncleanElections exempts the partitions that had an unclean election between two images.
// None is missed: a partition is Recovering until its leader proposes an ISR, which causes a check.
func (c *Checker) exemptUncleanElections(before, now *image.Image) {
	for topic := range now.Topics() {
		for i, p := range topic.Partitions() {
			if p.RecoveryState != record.Recovering {
				continue
			}
			id := partitionID(topic, i)
			if was := before.Partition(id); was == nil || !keepsRecords(was, p) {
				c.committedOf(id).exempt = true
			}
		}
	}
}

// keepsRecords reports whether only a candidate can have been elected between two states of a
// partition. That includes an unclean recovery that elects the last candidate.
func keepsRecords(was, now *image.Partition) bool {
	switch now.LeaderEpoch {
	case was.LeaderEpoch:
		return true
	case was.LeaderEpoch + 1:
		return now.Leader == kafka.NoBroker || slices.Contains(candidates(was), now.Leader)
	}
	return false
}

// allowsUncleanElection reports whether the one change of a partition between two images is a legal
// unclean election. ElectLeaders, which the Checker does not see, needs a leaderless partition.
func (c *Checker) allowsUncleanElection(before, now *image.Image, topic *image.Topic, i int) bool {
	if !c.config.Unscripted || topic.Partitions()[i].RecoveryState != record.Recovering {
		return false
	}
	if before.Partition(partitionID(topic, i)).Leader == kafka.NoBroker {
		return true
	}
	return slices.ContainsFunc(c.views(before, now), func(view controller.View) bool {
		overrides := view.Image.Config(image.TopicResource(topic.Name))
		return view.Layers().TopicValue(overrides, config.UncleanLeaderElection) == "true"
	})
}

// reachedMinISR reports whether a partition's ISR has changed between two images, and has at least
// min.insync.replicas members. If only the setting changes, the controller clears the ELR later.
func (c *Checker) reachedMinISR(before, now *image.Image, topic *image.Topic, i int) bool {
	was, p := before.Partition(partitionID(topic, i)), topic.Partitions()[i]
	if was == nil || slices.Equal(was.ISR, p.ISR) {
		return false
	}
	return !slices.ContainsFunc(c.views(before, now), func(view controller.View) bool {
		return len(p.ISR) < view.MinISR(topic.Name).For(len(p.Replicas))
	})
}

// views returns every view that a controller may have had. Any node may have been the controller,
// with its own static and dynamic defaults.
func (c *Checker) views(images ...*image.Image) []controller.View {
	var views []controller.View
	for _, img := range images {
		for _, n := range c.config.Nodes {
			views = append(views, controller.View{NodeID: n.ID, Static: n.Static, Image: img})
		}
	}
	return views
}

func partitionID(topic *image.Topic, index int) kafka.TopicPartition {
	return kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(index)}
}
