package share

import (
	"cmp"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/assert"
	"odradek/core/coordinator"
	"odradek/core/coordinator/group/internal/timer"
	"odradek/core/order"
)

// VerifyReload asserts that a group that has just been loaded from the log responds like g. It
// leaves g unchanged, and is for tests and the simulator. The only legal difference is that
// sessions and the backoff of short heartbeat intervals restart.
func (g *Group) VerifyReload(c *Call, loaded *Group) {
	coordinator.AssertSameResponse("ShareGroupDescribe", g.probeDescribe(c), loaded.probeDescribe(c))
	coordinator.AssertSame("the initialized partitions", g.InitializedTopics(c.Topics),
		loaded.InitializedTopics(c.Topics))
	coordinator.AssertSame("whether a group has share state", g.HasState(c.Topics),
		loaded.HasState(c.Topics))
	if want, got := g.Work(c.Topics), loaded.Work(c.Topics); !want.Empty() || !got.Empty() {
		coordinator.AssertSame("the work for the share coordinator", want, got)
	}
	probes := 0
	for id, m := range g.members.Entries() {
		assert.That(g.sessions.Due() <= max(m.deadline, c.Now+1), "the timer fires by every deadline")
		assert.That(loaded.sessions.Due() <= c.Now, "a reload starts the sessions at once")
		coordinator.AssertSame("a member's previous epoch", g.currentOf(id).PreviousMemberEpoch,
			loaded.currentOf(id).PreviousMemberEpoch)
		if probes < coordinator.ProbesMax {
			coordinator.AssertSameDecision("a share consumer's next heartbeat",
				g.scratchCopy().probeHeartbeat(*c, id), loaded.scratchCopy().probeHeartbeat(*c, id))
			probes++
		}
	}
}

// scratchCopy returns a group with the same state and caches, whose decisions do not affect g. It
// must not apply records.
func (g *Group) scratchCopy() *Group {
	scratch := *g
	scratch.timers = timer.NewQueue()
	scratch.sessions = timer.Timer{}
	scratch.members = order.NewMap[string, *member](cmp.Compare[string])
	for id, m := range g.members.Entries() {
		scratch.members.Put(id, &member{memberMetadata: m.memberMetadata})
	}
	return &scratch
}

func (g *Group) probeDescribe(c *Call) kmsg.Response {
	return &kmsg.ShareGroupDescribeResponse{
		Groups: []kmsg.ShareGroupDescribeResponseGroup{g.Describe(c.Topics)}}
}

func (g *Group) probeHeartbeat(c Call, id string) (d coordinator.Decision) {
	m, _ := g.members.Get(id)
	c.Client = coordinator.Client{ID: m.ClientID, Host: m.ClientHost}
	c.Decision = &d
	response, rejected := g.Heartbeat(&c, &kmsg.ShareGroupHeartbeatRequest{MemberID: id,
		MemberEpoch: int32(g.currentOf(id).MemberEpoch)})
	assert.That(rejected == nil, "a heartbeat with the member's epoch succeeds")
	d.Respond(0, response)
	return d
}
