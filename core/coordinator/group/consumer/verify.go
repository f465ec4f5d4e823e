package consumer

import (
	"odradek/core/assert"
	"odradek/core/kafka"
)

// Verify asserts the invariants that hold between steps. It scans every member and partition, and
// is for tests and the simulator.
func (g *Group) Verify(id string) {
	assert.That(g.id == id, "a group is stored under its own ID")
	assert.That(g.assignmentEpoch <= g.epoch, "assignment epoch <= group epoch")
	assert.That(g.extra.orphans.Len() == 0, "every assignment belongs to a known member")
	counts := newCounts()
	for memberID, m := range g.members.Entries() {
		assert.That(m.id == memberID, "a member is stored under its own ID")
		assert.That(m.epoch <= g.assignmentEpoch, "member epoch <= assignment epoch")
		assert.That(m.state != Stable || len(m.revoking) == 0 || m.epoch == kafka.StaticLeaveEpoch,
			"a stable member has no partitions pending revocation")
		assert.That(g.timers.isSet(timerSession, memberID), "every member has a session")
		counts.addMember(m)
		counts.hold(m)
	}
	for _, value := range g.regexes.Entries() {
		counts.addRegex(value.Topics)
	}
	for _, set := range g.targets.Entries() {
		counts.bytes += targetSize(set)
	}
	assert.That(counts.bytes == g.counts.bytes, "the memory estimate matches the members")
	assert.That(counts.lists.Bytes() == g.counts.lists.Bytes(), "the shared lists match the members")
	g.verifyCounts(&counts)
	g.verifyTargets()
}

func (g *Group) verifyCounts(counts *counts) {
	assert.That(len(counts.owners) == len(g.counts.owners), "ownership counts match the members")
	for _, m := range g.members.Entries() {
		for _, o := range [2]owned{m.assigned, m.revoking} {
			for _, t := range o {
				for _, p := range t.Partitions {
					at := kafka.TopicPartition{Topic: t.TopicID, Partition: p}
					assert.That(g.counts.owners[at] == 1, "a partition has one owner")
				}
			}
		}
		if m.static() {
			assert.That(g.staticMember(*m.InstanceID) == m, "an instance ID maps to one member")
		}
	}
	assert.That(counts.names.Len() == g.counts.names.Len(), "the subscribed topics match the members")
	for name, count := range counts.names.Entries() {
		known, _ := g.counts.names.Get(name)
		assert.That(known == count, "subscriber counts match the members")
	}
	assert.That(counts.regexes.Len() == g.counts.regexes.Len() &&
		counts.assignors.Len() == g.counts.assignors.Len() && counts.classic == g.counts.classic,
		"the group's counts match the member metadata")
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
