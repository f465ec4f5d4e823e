package streams

import (
	"bytes"
	"iter"
	"slices"

	"odradek/core/assert"
	"odradek/core/coordinator/group/record"
	"odradek/core/coordinator/group/streams/internal/topology"
	"odradek/core/kafka"
)

// Stored yields the latest record of each of the group's keys, without tombstones.
func (g *Group) Stored() iter.Seq[record.Record] {
	var all []record.Record
	add := func(exists bool, r record.Record) {
		if exists {
			all = append(all, r)
		}
	}
	if g.topology != nil {
		add(true, &record.StreamsGroupTopology{GroupID: g.id,
			Value: g.topology.StreamsGroupTopologyValue})
	}
	add(g.metadata != nil, g.epochRecord(g.inputs()))
	add(g.assignment != nil,
		&record.StreamsGroupTargetAssignmentMetadata{GroupID: g.id, Value: g.assignment})
	for id, m := range g.members.Entries() {
		add(m.hasMetadata, g.metadataRecord(m))
		add(m.hasTarget, g.targetRecord(id, m.target))
		add(m.hasCurrent, g.currentRecord(m))
	}
	return slices.Values(all)
}

// Tombstones returns the records that delete an empty group, in the order that Kafka requires.
func (g *Group) Tombstones() []record.Record {
	assert.That(g.Empty(), "only an empty streams group is deleted")
	return []record.Record{&record.StreamsGroupTargetAssignmentMetadata{GroupID: g.id},
		&record.StreamsGroupMetadata{GroupID: g.id}, &record.StreamsGroupTopology{GroupID: g.id}}
}

// memberTombstones returns the records that remove a member, in the order that Kafka requires.
func (g *Group) memberTombstones(id string) []record.Record {
	return []record.Record{&record.StreamsGroupCurrentMemberAssignment{GroupID: g.id, MemberID: id},
		&record.StreamsGroupTargetAssignmentMember{GroupID: g.id, MemberID: id},
		&record.StreamsGroupMemberMetadata{GroupID: g.id, MemberID: id}}
}

func (g *Group) epochRecord(value record.StreamsGroupMetadataValue) record.Record {
	return &record.StreamsGroupMetadata{GroupID: g.id, Value: &value}
}

func (g *Group) assignmentRecord(epoch kafka.MemberEpoch, at kafka.Timestamp) record.Record {
	return &record.StreamsGroupTargetAssignmentMetadata{GroupID: g.id,
		Value: &record.StreamsGroupTargetAssignmentMetadataValue{AssignmentEpoch: epoch,
			AssignmentTimestamp: at}}
}

func (g *Group) metadataRecord(m *member) record.Record {
	value := m.metadata
	return &record.StreamsGroupMemberMetadata{GroupID: g.id, MemberID: m.id, Value: &value}
}

func (g *Group) targetRecord(id string, target topology.Assignment) record.Record {
	return &record.StreamsGroupTargetAssignmentMember{GroupID: g.id, MemberID: id,
		Value: &record.StreamsGroupTargetAssignmentMemberValue{Tasks: encodeTasks(target)}}
}

func (g *Group) currentRecord(m *member) record.Record {
	encode := func(a topology.Assignment) record.Tasks {
		stored := encodeTasks(a)
		for i := range stored.Active {
			entry := &stored.Active[i]
			for _, p := range entry.Partitions {
				entry.AssignmentEpochs = append(entry.AssignmentEpochs,
					m.assignedAt(topology.TaskID{Subtopology: entry.SubtopologyID, Partition: p}))
			}
		}
		return stored
	}
	return &record.StreamsGroupCurrentMemberAssignment{GroupID: g.id, MemberID: m.id,
		Value: &record.StreamsGroupCurrentMemberAssignmentValue{MemberEpoch: m.epoch,
			PreviousMemberEpoch: m.previousEpoch, State: int8(m.state),
			Assigned: encode(m.assigned), PendingRevocation: encode(m.revoking)}}
}

func encodeTasks(a topology.Assignment) record.Tasks {
	encode := func(set topology.TaskSet) (list []record.TaskIDs) {
		for _, e := range set.Wire() {
			list = append(list, record.TaskIDs{SubtopologyID: e.SubtopologyID, Partitions: e.Partitions})
		}
		return list
	}
	return record.Tasks{Active: encode(a.Active), Standby: encode(a.Standby)}
}

func sameValue(a, b record.Record) bool {
	return bytes.Equal(a.AppendValue(nil), b.AppendValue(nil))
}
