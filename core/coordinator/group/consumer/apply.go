package consumer

import (
	"odradek/core/assert"
	"odradek/core/coordinator/group/assign"
	"odradek/core/coordinator/group/internal/namelist"
	"odradek/core/coordinator/group/record"
)

// Apply applies a consumer group record, and is the only way to change persistent state. Records
// may arrive in any order. A tombstone for an unknown key has no effect.
func (g *Group) Apply(r record.Record) {
	switch r := r.(type) {
	case *record.ConsumerGroupMetadata:
		g.applyEpoch(r.Value)
	case *record.ConsumerGroupPartitionMetadata:
		g.extra.partitionMetadata = r.Value
	case *record.ConsumerGroupMemberMetadata:
		g.applyMetadata(r.MemberID, r.Value)
	case *record.ConsumerGroupTargetAssignmentMetadata:
		g.applyAssignmentEpoch(r.Value)
	case *record.ConsumerGroupTargetAssignmentMember:
		g.applyTarget(r.MemberID, r.Value)
	case *record.ConsumerGroupCurrentMemberAssignment:
		g.applyCurrent(r.MemberID, r.Value)
	case *record.ConsumerGroupRegularExpression:
		g.applyRegex(r.RegularExpression, r.Value)
	default:
		assert.Unreachable("a consumer group applies only KIP-848 records")
	}
}

func (g *Group) applyEpoch(value *record.ConsumerGroupMetadataValue) {
	g.needsRebalance = false
	g.extra.epoch = value != nil
	if value == nil {
		value = &record.ConsumerGroupMetadataValue{Epoch: initialEpoch}
	}
	g.epoch, g.metadataHash = value.Epoch, value.MetadataHash
}

func (g *Group) applyAssignmentEpoch(value *record.ConsumerGroupTargetAssignmentMetadataValue) {
	g.extra.assignment = value != nil
	if value == nil {
		value = &record.ConsumerGroupTargetAssignmentMetadataValue{AssignmentEpoch: initialEpoch}
	}
	g.assignmentEpoch, g.assignmentTimestamp = value.AssignmentEpoch, value.AssignmentTimestamp
}

func (g *Group) applyTarget(id string, value *record.ConsumerGroupTargetAssignmentMemberValue) {
	g.counts.bytes -= targetSize(g.target(id))
	if value == nil {
		g.targets.Delete(id)
		return
	}
	var topics []assign.TopicPartitions
	for _, t := range value.TopicPartitions {
		topics = append(topics, assign.TopicPartitions{Topic: t.TopicID, Partitions: t.Partitions})
	}
	set := assign.MakeSet(topics)
	g.targets.Put(id, set)
	g.counts.bytes += targetSize(set)
}

// applyMetadata applies a member's metadata record, which creates, updates or removes the member.
func (g *Group) applyMetadata(id string, value *record.ConsumerGroupMemberMetadataValue) {
	old, known := g.members.Get(id)
	if value == nil {
		if !known {
			return
		}
		g.counts.removeMember(old)
		g.members.Delete(id)
		if old.hasCurrent() {
			g.extra.orphans.Put(id, old.withoutMetadata())
		}
		g.shrink()
		return
	}
	next := newMember(id)
	if known {
		g.counts.removeMember(old)
		*next = *old
	} else if orphan, found := g.extra.orphans.Get(id); found {
		*next = *orphan
		g.extra.orphans.Delete(id)
	}
	next.metadata = *value
	next.SubscribedTopicNames, _ = g.counts.lists.Find(namelist.Sorted(value.SubscribedTopicNames))
	g.members.Put(id, next)
	g.counts.addMember(next)
}

// applyCurrent applies a member's current assignment.
func (g *Group) applyCurrent(id string,
	value *record.ConsumerGroupCurrentMemberAssignmentValue) {
	old, isMember := g.members.Get(id)
	if !isMember {
		old, _ = g.extra.orphans.Get(id)
	}
	next := newMember(id)
	if old != nil {
		next.metadata = old.metadata
		g.counts.release(old)
	}
	if value != nil {
		next.epoch, next.previousEpoch = value.MemberEpoch, value.PreviousMemberEpoch
		next.state = memberState(value.State)
		next.assigned = makeOwned(value.AssignedPartitions, value.MemberEpoch)
		next.revoking = makeOwned(value.PartitionsPendingRevocation, value.MemberEpoch)
		if next.state != UnrevokedPartitions {
			g.timers.stop(timerRebalance, id)
		}
	}
	g.counts.hold(next)
	switch {
	case isMember:
		g.members.Put(id, next)
	case value == nil:
		g.extra.orphans.Delete(id)
	default:
		g.extra.orphans.Put(id, next)
	}
}

func (g *Group) applyRegex(regex string, value *record.ConsumerGroupRegularExpressionValue) {
	g.regexTooLarge = false
	if old, known := g.regexes.Get(regex); known {
		g.counts.subtractRegex(old.Topics)
		g.regexes.Delete(regex)
	}
	if value == nil {
		return
	}
	resolved := *value
	resolved.Topics = namelist.Sorted(value.Topics)
	g.regexes.Put(regex, &resolved)
	g.counts.addRegex(resolved.Topics)
}

// memberState decodes the state in a record.
func memberState(value int8) MemberState {
	switch s := MemberState(value); s {
	case Stable, UnrevokedPartitions, UnreleasedPartitions:
		return s
	}
	return UnknownState
}

// hasCurrent reports whether the member has a current assignment record.
func (m *member) hasCurrent() bool {
	fresh := newMember(m.id)
	return !m.sameCurrent(fresh)
}

// withoutMetadata returns a copy of the member with default metadata.
func (m *member) withoutMetadata() *member {
	bare := *m
	bare.metadata = newMember(m.id).metadata
	return &bare
}
