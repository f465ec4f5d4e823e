package member

import (
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/jepsen/check"
	"odradek/jepsen/check/groups"
	"odradek/sim/chance"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// DeleteOffset sends OffsetDelete for a partition, as an administrator would. The coordinator
// rejects it if the group subscribes to the topic.
func (m *Member) DeleteOffset(t *task.Task, op *chance.Stream, p kafka.TopicPartition) {
	if !m.connect(t, op) {
		return
	}
	request := kmsg.NewPtrOffsetDeleteRequest()
	request.Group = string(m.Group)
	topic, _ := m.topicWith(p.Topic)
	group := kmsg.NewOffsetDeleteRequestTopic()
	group.Topic = topic.Name
	one := kmsg.NewOffsetDeleteRequestTopicPartition()
	one.Partition = int32(p.Partition)
	group.Partitions = append(group.Partitions, one)
	request.Topics = append(request.Topics, group)
	entered := m.recordDeletes([]kafka.TopicPartition{p})
	call, response := m.send(t, request)
	result, ok := response.(*kmsg.OffsetDeleteResponse)
	if !ok {
		return
	}
	code := kafka.ErrorCode(result.ErrorCode)
	if code == kafka.None && len(result.Topics) == 1 && len(result.Topics[0].Partitions) == 1 {
		code = kafka.ErrorCode(result.Topics[0].Partitions[0].ErrorCode)
	}
	m.recordDeleteResult(t, entered, code, call.Returned)
}

// DeleteGroup sends DeleteGroups, as an administrator would, to delete the group and its offsets.
// The coordinator rejects the request if the group has members.
func (m *Member) DeleteGroup(t *task.Task, op *chance.Stream, all []kafka.TopicPartition) {
	if !m.connect(t, op) {
		return
	}
	request := kmsg.NewPtrDeleteGroupsRequest()
	request.SetVersion(between(op, 0, 2))
	request.Groups = []string{string(m.Group)}
	m.Record.Rules.Vanishes = true // a recreated group's epoch starts from 0 again
	entered := m.recordDeletes(all)
	call, response := m.send(t, request)
	result, ok := response.(*kmsg.DeleteGroupsResponse)
	if !ok || len(result.Groups) != 1 {
		return
	}
	m.recordDeleteResult(t, entered, kafka.ErrorCode(result.Groups[0].ErrorCode), call.Returned)
}

// recordDeletes adds deletions to the history before the request is sent, since they may take
// effect from then on.
func (m *Member) recordDeletes(all []kafka.TopicPartition) (indices []int) {
	for _, p := range all {
		indices = append(indices, len(m.Record.Deletes))
		m.Record.Deletes = append(m.Record.Deletes, groups.Delete{Group: m.Group, Partition: p,
			Operation: m.Record.Operation(m.Process, int64(m.Record.Event()))})
	}
	return indices
}

// recordDeleteResult adds the response to the history.
func (m *Member) recordDeleteResult(t *task.Task, indices []int, code kafka.ErrorCode,
	returned int64) {
	if groups.Indeterminate(code) {
		return
	}
	for _, index := range indices {
		d := &m.Record.Deletes[index]
		d.Return, d.Outcome = check.Event(returned), check.OK
		if code != kafka.None {
			d.Outcome = check.Failed
		}
	}
	switch code {
	case kafka.None, kafka.ErrGroupSubscribedToTopic, kafka.ErrNonEmptyGroup, kafka.ErrGroupIDNotFound,
		kafka.ErrUnknownTopicOrPartition:
		m.Trace.Event("deletes", string(m.Group), int64(len(indices)), int64(code))
	case kafka.ErrCoordinatorLoadInProgress:
		t.Sleep(retryPause)
	default:
		m.Complain("DeleteGroups or OffsetDelete returned unexpected error %v", code)
	}
}
