package streams

import (
	"maps"
	"slices"

	"odradek/core/assert"
	"odradek/core/coordinator/group/streams/internal/topology"
)

// Verify asserts the invariants that hold between decisions, whatever the clients send. It visits
// every task, and is meant for tests and the simulator.
func (g *Group) Verify() {
	assert.That(g.Exists(), "a streams group in memory has records")
	assert.That(g.assignmentEpoch() <= g.inputs().Epoch, "assignment epoch <= group epoch")
	targeted, instances := map[topology.TaskID]bool{}, map[string]bool{}
	bytes := 0
	for _, m := range g.members.Entries() {
		assert.That(m.epoch <= g.assignmentEpoch(), "member epoch <= assignment epoch")
		if instance := m.metadata.InstanceID; instance != nil {
			assert.That(!instances[*instance], "an instance ID has one member")
			instances[*instance] = true
		}
		own := g.timers.members[m.id]
		assert.That(own != nil && own.session.Set(), "every member has a session")
		assert.That(m.state != unrevoked || own.revocation.Set(), "every revocation has a deadline")
		bytes += m.size() + g.progress[m.id].size()
		for _, id := range m.target.Active {
			assert.That(!targeted[id], "a task is active in only one target assignment")
			targeted[id] = true
		}
	}
	if len(g.timers.members) == g.members.Len() { // otherwise a failed join has left task offsets
		assert.That(bytes == g.bytes, "the memory estimate matches the members")
	}
	assert.That(len(g.progress) <= len(g.timers.members), "task offsets expire with their member")
	g.verifyOwners()
}

// verifyOwners recomputes the owner index without its methods, which would repeat their mistakes.
func (g *Group) verifyOwners() {
	active, copies := map[topology.TaskID]int{}, map[processTask]int{}
	for _, m := range g.members.Entries() {
		owned := slices.Concat(m.assigned.Active, m.revoking.Active)
		for _, id := range owned {
			assert.That(active[id] == 0, "a task has one active owner")
			active[id] = 1
		}
		for _, id := range slices.Concat(owned, m.assigned.Standby, m.revoking.Standby) {
			copies[processTask{m.metadata.ProcessID, id}]++
		}
	}
	assert.That(maps.Equal(active, g.owners.active), "the active owners match the members")
	assert.That(maps.Equal(copies, g.owners.copies), "the copies in each process match the members")
}
