package group

import (
	"odradek/core/coordinator"
	"odradek/core/coordinator/group/offset"
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// txnOffsetCommit handles a TxnOffsetCommit. It differs from OffsetCommit only in validation: the
// producer need not be a group member, and a member may commit during a rebalance, because the
// offsets are part of its transaction (KIP-447).
func (c *Coordinator) txnOffsetCommit(s *Step, q *kmsg.TxnOffsetCommitRequest) {
	request := toOffsetCommit(q)
	commit := c.offsets.NewCommit(s.Topics, request)
	committer := offset.CommitterOf(request)
	committer.Transactional = true
	code := c.mayCommit(s, request, committer, commit)
	if code == kafka.None && c.offsets.AwaitsRewrite(s.Topics, commit) {
		code = kafka.ErrCoordinatorLoadInProgress
	}
	if code != kafka.None {
		s.respond(toTxnResponse(commit.Reject(code), q.Version))
		return
	}
	response := commit.Write(s.Settings.Offsets, s.Wall, s.Decision)
	if len(s.Decision.Records) > 0 {
		s.Decision.Producer = &coordinator.Producer{ID: kafka.ProducerID(q.ProducerID),
			Epoch: kafka.ProducerEpoch(q.ProducerEpoch)}
	}
	s.respond(toTxnResponse(response, q.Version))
}

// plainVersion returns the OffsetCommit version with the same errors and fields as a version of
// TxnOffsetCommit.
func plainVersion(version int16) int16 {
	if version >= 6 {
		return 10
	}
	return 8
}

// toOffsetCommit converts a TxnOffsetCommit request to an OffsetCommit request.
func toOffsetCommit(q *kmsg.TxnOffsetCommitRequest) *kmsg.OffsetCommitRequest {
	request := kmsg.NewPtrOffsetCommitRequest()
	request.Version, request.Group, request.Generation = plainVersion(q.Version), q.Group, q.Generation
	request.MemberID, request.InstanceID = q.MemberID, q.InstanceID
	for _, t := range q.Topics {
		topic := kmsg.NewOffsetCommitRequestTopic()
		topic.Topic, topic.TopicID = t.Topic, t.TopicID
		for _, p := range t.Partitions {
			partition := kmsg.NewOffsetCommitRequestTopicPartition()
			partition.Partition, partition.Offset = p.Partition, p.Offset
			partition.LeaderEpoch, partition.Metadata = p.LeaderEpoch, p.Metadata
			topic.Partitions = append(topic.Partitions, partition)
		}
		request.Topics = append(request.Topics, topic)
	}
	return request
}

// toTxnResponse converts an OffsetCommit response to a TxnOffsetCommit response.
func toTxnResponse(plain *kmsg.OffsetCommitResponse, version int16) *kmsg.TxnOffsetCommitResponse {
	response := kmsg.NewPtrTxnOffsetCommitResponse()
	response.Version = version
	for _, t := range plain.Topics {
		topic := kmsg.NewTxnOffsetCommitResponseTopic()
		topic.Topic, topic.TopicID = t.Topic, t.TopicID
		for _, p := range t.Partitions {
			if version < 2 && kafka.ErrorCode(p.ErrorCode) == kafka.ErrCoordinatorLoadInProgress {
				p.ErrorCode = int16(kafka.ErrCoordinatorNotAvailable)
			}
			topic.Partitions = append(topic.Partitions, kmsg.TxnOffsetCommitResponseTopicPartition(p))
		}
		response.Topics = append(response.Topics, topic)
	}
	return response
}
