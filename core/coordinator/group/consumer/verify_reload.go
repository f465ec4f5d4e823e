package consumer

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/assert"
	"odradek/core/coordinator"
	"odradek/core/kafka"
)

// VerifyReload asserts that a group that has just been loaded from the log responds like g. It
// leaves g unchanged, and is for tests and the simulator. The legal differences are:
//   - Timers restart, and a classic member's rejoin timeout waits for its next heartbeat.
//   - A resolution or downgrade that was too large is tried again.
//   - The new epoch that waits for an unresolved regular expression may come earlier.
func (g *Group) VerifyReload(c *Call, loaded *Group) {
	coordinator.AssertSameResponse("ConsumerGroupDescribe", g.probeDescribe(c),
		loaded.probeDescribe(c))
	coordinator.AssertSame("the subscribed topics", g.counts.names.Len(), loaded.counts.names.Len())
	for name := range g.counts.names.Entries() {
		assert.That(loaded.Subscribed(name), "a reload preserves the subscribed topics")
	}
	probes := 0
	for id, m := range g.members.Entries() {
		other, _ := loaded.members.Get(id)
		assert.That(m.sameMetadata(other), "a reload preserves a member's metadata")
		assert.That(m.sameCurrent(other), "a reload preserves the epochs that validate commits")
		coordinator.AssertSame("a revocation deadline", g.limitsRevocation(m),
			loaded.limitsRevocation(other))
		if probes < coordinator.ProbesMax {
			g.verifyHeartbeat(c, m, loaded)
			probes++
		}
	}
}

// verifyHeartbeat compares a member's next heartbeat, and the session that it starts.
func (g *Group) verifyHeartbeat(c *Call, m *member, loaded *Group) {
	live := g.scratchCopy()
	coordinator.AssertSameDecision("a consumer's next heartbeat", live.probeHeartbeat(*c, m),
		loaded.scratchCopy().probeHeartbeat(*c, m))
	session := timer{kind: timerSession, member: m.id}
	if deadline, renewed := live.timers.set[session]; renewed {
		coordinator.AssertSame("the length of a session", deadline, loaded.timers.set[session])
	}
}

// limitsRevocation reports whether a member's rebalance timer will remove it.
func (g *Group) limitsRevocation(m *member) bool {
	at, set := g.timers.set[timer{kind: timerRebalance, member: m.id}]
	epoch, _ := g.timers.byTime.Get(timer{at, timerRebalance, m.id})
	return set && m.timedOut(timerRebalance, epoch)
}

// scratchCopy returns a group with the same state and caches, whose decisions do not affect g. It
// must not apply records.
func (g *Group) scratchCopy() *Group {
	scratch := *g
	scratch.timers = newTimers()
	scratch.regexTooLarge = false
	for regex := range g.counts.regexes.Entries() {
		if g.resolved(regex) == nil {
			scratch.refresh = refresh{}
		}
	}
	return &scratch
}

func (g *Group) probeDescribe(c *Call) kmsg.Response {
	return &kmsg.ConsumerGroupDescribeResponse{
		Groups: []kmsg.ConsumerGroupDescribeResponseGroup{g.Describe(c)}}
}

// probeHeartbeat acknowledges a member's assignment, or rejoins as a static member that has left.
func (g *Group) probeHeartbeat(c Call, m *member) coordinator.Decision {
	if m.classic() {
		return g.ClassicHeartbeat(&c, 0, &kmsg.HeartbeatRequest{MemberID: m.id,
			InstanceID: m.InstanceID, Generation: int32(m.epoch)})
	}
	c.Client = coordinator.Client{ID: m.ClientID, Host: m.ClientHost}
	q := &kmsg.ConsumerGroupHeartbeatRequest{MemberID: m.id, InstanceID: m.InstanceID,
		MemberEpoch: int32(max(m.epoch, kafka.JoinEpoch)), RebalanceTimeoutMillis: -1,
		Topics: []kmsg.ConsumerGroupHeartbeatRequestTopic{}}
	for _, t := range assignment(m.assigned).Topics {
		q.Topics = append(q.Topics, kmsg.ConsumerGroupHeartbeatRequestTopic(t))
	}
	d, _ := g.Heartbeat(&c, 0, q)
	return d
}
