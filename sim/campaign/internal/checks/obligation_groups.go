package checks

import (
	"time"

	"odradek/core/coordinator/group"
	"odradek/core/coordinator/group/classic"
	"odradek/core/coordinator/group/record"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
)

// surveyedGroup is a group of any type, as its records describe it.
type surveyedGroup struct {
	group.Group
	id      string
	at      *surveyedCoordinator
	members []surveyedMember
	offsets []*record.OffsetCommit
	// emptySince is when a classic group last changed its state.
	emptySince kafka.Timestamp
	// revoking holds the epochs of the members that have yet to give up partitions or tasks.
	revoking map[string]kafka.MemberEpoch
}

// surveyedMember is a member and its timeouts. sessionMs is 0 if the group's settings determine it.
type surveyedMember struct {
	id                     string
	sessionMs, rebalanceMs int32
}

// classicGroup is the part of a classic group that its records do not show during a rebalance.
type classicGroup interface {
	Members() []classic.Member
	Generation() kafka.Generation
}

func (s *survey) addGroups(at *surveyedCoordinator, machine *group.Coordinator) {
	for id := range machine.MemberCounts("") {
		g := &surveyedGroup{Group: machine.Inspect(id), id: id, at: at,
			revoking: map[string]kafka.MemberEpoch{}}
		s.groups = append(s.groups, g)
		if live, ok := g.Group.(classicGroup); ok {
			for _, m := range live.Members() {
				g.members = append(g.members,
					surveyedMember{m.MemberID, m.SessionTimeoutMs, m.RebalanceTimeoutMs})
			}
		}
		for r := range g.Stored() {
			g.add(r)
		}
		for key, value := range machine.Offsets(id) {
			g.offsets = append(g.offsets,
				&record.OffsetCommit{Topic: key.Topic, Partition: key.Partition, Value: value})
		}
	}
}

func (g *surveyedGroup) add(r record.Record) {
	switch r := r.(type) {
	case *record.GroupMetadata:
		g.emptySince = r.Value.CurrentStateTimestamp
	case *record.ConsumerGroupMemberMetadata:
		m := surveyedMember{id: r.MemberID, rebalanceMs: r.Value.RebalanceTimeoutMs}
		if r.Value.ClassicMemberMetadata != nil {
			m.sessionMs = r.Value.ClassicMemberMetadata.SessionTimeoutMs
		}
		g.members = append(g.members, m)
	case *record.StreamsGroupMemberMetadata:
		g.members = append(g.members,
			surveyedMember{id: r.MemberID, rebalanceMs: r.Value.RebalanceTimeoutMs})
	case *record.ShareGroupMemberMetadata:
		g.members = append(g.members, surveyedMember{id: r.MemberID})
	case *record.ConsumerGroupCurrentMemberAssignment:
		if len(r.Value.PartitionsPendingRevocation) > 0 {
			g.revoking[r.MemberID] = r.Value.MemberEpoch
		}
	case *record.StreamsGroupCurrentMemberAssignment:
		if len(r.Value.PendingRevocation.Active) > 0 {
			g.revoking[r.MemberID] = r.Value.MemberEpoch
		}
	}
}

func eachGroup(find func(*survey, *surveyedGroup)) func(*survey) {
	return func(s *survey) {
		for _, g := range s.groups {
			find(s, g)
		}
	}
}

// session returns a member's session timeout.
func (g *surveyedGroup) session(m surveyedMember) time.Duration {
	switch view := g.at.node.view; {
	case m.sessionMs > 0:
		return milliseconds(m.sessionMs)
	case g.Type() == group.Consumer:
		return timerOf(view.GroupConfig(g.id).SessionTimeoutMs)
	case g.Type() == group.Share:
		return timerOf(view.ShareGroupConfig(g.id).SessionTimeoutMs)
	default:
		return timerOf(view.StreamsGroupConfig(g.id).SessionTimeoutMs)
	}
}

// isRebalancing reports whether a classic group waits for JoinGroup or SyncGroup requests.
func (g *surveyedGroup) isRebalancing() bool {
	return g.Type() == group.Classic && g.State() != "Stable" && g.State() != "Empty"
}

