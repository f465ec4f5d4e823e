package transactions

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/core/coordinator"
	"odradek/core/coordinator/group"
	"odradek/core/kafka"
	"odradek/core/task"
)

// TxnOffsetCommit (key 28) commits offsets of a group as part of a transaction: they count when
// that is committed.
//
// Versions: 2 leader epoch (KIP-320); 3 who commits as a member of the group is looked at
// (KIP-447); 5 the group need not have been added before (KIP-890).
func (s *Handler) txnOffsetCommit(t *task.Task, q *session.Request,
	body *kmsg.TxnOffsetCommitRequest) (response kmsg.Response) {
	kind := &s.router.Kinds.Group
	location, ok := s.router.Locate(kind, body.Group)
	if !ok {
		return group.Refuse(body, kafka.ErrNotCoordinator)
	}
	from := q.Client()
	s.shards.On(t, location.Shard, "TxnOffsetCommit at the coordinator",
		func(t *task.Task, owner *Handler) {
			response = owner.commitInTransaction(t, location.Partition, from, body)
		})
	s.markUnknown(response.(*kmsg.TxnOffsetCommitResponse))
	return response
}

// knowsAny reports whether any of the partitions that are named is there. The others are no part of
// the transaction, so nobody is asked whether it goes on.
func (s *Handler) knowsAny(topics []kmsg.TxnOffsetCommitRequestTopic) bool {
	named := false
	for _, topic := range topics {
		for _, p := range topic.Partitions {
			if _, known := s.partitions.PartitionNamed(topic.Topic, kafka.Partition(p.Partition)); known {
				return true
			}
			named = true
		}
	}
	return !named
}

// markUnknown has the answer say which partitions are not there, also where all was refused.
func (s *Handler) markUnknown(result *kmsg.TxnOffsetCommitResponse) {
	for _, topic := range result.Topics {
		for i := range topic.Partitions {
			p := &topic.Partitions[i]
			if _, known := s.partitions.PartitionNamed(topic.Topic, kafka.Partition(p.Partition)); !known {
				p.ErrorCode = int16(kafka.ErrUnknownTopicOrPartition)
			}
		}
	}
}

// commitInTransaction answers on the shard that owns the group's partition.
func (s *Handler) commitInTransaction(t *task.Task, id kafka.TopicPartition,
	from coordinator.Client, body *kmsg.TxnOffsetCommitRequest) kmsg.Response {
	hosted := s.partitions.Get(id)
	if c := s.router.CoordinatorAt(id); c == nil || hosted == nil || c.Refusal() != kafka.None ||
		!s.knowsAny(body.Topics) {
		return s.router.Call(t, &s.router.Kinds.Group, id, from, body)
	}
	producer := coordinator.Producer{ID: kafka.ProducerID(body.ProducerID),
		Epoch: kafka.ProducerEpoch(body.ProducerEpoch)}
	code := s.VerifyPartition(t, hosted, body.TransactionalID, producer, body.Version >= 5)
	if code != kafka.None {
		return group.Refuse(body, offsetCommitCode(code, body.Version))
	}
	defer hosted.ClearVerification(producer.ID) // what is refused begins no transaction
	return s.router.Call(t, &s.router.Kinds.Group, id, from, body)
}

// offsetCommitCode is what a client is told for a code of the transaction's coordinator: it takes the
// answer for that of the group's. Source: Kafka, GroupCoordinatorService.
func offsetCommitCode(code kafka.ErrorCode, version int16) kafka.ErrorCode {
	switch code {
	case kafka.ErrProducerFenced:
		return kafka.ErrInvalidProducerEpoch
	case kafka.ErrTransactionAbortable:
		if version <= 3 {
			return kafka.ErrInvalidTxnState
		}
	case kafka.ErrNetworkException:
		return kafka.ErrCoordinatorLoadInProgress
	case kafka.ErrNotLeaderOrFollower:
		return kafka.ErrNotCoordinator
	}
	return code
}
