package share

import (
	"iter"
	"slices"

	"odradek/core/assert"
	"odradek/core/coordinator/group/assign"
	"odradek/core/coordinator/group/internal/namelist"
	"odradek/core/coordinator/group/record"
	"odradek/core/kafka"
)

// Apply applies one of the group's records.
func (g *Group) Apply(r record.ShareRecord) {
	assert.That(r.ShareGroup() == g.id, "a share group applies only its own records")
	if _, current := r.(*record.ShareGroupCurrentMemberAssignment); !current {
		g.settled = false
	}
	g.bytes -= g.sizeAt(r)
	switch r := r.(type) {
	case *record.ShareGroupMetadata:
		g.metadata = r.Value
	case *record.ShareGroupTargetAssignmentMetadata:
		g.assignment = r.Value
	case *record.ShareGroupStatePartitionMetadata:
		g.listed = r.Value
		g.WorkExceeds = 0
		g.summary = nil
	case *record.ShareGroupMemberMetadata:
		g.applyMember(r.MemberID, r.Value)
	case *record.ShareGroupTargetAssignmentMember:
		if r.Value == nil {
			g.targets.Delete(r.MemberID)
		} else {
			g.targets.Put(r.MemberID, decodeSet(r.Value.TopicPartitions))
		}
	case *record.ShareGroupCurrentMemberAssignment:
		if r.Value == nil {
			g.current.Delete(r.MemberID)
		} else {
			g.current.Put(r.MemberID, r.Value)
		}
	}
	g.bytes += g.sizeAt(r)
}

func (g *Group) applyMember(id string, value *memberMetadata) {
	m, known := g.members.Get(id)
	if known && g.lists.Add(m.SubscribedTopicNames, -1) {
		g.summary = nil
	}
	if value == nil {
		g.members.Delete(id)
		return
	}
	if !known {
		m = &member{}
		g.members.Put(id, m)
		g.wakeBy(0) // Apply has no clock: fire the timer now, so that Expire starts the session
	}
	m.memberMetadata = *value
	m.SubscribedTopicNames, _ = g.lists.Find(namelist.Sorted(value.SubscribedTopicNames))
	if g.lists.Add(m.SubscribedTopicNames, 1) {
		g.summary = nil
	}
}

// Stored yields the group's records as they would remain in a fully compacted log.
func (g *Group) Stored() iter.Seq[record.Record] {
	var all []record.Record
	for id, m := range g.members.Entries() {
		all = append(all, g.memberRecord(id, m.memberMetadata))
	}
	if g.metadata != nil {
		all = append(all, &record.ShareGroupMetadata{GroupID: g.id, Value: g.metadata})
	}
	for id, target := range g.targets.Entries() {
		all = append(all, g.targetRecord(id, target))
	}
	if g.assignment != nil {
		all = append(all, &record.ShareGroupTargetAssignmentMetadata{GroupID: g.id, Value: g.assignment})
	}
	for id, current := range g.current.Entries() {
		all = append(all, g.currentRecord(id, current))
	}
	if g.listed != nil {
		all = append(all, &record.ShareGroupStatePartitionMetadata{GroupID: g.id, Value: g.listed})
	}
	return slices.Values(all)
}

// Tombstones returns the records that delete an empty group, in the order that Kafka requires.
func (g *Group) Tombstones() []record.Record {
	assert.That(g.Empty(), "only an empty share group is deleted")
	return []record.Record{&record.ShareGroupTargetAssignmentMetadata{GroupID: g.id},
		&record.ShareGroupStatePartitionMetadata{GroupID: g.id},
		&record.ShareGroupMetadata{GroupID: g.id}}
}

func (g *Group) memberTombstones(id string) []record.Record {
	return []record.Record{g.currentRecord(id, nil),
		&record.ShareGroupTargetAssignmentMember{GroupID: g.id, MemberID: id},
		&record.ShareGroupMemberMetadata{GroupID: g.id, MemberID: id}}
}

func (g *Group) epochRecord(epoch kafka.MemberEpoch, hash int64) record.Record {
	return &record.ShareGroupMetadata{GroupID: g.id,
		Value: &record.ShareGroupMetadataValue{Epoch: epoch, MetadataHash: hash}}
}

func (g *Group) memberRecord(id string, value memberMetadata) record.Record {
	return &record.ShareGroupMemberMetadata{GroupID: g.id, MemberID: id, Value: &value}
}

func (g *Group) targetRecord(id string, target assign.Set) record.Record {
	return &record.ShareGroupTargetAssignmentMember{GroupID: g.id, MemberID: id,
		Value: &record.ShareGroupTargetAssignmentMemberValue{TopicPartitions: encodeSet(target)}}
}

func (g *Group) currentRecord(id string, value *currentAssignment) record.Record {
	return &record.ShareGroupCurrentMemberAssignment{GroupID: g.id, MemberID: id, Value: value}
}

func encodeSet(set assign.Set) (topics []record.TopicPartitions) {
	for _, t := range set {
		topics = append(topics, record.TopicPartitions{TopicID: t.Topic, Partitions: t.Partitions})
	}
	return topics
}

func decodeSet(topics []record.TopicPartitions) assign.Set {
	var set assign.Set
	for _, t := range topics {
		set = append(set, assign.TopicPartitions{Topic: t.TopicID, Partitions: t.Partitions})
	}
	return assign.MakeSet(set)
}
