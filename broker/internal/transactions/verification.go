package transactions

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/partitions"
	"odradek/core/coordinator"
	"odradek/core/kafka"
	"odradek/core/task"
)

// verifyBackoffMin is the initial retry delay while a remote coordinator completes the previous
// transaction. That takes about as long as replicating a marker.
const verifyBackoffMin = 500 * time.Microsecond

// verifyWithRetries calls the local or remote coordinator, and retries on CONCURRENT_TRANSACTIONS.
func (h *Handler) verifyWithRetries(t *task.Task, hosted *partitions.Hosted, id string,
	producer coordinator.Producer, add bool) kafka.ErrorCode {
	item := kmsg.NewAddPartitionsToTxnRequestTransaction()
	item.TransactionalID, item.VerifyOnly = id, !add
	item.ProducerID, item.ProducerEpoch = int64(producer.ID), int16(producer.Epoch)
	item.Topics = []kmsg.AddPartitionsToTxnRequestTransactionTopic{{Topic: hosted.Topic,
		Partitions: []int32{int32(hosted.Partition.Partition)}}}
	until := t.Now().Plus(completionTimeout)
	for pause := verifyBackoffMin; ; pause = min(2*pause, retryBackoff) {
		result := h.sendVerification(t, &item)
		if result == nil {
			return kafka.ErrNetworkException
		}
		code := kafka.ErrorCode(result.Topics[0].Partitions[0].ErrorCode)
		if code != kafka.ErrConcurrentTransactions || t.Now() >= until {
			return code
		}
		t.Sleep(pause)
	}
}

func (h *Handler) sendVerification(t *task.Task,
	item *kmsg.AddPartitionsToTxnRequestTransaction) *kmsg.AddPartitionsToTxnResponseTransaction {
	location, ok := h.router.Locate(&h.router.Kinds.Transaction, item.TransactionalID)
	if !ok {
		return nil
	}
	leader := h.Image.Partition(location.Partition).Leader
	if leader != h.Node.NodeID {
		result := h.verifications.Call(t, leader, *item, kafka.Never)
		if result == nil || len(result.Topics) != 1 || len(result.Topics[0].Partitions) != 1 {
			return nil
		}
		return result
	}
	added := h.addPartitions(t, coordinator.Client{}, item, true)
	return &added
}

// VerifyPartition checks that a producer may write to a partition in its transaction. If add is
// set, it adds the partition. Otherwise the partition must have been added, unless
// transaction.partition.verification.enable is false. It returns the coordinator's error, or
// NOT_LEADER_OR_FOLLOWER if leadership was lost in the meantime.
func (h *Handler) VerifyPartition(t *task.Task, hosted *partitions.Hosted, id string,
	producer coordinator.Producer, add bool) kafka.ErrorCode {
	return hosted.Verify(producer, add, func() kafka.ErrorCode {
		if !add && !h.Node.Transactions.Verification {
			return kafka.None
		}
		return h.verifyWithRetries(t, hosted, id, producer, add)
	})
}
