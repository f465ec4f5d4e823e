package model

import (
	"slices"
	"strings"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

type (
	describedConsumers = kmsg.ConsumerGroupDescribeResponseGroup
	describedConsumer  = kmsg.ConsumerGroupDescribeResponseGroupMember
)

// consumerGroupDescribe describes consumer-protocol groups, with each member's current assignment
// (including partitions pending revocation) and target. Classic and unknown groups get
// GROUP_ID_NOT_FOUND.
func (k *Kafka) consumerGroupDescribe(x *Exchange,
	q *kmsg.ConsumerGroupDescribeRequest) kmsg.Response {
	response := kmsg.NewPtrConsumerGroupDescribeResponse()
	seen, _ := x.Seen.(*kmsg.ConsumerGroupDescribeResponse)
	if seen == nil {
		return response
	}
	name := func(g *describedConsumers) string { return g.Group }
	for _, group := range q.Groups {
		expected := kmsg.NewConsumerGroupDescribeResponseGroup()
		expected.Group = group
		observed := named(seen.Groups, expected, name)
		if group != "" && !k.checksGroup(x, group) {
			response.Groups = append(response.Groups, observed)
			continue
		}
		k.advanceGroupUntil(group, x, func(g *Group) bool {
			if g == nil || g.Consumers == nil {
				gone := observed.ErrorMessage != nil && strings.HasSuffix(*observed.ErrorMessage, " not found.")
				return observed.ErrorCode != 0 && gone == (g == nil)
			}
			c := g.Consumers
			return c.state() == observed.State && c.Epoch == observed.Epoch &&
				c.AssignmentEpoch == observed.AssignmentEpoch && len(c.Members) == len(observed.Members)
		})
		switch g := k.group(group); {
		case group == "":
			expected.ErrorCode = int16(kafka.ErrInvalidGroupID)
		case g == nil:
			expected.ErrorCode, expected.ErrorMessage = errorf(kafka.ErrGroupIDNotFound,
				"Group %s not found.", group).fields()
		case g.Consumers == nil:
			expected.ErrorCode, expected.ErrorMessage = errorf(kafka.ErrGroupIDNotFound,
				"Group %s is not a consumer group.", group).fields()
		default:
			k.describeConsumers(g.Consumers, &expected, &observed)
			if q.IncludeAuthorizedOperations {
				expected.AuthorizedOperations = groupOperations
			}
		}
		response.Groups = append(response.Groups, expected)
	}
	response.Groups = arrange(response.Groups, seen.Groups, name)
	return response
}

func (k *Kafka) describeConsumers(c *Consumers, into, seen *describedConsumers) {
	into.State, into.Epoch, into.AssignmentEpoch = c.state(), c.Epoch, c.AssignmentEpoch
	into.AssignorName = k.assignor(c)
	id := func(m *describedConsumer) string { return m.MemberID }
	for _, m := range c.Members {
		member := kmsg.NewConsumerGroupDescribeResponseGroupMember()
		member.MemberID, member.InstanceID, member.RackID = m.ID, m.InstanceID, m.RackID
		if m.Host == "" { // the client does not know its own address, so take it from the response
			m.Host = named(seen.Members, member, id).ClientHost
		}
		member.MemberEpoch, member.ClientID, member.ClientHost = m.Epoch, m.ClientID, m.Host
		member.SubscribedTopics, member.SubscribedTopicRegex = m.Topics, new(string)
		member.MemberType = 1
		var has []Part
		for _, h := range inOrder(slices.Concat(m.Has, m.GivesUp)) {
			has = append(has, h.Part)
		}
		member.Assignment.TopicPartitions = k.describeParts(has)
		member.TargetAssignment.TopicPartitions = k.describeParts(m.Target)
		into.Members = append(into.Members, member)
	}
	into.Members = arrange(into.Members, seen.Members, id)
}

// describeParts groups partitions by topic, omitting deleted topics.
func (k *Kafka) describeParts(parts []Part) []kmsg.AssignmentTopicPartition {
	var all []kmsg.AssignmentTopicPartition
	for _, p := range parts {
		topic := k.topicByID(p.Topic)
		if topic == nil {
			continue
		}
		last := len(all) - 1
		if last < 0 || all[last].TopicID != p.Topic {
			one := kmsg.NewAssignmentTopicPartition()
			one.TopicID, one.Topic = p.Topic, topic.Name
			all = append(all, one)
			last++
		}
		all[last].Partitions = append(all[last].Partitions, p.Partition)
	}
	return all
}