// findSilentMembers finds the members that have sent no request since the previous survey. A
// request without a member ID may be that of any member. A classic member's session does not run
// while it waits for a rebalance, and restarts with each generation.
func findSilentMembers(s *survey, g *surveyedGroup) {
	generation := kafka.Generation(0)
	if live, ok := g.Group.(classicGroup); ok {
		generation = live.Generation()
	}
	for _, m := range g.members {
		active := max(s.requests.activeUntil[requester{group: g.id, member: m.id}],
			s.requests.activeUntil[requester{group: g.id}])
		if active < s.now && !g.isRebalancing() {
			s.owe(g.at.node, g.session(m), s.coordinating(g.at),
				"keeps the member %q of group %q in generation %d, which is silent since %v", m.id, g.id,
				generation, time.Duration(active))
		}
	}
}

// findRebalance finds a classic group that waits for its members, and other members that must
// revoke something. If all members are static, the group also waits for their sessions.
func findRebalance(s *survey, g *surveyedGroup) {
	n := g.at.node
	var longest time.Duration
	for _, m := range g.members {
		longest = max(longest, milliseconds(m.rebalanceMs)+milliseconds(m.sessionMs))
		if epoch, ok := g.revoking[m.id]; ok && m.sessionMs == 0 && epoch >= 0 {
			s.owe(n, milliseconds(m.rebalanceMs), s.coordinating(g.at),
				"waits for the member %q of group %q to revoke in epoch %d", m.id, g.id, epoch)
		}
	}
	if g.isRebalancing() {
		s.owe(n, longest+n.duration(config.GroupInitialRebalanceDelayMs), s.coordinating(g.at),
			"keeps group %q in state %s and generation %d", g.id, g.State(),
			g.Group.(classicGroup).Generation())
	}
}

// orphanAge is the age from which the periodic check deletes an offset of an unknown topic.
const orphanAge = time.Minute

// findExpiredOffsets inspects the offsets of a group, and the group itself if it is empty.
//
// Limit of CL-Groups: Empty share groups never expire. The offsets of a group with members,
// and those in a partition of __consumer_offsets with an open transaction, are not checked for
// expiry.
func findExpiredOffsets(s *survey, g *surveyedGroup) {
	n := g.at.node
	if hasOpenTransaction(g.at.Replica) {
		return
	}
	owe := func(lifetime time.Duration, format string, args ...any) {
		// A check that deletes offsets of deleted topics leaves the rest to the next one.
		s.owe(n, 2*n.duration(config.OffsetsRetentionCheckIntervalMs),
			s.coordinating(g.at)+s.trustedClock(n, lifetime), format, args...)
	}
	joined := s.requests.activeUntil[requester{group: g.id}]
	isEmpty := len(g.members) == 0 && joined < s.now
	retention := 60_000 * n.number(config.OffsetsRetentionMinutes)
	for _, o := range g.offsets {
		v := o.Value
		lifetime := retention
		if v.ExpireTimestamp != kafka.NoTimestamp {
			lifetime = int64(v.ExpireTimestamp - v.CommitTimestamp)
		}
		isOrphan := !v.TopicID.IsZero() && n.view.Image.TopicByID(v.TopicID) == nil
		if isOrphan && timerOf(int64(n.Wall()-v.CommitTimestamp)) > orphanAge {
			owe(0, "keeps an offset of group %q for the deleted topic %q", g.id, o.Topic)
		} else if isEmpty && int64(n.Wall()-max(v.CommitTimestamp, g.emptySince)) > lifetime {
			// A clock error within the broker's retention also delays an offset with a shorter one.
			owe(timerOf(max(lifetime, retention)), "keeps the offset of group %q for %s-%d from time %d",
				g.id, o.Topic, o.Partition, v.CommitTimestamp)
		}
	}
	if isEmpty && len(g.offsets) == 0 && g.Type() != group.Share {
		owe(0, "keeps the empty group %q at offset %d", g.id, g.at.Log.LogEndOffset())
	}
}
