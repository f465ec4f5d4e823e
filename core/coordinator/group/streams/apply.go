package streams

import (
	"cmp"
	"slices"

	"odradek/core/coordinator/group/record"
	"odradek/core/coordinator/group/streams/internal/topology"
	"odradek/core/kafka"
)

// Apply applies one of the group's records. A tombstone for an unknown key has no effect.
func (g *Group) Apply(r record.Streams) {
	switch r := r.(type) {
	case *record.StreamsGroupMetadata:
		g.metadata = r.Value
	case *record.StreamsGroupTargetAssignmentMetadata:
		g.assignment = r.Value
	case *record.StreamsGroupTopology:
		g.topology = nil
		g.topologyBytes = topologySize(r.Value)
		if r.Value != nil {
			g.topology = topology.New(r.Value)
		}
	case *record.StreamsGroupMemberMetadata:
		g.change(r.MemberID, func(m *member) {
			m.hasMetadata = r.Value != nil
			m.metadata = *cmp.Or(r.Value, &record.StreamsGroupMemberMetadataValue{})
		})
	case *record.StreamsGroupTargetAssignmentMember:
		g.change(r.MemberID, func(m *member) {
			m.hasTarget, m.target = r.Value != nil, topology.Assignment{}
			if m.hasTarget {
				m.target = decodeTasks(r.Value.Tasks)
			}
		})
	case *record.StreamsGroupCurrentMemberAssignment:
		g.change(r.MemberID, func(m *member) {
			if r.Value == nil {
				g.owners.remember(m)
			}
			m.hasCurrent, m.current = r.Value != nil, decodeCurrent(r.Value)
		})
	}
}

// change edits a member, which it creates or removes as needed, and updates the owner index.
func (g *Group) change(id string, edit func(*member)) {
	m, found := g.members.Get(id)
	if !found {
		m = newMember(id)
		g.members.Put(id, m)
	}
	g.owners.count(m, -1)
	g.bytes -= m.size()
	edit(m)
	g.bytes += m.size()
	g.owners.count(m, 1)
	if m.hasMetadata || m.hasTarget || m.hasCurrent {
		return
	}
	g.members.Delete(id)
	g.dropMember(id)
	if g.Empty() {
		g.shutdownBy = ""
		g.owners.shrink()
	}
}

// dropMember drops the in-memory state of a member that is not in the group.
func (g *Group) dropMember(id string) {
	g.timers.remove(id)
	g.bytes -= g.progress[id].size()
	delete(g.progress, id)
}

func decodeCurrent(v *record.StreamsGroupCurrentMemberAssignmentValue) current {
	if v == nil {
		return current{state: stable}
	}
	c := current{epoch: v.MemberEpoch, previousEpoch: v.PreviousMemberEpoch,
		state: memberState(v.State), assigned: decodeTasks(v.Assigned),
		revoking: decodeTasks(v.PendingRevocation), since: map[topology.TaskID]kafka.MemberEpoch{}}
	for _, entry := range slices.Concat(v.Assigned.Active, v.PendingRevocation.Active) {
		for i, p := range entry.Partitions {
			epoch := v.MemberEpoch // older records have no assignment epochs
			if len(entry.AssignmentEpochs) == len(entry.Partitions) {
				epoch = entry.AssignmentEpochs[i]
			}
			c.since[topology.TaskID{Subtopology: entry.SubtopologyID, Partition: p}] = epoch
		}
	}
	return c
}

// decodeTasks ignores warm-up tasks, which Kafka 4.4 never assigns.
func decodeTasks(stored record.Tasks) topology.Assignment {
	decode := func(list []record.TaskIDs) topology.TaskSet {
		var ids []topology.TaskID
		for _, entry := range list {
			for _, p := range entry.Partitions {
				ids = append(ids, topology.TaskID{Subtopology: entry.SubtopologyID, Partition: p})
			}
		}
		return topology.NewTaskSet(ids)
	}
	return topology.Assignment{Active: decode(stored.Active), Standby: decode(stored.Standby)}
}
