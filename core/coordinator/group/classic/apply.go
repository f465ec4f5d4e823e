package classic

import (
	"odradek/core/coordinator/group/internal/timer"
	"odradek/core/coordinator/group/record"
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Apply stores the group's latest record in g.stored, and changes nothing else. A live group
// already updated its other fields when it wrote the record, and a loading group sets them in
// Begin.
func (g *Group) Apply(value *record.GroupMetadataValue) {
	g.stored = value
	g.storedBytes = storedSize(value)
}

// Begin restores a loaded group from its last record and starts a full session for each member. It
// triggers a rebalance if the record has no state timestamp, which is how TakeOver marks an
// unfinished rebalance, or if the group exceeds group.max.size. In an oversized group, the last
// members to rejoin are rejected.
//
// A member that left after the stored generation reappears until its session expires. That is safe,
// because its partitions cannot have been reassigned without a new record.
func (g *Group) Begin(s *Step) {
	value := g.stored
	if value == nil {
		return
	}
	g.generation, g.protocolType, g.protocol = value.Generation, value.ProtocolType, value.Protocol
	g.currentStateTimestamp = value.CurrentStateTimestamp
	for i := range value.Members {
		g.loadMember(value, &value.Members[i])
	}
	g.previous, g.state = Dead, Empty
	if len(g.members) > 0 {
		g.state = Stable
		if value.Leader != nil && g.byID[*value.Leader] != nil {
			g.leaderID = *value.Leader
		}
	}
	g.updateSubscribedTopics(s)
	for _, m := range g.members {
		g.resetSession(s, m)
	}
	needsRebalance := g.state == Stable && value.CurrentStateTimestamp == kafka.NoTimestamp
	if needsRebalance || len(g.members) > int(s.Settings.GroupMaxSize) {
		g.prepareRebalance(s, "coordinator loaded")
	}
}

// loadMember restores a member from its record. It skips a member that would violate an invariant,
// because another Kafka implementation may have written the record.
func (g *Group) loadMember(value *record.GroupMetadataValue, r *record.GroupMember) {
	if g.byID[r.MemberID] != nil || r.MemberID == "" || value.Protocol == nil {
		return
	}
	if r.GroupInstanceID != nil && g.static[*r.GroupInstanceID] != "" {
		return
	}
	m := &member{
		memberID: r.MemberID, groupInstanceID: r.GroupInstanceID,
		clientID: r.ClientID, clientHost: r.ClientHost,
		rebalanceTimeoutMs: r.RebalanceTimeout, sessionTimeoutMs: r.SessionTimeout,
		protocols:  []record.ClassicProtocol{{Name: *value.Protocol, Metadata: r.Subscription}},
		assignment: r.Assignment, session: timer.Timer{Group: g.id, Member: r.MemberID},
	}
	// Brokers before 0.10.1 did not store a rebalance timeout.
	if m.rebalanceTimeoutMs == -1 {
		m.rebalanceTimeoutMs = m.sessionTimeoutMs
	}
	g.add(m)
}

// Tombstone returns the record that deletes the group.
func (g *Group) Tombstone() record.Record { return &record.GroupMetadata{Group: g.id} }

// Retire stops the timers of a group that is deleted or replaced. Such a group has no pending
// requests.
func (g *Group) Retire() { g.stopTimers() }

// Describe fills in a DescribeGroups result. Member metadata is included only in Stable, because
// members may not yet share a protocol in other states.
func (g *Group) Describe(into *kmsg.DescribeGroupsResponseGroup) {
	into.State, into.ProtocolType = g.state.String(), g.protocolType
	if g.state == Stable {
		into.Protocol = *g.protocol
	}
	for _, m := range g.members {
		member := kmsg.NewDescribeGroupsResponseGroupMember()
		member.MemberID, member.InstanceID = m.memberID, m.groupInstanceID
		member.ClientID, member.ClientHost = m.clientID, m.clientHost
		member.MemberAssignment = m.assignment
		if g.state == Stable {
			member.ProtocolMetadata = m.metadata(*g.protocol)
		}
		into.Members = append(into.Members, member)
	}
}
