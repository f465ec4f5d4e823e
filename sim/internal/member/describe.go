package member

import (
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/jepsen/check"
	"odradek/jepsen/check/groups"
	"odradek/sim/chance"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Describe describes the group and adds the result to the history. It returns nil if the request
// fails or the group does not exist. Like Kafka's admin client, it tries ConsumerGroupDescribe
// first.
func (m *Member) Describe(t *task.Task, op *chance.Stream) *groups.Description {
	if !m.connect(t, op) {
		return nil
	}
	if d := m.describeConsumer(t, op); d != nil || m.conn == nil {
		return d
	}
	return m.describeClassic(t, op)
}

func (m *Member) describeClassic(t *task.Task, op *chance.Stream) *groups.Description {
	request := kmsg.NewPtrDescribeGroupsRequest()
	request.SetVersion(between(op, 0, 6))
	request.Groups = []string{string(m.Group)}
	call, response := m.send(t, request)
	result, ok := response.(*kmsg.DescribeGroupsResponse)
	if !ok {
		return nil
	}
	if len(result.Groups) != 1 {
		m.Complain("DescribeGroups for one group returned %d entries", len(result.Groups))
		return nil
	}
	one := &result.Groups[0]
	if !m.checkDescribeError(t, kafka.ErrorCode(one.ErrorCode)) {
		return nil
	}
	d := groups.Description{Group: m.Group, State: one.State}
	for i := range one.Members {
		member := &one.Members[i]
		seen := groups.Described{Member: groups.MemberID(member.MemberID)}
		if member.InstanceID != nil {
			seen.Instance = groups.InstanceID(*member.InstanceID)
		}
		given, err := parseAssignment(member.MemberAssignment)
		if err != nil {
			m.Complain("DescribeGroups returned a malformed assignment: %v", err)
			return nil
		}
		for _, p := range given {
			topic, _ := m.topicNamed(p.topic)
			seen.Assigned = append(seen.Assigned, kafka.TopicPartition{Topic: topic.ID,
				Partition: p.partition})
		}
		d.Members = append(d.Members, seen)
	}
	return m.recordDescription(d, call.Called, call.Returned)
}

// checkDescribeError handles the error code of a description, and reports whether it is NONE.
func (m *Member) checkDescribeError(t *task.Task, code kafka.ErrorCode) bool {
	switch code {
	case kafka.None:
		return true
	case kafka.ErrGroupIDNotFound:
	case kafka.ErrUnknownMemberID, kafka.ErrIllegalGeneration, kafka.ErrFencedMemberEpoch,
		kafka.ErrRebalanceInProgress, kafka.ErrFencedInstanceID:
		m.Complain("describing the group returned unexpected error %v", code)
	default:
		if !m.handleError(t, code) {
			m.Complain("describing the group returned unexpected error %v", code)
		}
	}
	return false
}

// recordDescription adds a description to the history.
func (m *Member) recordDescription(d groups.Description,
	called, returned int64) *groups.Description {
	d.Operation = m.Record.Operation(m.Process, called)
	d.Return, d.Outcome = check.Event(returned), check.OK
	m.Record.Descriptions = append(m.Record.Descriptions, d)
	return &m.Record.Descriptions[len(m.Record.Descriptions)-1]
}

func (m *Member) describeConsumer(t *task.Task, op *chance.Stream) *groups.Description {
	request := kmsg.NewPtrConsumerGroupDescribeRequest()
	request.SetVersion(between(op, 0, 1))
	request.Groups = []string{string(m.Group)}
	call, response := m.send(t, request)
	result, ok := response.(*kmsg.ConsumerGroupDescribeResponse)
	if !ok {
		return nil
	}
	if len(result.Groups) != 1 {
		m.Complain("ConsumerGroupDescribe for one group returned %d entries", len(result.Groups))
		return nil
	}
	one := &result.Groups[0]
	if !m.checkDescribeError(t, kafka.ErrorCode(one.ErrorCode)) {
		return nil
	}
	d := groups.Description{Group: m.Group, Consumer: true, State: one.State,
		Epoch: groups.Epoch(one.Epoch), AssignmentEpoch: groups.Epoch(one.AssignmentEpoch)}
	for i := range one.Members {
		member := &one.Members[i]
		seen := groups.Described{Member: groups.MemberID(member.MemberID),
			Epoch:    groups.Epoch(member.MemberEpoch),
			Assigned: partitionsOf(&member.Assignment), Target: partitionsOf(&member.TargetAssignment)}
		seen.Regex = member.SubscribedTopicRegex != nil && *member.SubscribedTopicRegex != ""
		if member.InstanceID != nil {
			seen.Instance = groups.InstanceID(*member.InstanceID)
		}
		for _, name := range member.SubscribedTopics {
			if topic, known := m.topicNamed(name); known {
				seen.Subscribed = append(seen.Subscribed, topic.ID)
			}
		}
		d.Members = append(d.Members, seen)
	}
	return m.recordDescription(d, call.Called, call.Returned)
}

func partitionsOf(a *kmsg.Assignment) []kafka.TopicPartition {
	var all []kafka.TopicPartition
	for i := range a.TopicPartitions {
		for _, partition := range a.TopicPartitions[i].Partitions {
			all = append(all, kafka.TopicPartition{Topic: a.TopicPartitions[i].TopicID,
				Partition: kafka.Partition(partition)})
		}
	}
	return all
}
