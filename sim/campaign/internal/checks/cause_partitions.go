package checks

import (
	"slices"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/internal/disturbance"
)

var (
	// Rule isr-shrink-has-cause: Fencing and reassignments count too. Delays must be long enough to
	// explain replica.lag.time.max.ms.
	shrinkRule = causeRule{"isr-shrink-has-cause",
		"A replica leaves the ISR only because of a fault on it, on its leader or between them."}
	// Limit of election-has-cause: A change to the preferred leader that leaves the ISR
	// unchanged is accepted even without a request. An I/O error counts as a fault of the disk until
	// the process exits.
	electionRule = causeRule{"election-has-cause",
		"A partition's leader is replaced only because of a fault on it, or by the preferred leader."}
)

// causePartition is what the rules remember about a partition.
type causePartition struct {
	// epochBegan is when the current leader epoch was committed.
	epochBegan kafka.Instant
	// grew is when the log end offset of a replica was last seen to change.
	grew kafka.Instant
	// reassigned is when the replica set last changed, or 0.
	reassigned kafka.Instant
	// unclean is set once a leader has been elected that may lack committed records.
	unclean bool
	// left and joined record when each broker last left and joined the ISR.
	left     map[kafka.BrokerID]kafka.Instant
	joined   map[kafka.BrokerID]joining
	removals []removal
	opened   map[kafka.BrokerID]opening
}

// joining is a replica's entry into the ISR, with the end of the last gap that its log then had.
type joining struct {
	at           kafka.Instant
	compactedEnd kafka.Offset
}

// opening is the last process of a broker that has hosted a replica. end is the log end offset that
// it recovered, or 0 if it created the replica.
type opening struct {
	process int
	end     kafka.Offset
}

// noteReplica records that a node hosts a replica that it has recovered up to an offset.
func (p *causePartition) noteReplica(n *harness.Node, end kafka.Offset) {
	if p.opened[n.ID].process != n.Incarnations() {
		p.opened[n.ID] = opening{n.Incarnations(), end}
	}
}

func (w *causeWatcher) partition(id kafka.TopicPartition) *causePartition {
	p := w.partitions[id]
	if p == nil {
		p = &causePartition{left: map[kafka.BrokerID]kafka.Instant{},
			joined: map[kafka.BrokerID]joining{}, opened: map[kafka.BrokerID]opening{}}
		w.partitions[id] = p
	}
	return p
}

// checkPartitions checks the partitions that have changed.
func (c change) checkPartitions() {
	for topic := range c.after.Topics() {
		old := c.before.TopicByID(topic.ID)
		if old == topic {
			continue
		}
		for i, after := range topic.Partitions() {
			id := kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(i)}
			if before := c.before.Partition(id); before == nil {
				c.partition(id).epochBegan = c.now()
			} else if before != after {
				c.checkPartition(topic.Name, id, before, after)
			}
		}
	}
}

func (c change) checkPartition(topic string, id kafka.TopicPartition,
	before, after *image.Partition) {
	p := c.partition(id)
	for _, member := range before.ISR {
		if slices.Contains(after.ISR, member) {
			continue
		}
		p.left[member] = c.now()
		found, explained := p.proposedRemoval(member, before.PartitionEpoch)
		// One change can complete a reassignment that removes the member, and start one that adds it.
		readded := slices.Contains(after.AddingReplicas, member) &&
			!slices.Contains(before.AddingReplicas, member)
		if !explained && !readded && !c.mustGiveUp(member, after) &&
			!c.isCorrupt(topic, id.Partition, c.run.Cluster.Node(member)) {
			c.fail(shrinkRule, c.run.Cluster.Node(member), found, "leaves the ISR %v of %s-%d, led "+
				"by broker %d, with a lag timeout of %d ms", before.ISR, topic, id.Partition,
				before.Leader, c.settings.LagMs)
		}
	}
	for _, member := range after.ISR {
		if !slices.Contains(before.ISR, member) {
			n := c.run.Cluster.Node(member)
			p.joined[member] = joining{c.now(), compactedEnd(n, topic, id.Partition)}
		}
	}
	if old := before.Leader; old != kafka.NoBroker && old != after.Leader &&
		!c.mayBePreferredElection(before, after) && !c.mustGiveUp(old, after) &&
		!c.mayHaveWrongClock(c.run.Cluster.Node(old),
			c.decided.Plus(-kafka.Milliseconds(c.settings.SessionMs))) &&
		!c.isCorrupt(topic, id.Partition, c.run.Cluster.Node(old)) {
		n := c.run.Cluster.Node(old)
		c.fail(electionRule, n, c.since(c.decided.Plus(-resumeTime), disturbance.All, causeNode(n)),
			"is replaced by broker %d as the leader of %s-%d", after.Leader, topic, id.Partition)
	}
	p.removals = slices.DeleteFunc(p.removals,
		func(r removal) bool { return r.version < after.PartitionEpoch })
	if after.LeaderEpoch != before.LeaderEpoch {
		p.epochBegan = c.now()
	}
	if !slices.Equal(before.Replicas, after.Replicas) {
		p.reassigned = c.now()
	}
	p.unclean = p.unclean || after.Leader != kafka.NoBroker &&
		!slices.Contains(before.ISR, after.Leader) && !slices.Contains(before.ELR, after.Leader)
}

// mayBePreferredElection reports whether ElectLeaders or the periodic leader rebalance may have
// chosen the new leader. Their record changes nothing else.
func (c change) mayBePreferredElection(before, after *image.Partition) bool {
	preferred := before.Replicas[0]
	if after.PartitionEpoch <= before.PartitionEpoch+1 {
		return after.Leader == preferred && slices.Equal(before.ISR, after.ISR)
	}
	// The preferred leader may have been elected and fenced within the change.
	hasLedBriefly := after.LeaderEpoch > before.LeaderEpoch+1 && preferred != before.Leader &&
		c.wasInactive(preferred)
	return after.Leader == after.Replicas[0] || after.Leader == preferred || hasLedBriefly
}

// proposedRemoval reports whether a leader had a reason to propose the removal of a follower, in a
// partition epoch from the given one on.
func (p *causePartition) proposedRemoval(follower kafka.BrokerID, from kafka.PartitionEpoch) (
	found disturbance.Entries, explained bool) {
	for _, r := range p.removals {
		if r.follower == follower && r.version >= from {
			found, explained = r.found, explained || r.explained
		}
	}
	return found, explained
}

// mustGiveUp reports whether the controller had a reason of its own to take a partition's
// leadership and ISR membership from a broker.
func (c change) mustGiveUp(id kafka.BrokerID, after *image.Partition) bool {
	if !slices.Contains(after.Replicas, id) || c.wasInactive(id) {
		return true // a reassignment, or a case for checkBrokers
	}
	if b := c.before.Broker(id); b != c.after.Broker(id) {
		if _, ok := c.explainFencing(b); ok {
			return true // it may have been fenced and unfenced within the change
		}
	}
	// The controller acts on the last heartbeat, which may be as old as a session.
	n := c.run.Cluster.Node(id)
	return c.impaired(n, c.decided.Plus(-kafka.Milliseconds(c.settings.SessionMs)))
}
