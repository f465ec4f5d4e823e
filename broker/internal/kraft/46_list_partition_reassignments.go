package kraft

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/task"
)

// ListPartitionReassignments (key 46) lists the reassignments in progress. Tools take an empty list
// to mean that a reassignment has completed, so the response must not use stale metadata. The
// broker first catches up with the quorum leader, or returns REQUEST_TIMED_OUT. Source: KIP-455.
func (m *Manager) listPartitionReassignments(t *task.Task, q *session.Request,
	body *kmsg.ListPartitionReassignmentsRequest) kmsg.Response {
	current := m.Image
	if m.Node.Cluster != nil {
		current = m.committedImage(t, q.Caller)
	}
	if current == nil {
		return controller.ErrorResponse(q.Caller, body, kafka.ErrRequestTimedOut,
			kmsg.StringPtr("This node could not catch up with the active controller."))
	}
	return m.listReassignments(t, current, body)
}

func (m *Manager) listReassignments(t *task.Task, img *image.Image,
	body *kmsg.ListPartitionReassignmentsRequest) (response kmsg.Response) {
	view := controller.ViewOf(m.Context).At(img)
	m.Compute(t, img.PartitionCount()+len(body.Topics), func() {
		response = controller.ListPartitionReassignments(view, nil, body)
	})
	return response
}

// committedImage returns a metadata image that reaches the quorum leader's high watermark, or nil
// after a timeout.
func (m *Manager) committedImage(t *task.Task, caller *kafka.Caller) (current *image.Image) {
	end, ok := m.committedEnd(t, caller)
	if !ok {
		return nil
	}
	m.shards.On(t, 0, "catch up with the quorum leader", func(t *task.Task, first *Manager) {
		deadline := t.Now().Plus(quorumRequestTimeout)
		for t.Now() < deadline && !first.Stopping {
			if first.metadataLoader.next >= end {
				current = first.metadataLoader.image
				return
			}
			_ = first.metadataLoader.advanced.Wait(t, deadline, "committed metadata")
		}
	})
	return current
}

// committedEnd requests the quorum leader's high watermark.
func (m *Manager) committedEnd(t *task.Task, caller *kafka.Caller) (end kafka.Offset, ok bool) {
	body := kmsg.NewPtrDescribeQuorumRequest()
	body.Topics = []kmsg.DescribeQuorumRequestTopic{{Topic: kafka.MetadataTopic,
		Partitions: make([]kmsg.DescribeQuorumRequestTopicPartition, 1)}}
	q := &session.Request{Caller: caller, Session: &session.Session{}, Body: body}
	described := describedMetadataLog(m.describeQuorum(t, q, body))
	if described == nil || described.ErrorCode != 0 {
		return 0, false
	}
	// A new Kafka leader reports -1 until it has committed a record.
	return kafka.Offset(described.HighWatermark), described.HighWatermark >= 0
}
