package consumer

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator/group/assign"
)

// Describe returns the group's ConsumerGroupDescribe result, omitting deleted topics. Source:
// Kafka, ConsumerGroup.asDescribedGroup.
func (g *Group) Describe(c *Call) kmsg.ConsumerGroupDescribeResponseGroup {
	d := kmsg.NewConsumerGroupDescribeResponseGroup()
	d.Group = g.id
	d.State = string(g.State())
	d.Epoch = int32(g.epoch)
	d.AssignmentEpoch = int32(g.assignmentEpoch)
	blank := newMember("")
	d.AssignorName = g.assignorAfter(&c.Settings, blank, blank)
	for id, m := range g.members.Entries() {
		c.Pace.Work(1 + len(m.assigned))
		d.Members = append(d.Members, m.describe(g.target(id), c.Topics))
	}
	return d
}

// Values of MemberType (version 1).
const (
	memberTypeClassic  = 0
	memberTypeConsumer = 1
)

func (m *member) describe(target assign.Set,
	topics Topics) kmsg.ConsumerGroupDescribeResponseGroupMember {
	d := kmsg.NewConsumerGroupDescribeResponseGroupMember()
	d.MemberID = m.id
	d.InstanceID = m.InstanceID
	d.RackID = m.RackID
	d.MemberEpoch = int32(m.epoch)
	d.ClientID, d.ClientHost = m.ClientID, m.ClientHost
	d.SubscribedTopics = slices.Clip(m.SubscribedTopicNames)
	d.SubscribedTopicRegex = m.SubscribedTopicRegex
	// Include the partitions pending revocation, because the member still owns them.
	held := slices.Concat(m.assigned.set(), m.revoking.set())
	d.Assignment.TopicPartitions = describeSet(assign.MakeSet(held), topics)
	d.TargetAssignment.TopicPartitions = describeSet(target, topics)
	d.MemberType = memberTypeConsumer
	if m.classic() {
		d.MemberType = memberTypeClassic
	}
	return d
}

func describeSet(set assign.Set, topics Topics) []kmsg.AssignmentTopicPartition {
	var described []kmsg.AssignmentTopicPartition
	for _, t := range set {
		name, found := topics.TopicName(t.Topic)
		if !found {
			continue
		}
		d := kmsg.NewAssignmentTopicPartition()
		d.TopicID, d.Topic, d.Partitions = t.Topic, name, plainPartitions(t.Partitions)
		described = append(described, d)
	}
	return described
}
