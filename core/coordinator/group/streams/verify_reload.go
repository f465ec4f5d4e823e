package streams

import (
	"maps"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/assert"
	"odradek/core/coordinator"
)

// VerifyReload asserts that a group that has just been loaded from the log responds like g. It
// leaves g unchanged, and is for tests and the simulator. Only the in-memory state that scratchCopy
// omits may differ.
func (g *Group) VerifyReload(c *Call, loaded *Group) {
	want, got := g.scratchCopy(), loaded.scratchCopy()
	coordinator.AssertSameResponse("StreamsGroupDescribe", want.probeDescribe(c), got.probeDescribe(c))
	probes := 0
	for id, m := range g.members.Entries() {
		other, _ := loaded.members.Get(id)
		assert.That(m.current.equal(&other.current), "a reload preserves a member's assignment")
		assert.That(maps.Equal(m.since, other.since), "a reload preserves the assignment epochs")
		assert.That(loaded.timers.members[id].session.Due() == c.Now.Plus(c.Settings.SessionTimeout),
			"a reload starts a full session")
		if probes < coordinator.ProbesMax {
			coordinator.AssertSameDecision("a stream thread's next heartbeat", want.probeHeartbeat(*c, m),
				got.probeHeartbeat(*c, m))
			probes++
		}
	}
}

// scratchCopy returns a group with the same persistent state and caches, whose decisions do not
// affect g. It must not apply records.
func (g *Group) scratchCopy() *Group {
	scratch := *g
	scratch.timers = newTimers()
	scratch.progress = map[string]progress{}
	scratch.description = description{}
	scratch.owners.former = nil
	scratch.shutdownBy = ""
	scratch.endpointEpoch = 0
	return &scratch
}

func (g *Group) probeDescribe(c *Call) kmsg.Response {
	return &kmsg.StreamsGroupDescribeResponse{
		Groups: []kmsg.StreamsGroupDescribeResponseGroup{g.Describe(c.Topics)}}
}

// probeHeartbeat acknowledges a member's assignment, and requests the routing table.
func (g *Group) probeHeartbeat(c Call, m *member) (d coordinator.Decision) {
	c.Client = coordinator.Client{ID: m.metadata.ClientID, Host: m.metadata.ClientHost}
	records, response := g.Heartbeat(&c, &kmsg.StreamsGroupHeartbeatRequest{Version: 1,
		MemberID: m.id, InstanceID: m.metadata.InstanceID, MemberEpoch: int32(m.epoch),
		RebalanceTimeoutMillis: -1, EndpointInformationEpoch: -1,
		ActiveTasks: m.assigned.Active.Wire(), StandbyTasks: m.assigned.Standby.Wire()})
	d.Write(records...)
	d.Respond(0, response)
	return d
}
