package consumer

import (
	"odradek/core/coordinator/group/record"
	"odradek/core/kafka"
)

// Downgrade describes the classic group that replaces a consumer group. The step's records delete
// the consumer group, and the caller adds the classic group's record.
type Downgrade struct {
	// Generation is the classic group's first generation, which is the group epoch.
	Generation kafka.Generation
	Members    []ClassicMember
	// Rebalance is set if the members must rejoin, because some may not have their target assignment.
	Rebalance bool
}

// ClassicMember describes a member during an upgrade or downgrade.
type ClassicMember struct {
	MemberID             string
	InstanceID           *string
	ClientID, ClientHost string
	RebalanceTimeoutMs   int32
	SessionTimeoutMs     int32
	// Protocols lists the supported protocols in order of preference.
	Protocols []record.ClassicProtocol
	// Assignment is encoded in the embedded consumer protocol.
	Assignment []byte
}

// downgradesWithout reports whether removing these members downgrades the group.
func (g *Group) downgradesWithout(s *Settings, removed []*member) bool {
	if g.downgradeTooLarge {
		return false
	}
	classic, size := g.counts.classic, g.members.Len()-len(removed)
	for _, m := range removed {
		if m.classic() {
			classic--
		}
	}
	return classic == size && size > 0 && s.MigrationPolicy.Downgrade() && size <= s.ClassicMaxSize
}

// downgradesFor reports whether the group is downgraded when a classic member joins with the given
// instance ID. That happens only if it replaces the last consumer-protocol member.
func (g *Group) downgradesFor(s *Settings, instance *string) bool {
	if instance == nil || g.downgradeTooLarge {
		return false
	}
	replaced := g.staticMember(*instance)
	return replaced != nil && !replaced.classic() && g.counts.classic == g.members.Len()-1 &&
		s.MigrationPolicy.Downgrade() && g.members.Len() <= s.ClassicMaxSize
}

// classicHaveTargets reports whether every classic member has reached its target assignment. If one
// has not, the downgraded group must start with a rebalance: a Stable classic group would never
// send that member its new assignment. Kafka omits this check.
func (g *Group) classicHaveTargets() bool {
	for _, m := range g.members.Entries() {
		if m.classic() && (m.epoch < g.assignmentEpoch || m.state != Stable) {
			return false
		}
	}
	return true
}

// convertToClassic replaces the step's records with the group's tombstones, and puts all members
// except the removed ones in s.downgrade. joining, if not nil, is a static member that replaces the
// existing member with its instance ID.
func (s *step) convertToClassic(removed []*member, joining *member, rebalance bool) {
	down := &Downgrade{Generation: kafka.Generation(s.g.epoch), Rebalance: rebalance}
	left := map[string]bool{}
	for _, m := range removed {
		left[m.id] = true
	}
	add := func(m *member, targetOf string) {
		converted := ClassicMember{MemberID: m.id, InstanceID: m.InstanceID, ClientID: m.ClientID,
			ClientHost: m.ClientHost, RebalanceTimeoutMs: m.RebalanceTimeoutMs,
			SessionTimeoutMs: m.ClassicMemberMetadata.SessionTimeoutMs,
			Protocols:        m.ClassicMemberMetadata.SupportedProtocols}
		converted.Assignment = assignmentBytes(s.g.target(targetOf), m.protocol().Metadata, s.Topics)
		s.Pace.Work(1 + len(s.g.target(targetOf)))
		down.Members = append(down.Members, converted)
	}
	replaced := ""
	if joining != nil {
		replaced = s.g.staticMember(*joining.InstanceID).id
	}
	for id, m := range s.g.members.Entries() {
		if !left[id] && id != replaced {
			add(m, id)
		}
	}
	if joining != nil {
		add(joining, replaced)
	}
	s.records = s.g.Tombstones()
	s.downgrade = down
}

// Tombstones returns the records that delete the group, but not its offsets. Source: Kafka,
// ConsumerGroup.createGroupTombstoneRecords.
func (g *Group) Tombstones() []record.Record {
	var records []record.Record
	for id := range g.members.Entries() {
		records = append(records,
			&record.ConsumerGroupCurrentMemberAssignment{GroupID: g.id, MemberID: id})
	}
	for id := range g.extra.orphans.Entries() {
		records = append(records,
			&record.ConsumerGroupCurrentMemberAssignment{GroupID: g.id, MemberID: id})
	}
	for id := range g.targets.Entries() {
		records = append(records,
			&record.ConsumerGroupTargetAssignmentMember{GroupID: g.id, MemberID: id})
	}
	records = append(records, &record.ConsumerGroupTargetAssignmentMetadata{GroupID: g.id})
	for id := range g.members.Entries() {
		records = append(records, &record.ConsumerGroupMemberMetadata{GroupID: g.id, MemberID: id})
	}
	for regex := range g.regexes.Entries() {
		records = append(records, regexTombstone(g.id, regex))
	}
	return append(records, &record.ConsumerGroupPartitionMetadata{GroupID: g.id},
		&record.ConsumerGroupMetadata{GroupID: g.id})
}
