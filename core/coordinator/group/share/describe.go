package share

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator/group/consumer"
)

// Describe returns the group's entry in a ShareGroupDescribe response, without deleted topics.
func (g *Group) Describe(topics consumer.Topics) kmsg.ShareGroupDescribeResponseGroup {
	group := kmsg.NewShareGroupDescribeResponseGroup()
	group.GroupID, group.GroupState, group.Assignor = g.id, g.State(), assignorName
	group.GroupEpoch, group.AssignmentEpoch = int32(g.epoch()), int32(g.assignmentEpoch())
	for id, m := range g.members.Entries() {
		current := g.currentOf(id)
		entry := kmsg.ShareGroupDescribeResponseGroupMember{MemberID: id, RackID: m.RackID,
			MemberEpoch: int32(current.MemberEpoch), ClientID: m.ClientID, ClientHost: m.ClientHost,
			SubscribedTopicNames: slices.Clip(m.SubscribedTopicNames)}
		for _, t := range current.AssignedPartitions {
			if name, ok := topics.TopicName(t.TopicID); ok {
				entry.Assignment.TopicPartitions = append(entry.Assignment.TopicPartitions,
					kmsg.ShareGroupDescribeResponseGroupMemberAssignmentTopicPartition{
						TopicID: t.TopicID, Topic: name, Partitions: int32s(t.Partitions)})
			}
		}
		group.Members = append(group.Members, entry)
	}
	return group
}

// InitializedTopics returns the partitions that DescribeShareGroupOffsets reports by default.
func (g *Group) InitializedTopics(topics consumer.Topics) (
	list []kmsg.DescribeShareGroupOffsetsRequestGroupTopic) {
	for _, t := range encodeTopics(g.states(topics).initialized, topics) {
		list = append(list, kmsg.DescribeShareGroupOffsetsRequestGroupTopic{Topic: t.TopicName,
			Partitions: int32s(t.Partitions)})
	}
	return list
}
