package streams

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator/group/streams/internal/topology"
)

// assignorName is the name of the only task assignor.
const assignorName = "sticky"

// Describe returns the group's entry in a StreamsGroupDescribe response, without the topology
// description.
func (g *Group) Describe(topics Topics) kmsg.StreamsGroupDescribeResponseGroup {
	d := kmsg.NewStreamsGroupDescribeResponseGroup()
	d.Group, d.State = g.id, g.State()
	d.Epoch, d.AssignmentEpoch = int32(g.inputs().Epoch), int32(g.assignmentEpoch())
	d.AssignorName = new(assignorName)
	if g.topology != nil {
		d.Topology = g.topology.Describe(g.resolve(g.topology, topics).layout)
	}
	for _, m := range g.members.Entries() {
		d.Members = append(d.Members, m.describe(g.progress[m.id]))
	}
	return d
}

func (m *member) describe(p progress) kmsg.StreamsGroupDescribeResponseGroupMember {
	v := &m.metadata
	d := kmsg.StreamsGroupDescribeResponseGroupMember{MemberID: m.id, MemberEpoch: int32(m.epoch),
		InstanceID: v.InstanceID, RackID: v.RackID, ClientID: v.ClientID, ClientHost: v.ClientHost,
		TopologyEpoch: v.TopologyEpoch, ProcessID: v.ProcessID,
		TaskOffsets: p.offsets, TaskEndOffsets: p.endOffsets,
		Assignment: describeTasks(m.assigned), TargetAssignment: describeTasks(m.target)}
	if e := v.UserEndpoint; e != nil {
		d.UserEndpoint = &kmsg.StreamsGroupDescribeResponseGroupMemberUserEndpoint{Host: e.Host,
			Port: e.Port}
	}
	for _, tag := range v.ClientTags {
		d.ClientTags = append(d.ClientTags,
			kmsg.StreamsGroupDescribeResponseGroupMemberClientTag{Key: tag.Key, Value: tag.Value})
	}
	return d
}

func describeTasks(a topology.Assignment) kmsg.StreamsAssignment {
	return kmsg.StreamsAssignment{ActiveTasks: a.Active.Wire(), StandbyTasks: a.Standby.Wire()}
}
