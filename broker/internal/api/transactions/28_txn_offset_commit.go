package transactions

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/core/coordinator"
	"odradek/core/coordinator/group"
	"odradek/core/kafka"
	"odradek/core/task"
)

// TxnOffsetCommit (key 28) commits a group's offsets in a transaction. They take effect when the
// transaction commits.
//
// Version 2 adds the leader epoch (KIP-320). Version 3 validates the member and generation
// (KIP-447). From version 5, the client need not send AddOffsetsToTxn first (KIP-890). Version 6
// identifies topics by ID, and adds GROUP_ID_NOT_FOUND and STALE_MEMBER_EPOCH (KIP-1319).
func (h *Handler) txnOffsetCommit(t *task.Task, q *session.Request,
	body *kmsg.TxnOffsetCommitRequest) (response kmsg.Response) {
	kind := &h.router.Kinds.Group
	location, ok := h.router.Locate(kind, body.Group)
	if !ok {
		return group.Reject(body, kafka.ErrNotCoordinator)
	}
	from := q.Client()
	h.shards.On(t, location.Shard, "TxnOffsetCommit at the coordinator",
		func(t *task.Task, owner *Handler) {
			response = owner.commitInTransaction(t, location.Partition, from, body)
		})
	h.markUnknown(body.Version, response.(*kmsg.TxnOffsetCommitResponse))
	return response
}

// partitionError returns the error for an unknown topic or partition, or kafka.None.
func (h *Handler) partitionError(version int16, name string, id kafka.TopicID,
	partition int32) kafka.ErrorCode {
	route := h.partitions.TopicNamed(name)
	if version >= 6 {
		if route = h.partitions.TopicByID(id); route == nil {
			return kafka.ErrUnknownTopicID
		}
	}
	if route == nil || route.Partition(kafka.Partition(partition)) == nil {
		return kafka.ErrUnknownTopicOrPartition
	}
	return kafka.None
}

// anyPartitionExists reports whether any listed partition exists, or none is listed. A commit of
// only unknown partitions writes nothing and needs no verification.
func (h *Handler) anyPartitionExists(body *kmsg.TxnOffsetCommitRequest) bool {
	named := false
	for _, topic := range body.Topics {
		for _, p := range topic.Partitions {
			if h.partitionError(body.Version, topic.Topic, topic.TopicID, p.Partition) == kafka.None {
				return true
			}
			named = true
		}
	}
	return !named
}

// markUnknown reports unknown topics and partitions as such, even if the whole request failed.
func (h *Handler) markUnknown(version int16, result *kmsg.TxnOffsetCommitResponse) {
	for _, topic := range result.Topics {
		for i := range topic.Partitions {
			p := &topic.Partitions[i]
			code := h.partitionError(version, topic.Topic, topic.TopicID, p.Partition)
			if code != kafka.None {
				p.ErrorCode = int16(code)
			}
		}
	}
}

// commitInTransaction verifies that the group's __consumer_offsets partition is in the transaction,
// and then commits the offsets. It runs on the group coordinator's shard.
func (h *Handler) commitInTransaction(t *task.Task, id kafka.TopicPartition,
	from coordinator.Client, body *kmsg.TxnOffsetCommitRequest) kmsg.Response {
	hosted := h.partitions.Get(id)
	if c := h.router.CoordinatorAt(id); c == nil || hosted == nil || c.Rejection() != kafka.None ||
		!h.anyPartitionExists(body) {
		return h.router.Call(t, &h.router.Kinds.Group, id, from, body)
	}
	producer := coordinator.Producer{ID: kafka.ProducerID(body.ProducerID),
		Epoch: kafka.ProducerEpoch(body.ProducerEpoch)}
	if !hosted.Log.InTransaction(producer.ID, producer.Epoch) {
		add := body.Version >= 5
		v := hosted.BeginVerification(producer, add)
		defer v.Release()
		h.Verify(t, body.TransactionalID, producer, add, v)
		if code := v.Result(); code != kafka.None {
			return group.Reject(body, offsetCommitCode(code, body.Version))
		}
	}
	return h.router.Call(t, &h.router.Kinds.Group, id, from, body)
}

// offsetCommitCode maps a transaction coordinator error to one that clients expect from the group
// coordinator. Source: Kafka, GroupCoordinatorService.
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
