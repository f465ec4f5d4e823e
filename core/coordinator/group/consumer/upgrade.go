package consumer

import (
	"odradek/core/coordinator"
	"odradek/core/coordinator/group/assign"
	"odradek/core/coordinator/group/internal/namelist"
	"odradek/core/coordinator/group/record"
	"odradek/core/kafka"
)

// UpgradeFault is the reason that a classic group cannot be upgraded, for the error message.
type UpgradeFault string

// Upgrade builds a consumer group from a classic group's members, starts their sessions, and
// returns the new group with its records. The generation becomes the group epoch, and each member's
// assignment becomes its target. If the classic group was rebalancing (settled is false) or its
// topics have gained partitions, some partitions may be unassigned, so the next step rebalances.
//
// Call it just before Group.Heartbeat for the joining consumer-protocol member. The records of both
// calls must be written as one step.
func Upgrade(c *Call, id string, generation kafka.Generation, settled bool,
	members []ClassicMember) (*Group, coordinator.Decision, UpgradeFault) {
	g := New(id)
	epoch := kafka.MemberEpoch(generation)
	var targets []record.Record
	var current []record.Record
	var d coordinator.Decision
	change := g.subscriptionChange()
	taken := map[kafka.TopicPartition]bool{}
	for _, classic := range members {
		m, set, fault := classic.upgraded(c)
		if fault != "" {
			return nil, coordinator.Decision{}, fault
		}
		m.epoch, m.previousEpoch = epoch, epoch
		set = claimUnowned(set, taken, c.Topics)
		m.assigned = own(set, epoch)
		m.SubscribedTopicNames, _ = change.added.Find(m.SubscribedTopicNames)
		change.added.Add(m.SubscribedTopicNames, 1)
		c.Pace.Work(1 + len(m.SubscribedTopicNames))
		d.Write(m.metadataRecord(id))
		targets = append(targets, targetRecord(id, m.id, set))
		current = append(current, m.currentRecord(id))
	}
	d.Write(g.epochRecord(epoch, change.hash(c)))
	d.Write(targets...)
	d.Write(assignmentRecord(id, epoch, 0))
	d.Write(current...)
	for _, r := range d.Records {
		c.Pace.Work(1)
		g.Apply(r)
	}
	g.needsRebalance = !settled || !allAssigned(change.sortedNames(), taken, c.Topics)
	for _, m := range g.members.Entries() {
		g.startSession(c, m)
	}
	return g, d, ""
}

// allAssigned reports whether every partition of the named topics has an owner. Partitions added
// since the classic leader's assignment have none. The metadata hash, which normally reveals added
// partitions, would miss these, because Upgrade computes the group's first hash from the current
// topics.
func allAssigned(names []string, taken map[kafka.TopicPartition]bool, topics Topics) bool {
	for _, name := range names {
		id, found := topics.TopicID(name)
		for p := range topics.PartitionCount(id) {
			if found && !taken[kafka.TopicPartition{Topic: id, Partition: kafka.Partition(p)}] {
				return false
			}
		}
	}
	return true
}

// claimUnowned returns the partitions of set that exist and are not yet in taken, and adds them to
// taken. A classic leader's assignment is not validated, so it may have nonexistent or duplicate
// partitions.
func claimUnowned(set assign.Set, taken map[kafka.TopicPartition]bool, topics Topics) assign.Set {
	var left []assign.TopicPartitions
	for _, t := range set {
		count := kafka.Partition(topics.PartitionCount(t.Topic))
		for _, p := range t.Partitions {
			at := kafka.TopicPartition{Topic: t.Topic, Partition: p}
			if p < 0 || p >= count || taken[at] {
				continue
			}
			taken[at] = true
			left = append(left, assign.TopicPartitions{Topic: t.Topic,
				Partitions: []kafka.Partition{p}})
		}
	}
	return assign.MakeSet(left)
}

// upgraded converts a classic member and returns its assignment.
func (cm *ClassicMember) upgraded(c *Call) (*member, assign.Set, UpgradeFault) {
	const malformed = "the embedded consumer protocol is malformed."
	set, userData, ok := assignmentOf(cm.Assignment, c.Topics)
	if !ok || len(cm.Protocols) == 0 {
		return nil, nil, malformed
	}
	if userData {
		return nil, nil, "an unsupported custom assignor is in use. Please refer to the " +
			"documentation or switch to a default assignor before re-attempting the upgrade."
	}
	subscription, ok := subscriptionOf(cm.Protocols[0].Metadata)
	if !ok {
		return nil, nil, malformed
	}
	m := newMember(cm.MemberID)
	m.InstanceID = cm.InstanceID
	if rack := subscription.Rack; rack != nil && *rack != "" {
		m.RackID = rack
	}
	m.RebalanceTimeoutMs = cm.RebalanceTimeoutMs
	m.ClientID, m.ClientHost = cm.ClientID, cm.ClientHost
	m.SubscribedTopicNames = namelist.Sorted(subscription.Topics)
	m.ClassicMemberMetadata = &record.ClassicMemberMetadata{
		SessionTimeoutMs: cm.SessionTimeoutMs, SupportedProtocols: cm.Protocols}
	return m, set, ""
}
