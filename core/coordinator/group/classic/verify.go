package classic

import (
	"cmp"
	"maps"
	"slices"

	"odradek/core/assert"
	"odradek/core/coordinator/group/record"
	"odradek/core/order"
)

// Verify asserts the invariants that hold between steps. It scans every member, and is for tests
// and the simulator.
func (g *Group) Verify(id string) {
	assert.That(g.id == id, "a group is stored under its own ID")
	assert.That((g.state == Empty) == (len(g.members) == 0) || g.state == PreparingRebalance,
		"outside PreparingRebalance, a group is Empty exactly when it has no members")
	g.verifyMembers()
	g.verifyCounts()
	g.verifySize()
	assert.That(g.leaderID == "" && len(g.members) == 0 || g.byID[g.leaderID] != nil,
		"the leader is a member")
	assert.That(g.state != PreparingRebalance || g.join.Set(), "the join phase has a timeout")
	assert.That(g.awaitingSync == 0 || g.sync.Set(), "the sync phase has a timeout")
	if g.state == Stable || g.state == CompletingRebalance {
		assert.That(g.protocol != nil && g.supported[*g.protocol] == len(g.members),
			"the protocol is supported by every member")
	}
}

func (g *Group) verifyMembers() {
	for _, m := range g.members {
		assert.That(g.byID[m.memberID] == m, "a member is indexed by its ID")
		assert.That(!m.isStatic() || g.static[*m.groupInstanceID] == m.memberID,
			"a static member is indexed by its instance ID")
		assert.That(!g.pending.Has(m.memberID), "a joined member is not pending")
		assert.That(m.join == nil || g.state == PreparingRebalance,
			"a JoinGroup is pending only in PreparingRebalance")
		assert.That(m.sync == nil || g.state == CompletingRebalance,
			"a SyncGroup is pending only in CompletingRebalance")
		assert.That(m.session.Set() || m.join != nil || m.sync != nil,
			"a member without a pending request has a session timer")
		names := slices.Clone(m.protocols)
		order.Sort(names, func(a, b record.ClassicProtocol) int {
			return cmp.Compare(a.Name, b.Name)
		})
		assert.That(len(slices.CompactFunc(names, sameName)) == len(m.protocols),
			"a member lists each protocol once")
	}
}

func sameName(a, b record.ClassicProtocol) bool { return a.Name == b.Name }

func (g *Group) verifyCounts() {
	joining, syncing, static := 0, 0, 0
	supported := map[string]int{}
	for _, m := range g.members {
		if m.join != nil {
			joining++
		}
		if m.syncPending {
			syncing++
		}
		if m.isStatic() {
			static++
		}
		for _, p := range m.protocols {
			supported[p.Name]++
		}
	}
	assert.That(maps.Equal(supported, g.supported), "protocol counts match the members")
	assert.That(joining == g.awaitingJoin, "awaitingJoin matches the members")
	assert.That(syncing == g.awaitingSync, "awaitingSync matches the members")
	assert.That(len(g.byID) == len(g.members) && len(g.static) == static,
		"the member indexes have no stale entries")
}

func (g *Group) verifySize() {
	bytes := 0
	for _, m := range g.members {
		bytes += m.size()
	}
	for id, p := range g.pending.Entries() {
		assert.That(p.session.Set(), "a pending member ID expires")
		bytes += pendingBytes + len(id)
	}
	assert.That(bytes == g.liveBytes, "the memory estimate matches the members")
}
