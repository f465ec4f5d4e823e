package consumer

import (
	"maps"
	"slices"

	"odradek/core/assert"
	"odradek/core/coordinator/group/internal/namelist"
	"odradek/core/kafka"
	"odradek/core/order"
)

// Verify asserts the invariants that hold between steps. It scans every member and partition, and
// is for tests and the simulator.
func (g *Group) Verify(id string) {
	assert.That(g.id == id, "a group is stored under its own ID")
	assert.That(g.assignmentEpoch <= g.epoch, "assignment epoch <= group epoch")
	assert.That(g.extra.orphans.Len() == 0, "every assignment belongs to a known member")
	for memberID, m := range g.members.Entries() {
		assert.That(m.id == memberID, "a member is stored under its own ID")
		assert.That(m.epoch <= g.assignmentEpoch, "member epoch <= assignment epoch")
		assert.That(m.state != Stable || len(m.revoking) == 0 || m.epoch == kafka.StaticLeaveEpoch,
			"a stable member has no partitions pending revocation")
		assert.That(g.timers.isSet(timerSession, memberID), "every member has a session")
	}
	assert.That(len(g.timers.set) == g.timers.byTime.Len(), "every timer is queued once")
	g.verifyOwners()
	g.verifyMetadataCounts()
	g.verifySubscriptions()
	g.verifyTargets()
	g.verifySize()
}

// The checks of g.counts do not use its methods, which would repeat their mistakes.

func (g *Group) verifyOwners() {
	owners := map[kafka.TopicPartition]int{}
	for _, m := range g.members.Entries() {
		for _, t := range slices.Concat(m.assigned, m.revoking) {
			for _, p := range t.Partitions {
				at := kafka.TopicPartition{Topic: t.TopicID, Partition: p}
				assert.That(owners[at] == 0, "a partition has one owner")
				owners[at] = 1
			}
		}
	}
	assert.That(maps.Equal(owners, g.counts.owners), "ownership counts match the members")
}

func (g *Group) verifyMetadataCounts() {
	regexes, assignors, protocols := map[string]int{}, map[string]int{}, map[string]int{}
	classic, static := 0, 0
	for id, m := range g.members.Entries() {
		if m.regex() != "" {
			regexes[m.regex()]++
		}
		if m.ServerAssignor != nil {
			assignors[*m.ServerAssignor]++
		}
		if m.static() {
			static++
			assert.That(g.counts.instances[*m.InstanceID] == id, "an instance ID maps to one member")
		}
		if m.classic() {
			classic++
			for _, p := range m.ClassicMemberMetadata.SupportedProtocols {
				protocols[p.Name]++
			}
		}
	}
	assert.That(static == len(g.counts.instances), "only members have instance IDs")
	assert.That(classic == g.counts.classic, "the classic members are counted")
	assert.That(maps.Equal(protocols, g.counts.protocols), "protocol counts match the members")
	assert.That(sameCounts(regexes, g.counts.regexes), "expression counts match the members")
	assert.That(sameCounts(assignors, g.counts.assignors), "assignor counts match the members")
}

func (g *Group) verifySubscriptions() {
	var lists namelist.Pool
	for _, m := range g.members.Entries() {
		lists.Add(m.SubscribedTopicNames, 1)
	}
	assert.That(lists.Bytes() == g.counts.lists.Bytes(), "the shared lists match the members")
	names := map[string]nameCount{}
	for list, users := range lists.Lists() {
		_, counted := g.counts.lists.Find(list)
		assert.That(users == counted, "the users of a shared list are counted")
		for _, name := range list {
			names[name] = nameCount{lists: names[name].lists + 1}
		}
	}
	for _, value := range g.regexes.Entries() {
		for _, name := range value.Topics {
			names[name] = nameCount{lists: names[name].lists, regexes: names[name].regexes + 1}
		}
	}
	assert.That(sameCounts(names, g.counts.names), "subscriber counts match the members")
}

func sameCounts[V comparable](want map[string]V, got *order.Map[string, V]) bool {
	for key, count := range got.Entries() {
		if count != want[key] {
			return false
		}
	}
	return got.Len() == len(want)
}

// verifyTargets asserts that no partition is in two targets.
func (g *Group) verifyTargets() {
	given := map[kafka.TopicPartition]bool{}
	for memberID, set := range g.targets.Entries() {
		assert.That(g.members.Has(memberID), "every target assignment belongs to a member")
		for _, t := range set {
			for _, p := range t.Partitions {
				at := kafka.TopicPartition{Topic: t.Topic, Partition: p}
				assert.That(!given[at], "a partition is in only one target assignment")
				given[at] = true
			}
		}
	}
}

func (g *Group) verifySize() {
	bytes := ownedBytes * len(g.counts.owners)
	for id, m := range g.members.Entries() {
		bytes += m.metadataSize() + targetSize(g.target(id))
		bytes += topicBytes * (len(m.assigned) + len(m.revoking))
	}
	for _, value := range g.regexes.Entries() {
		bytes += namelist.Bytes(value.Topics)
	}
	assert.That(bytes == g.counts.bytes, "the memory estimate matches the members")
}
