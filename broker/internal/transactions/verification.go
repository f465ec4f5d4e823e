package transactions

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/partitions"
	"odradek/core/coordinator"
	"odradek/core/coordinator/txn/record"
	"odradek/core/kafka"
	"odradek/core/task"
)

// verifyBackoffMin is the initial retry delay while a remote coordinator completes the previous
// transaction. That takes about as long as replicating a marker.
const verifyBackoffMin = 500 * time.Microsecond

// The coordinator writes all partitions of a transaction each time that some are added. Concurrent
// verifications of one transaction therefore share a request. None joins a request that has been
// sent, whose result could be older than a marker that the verification has not seen.

type verificationKey struct {
	id       string
	producer coordinator.Producer
	add      bool
}

type pendingVerification struct {
	partition record.Partition
	result    task.Future[kafka.ErrorCode]
}

// verify returns the coordinator's result for one partition.
func (h *Handler) verify(t *task.Task, key verificationKey, p record.Partition) kafka.ErrorCode {
	pending := &pendingVerification{partition: p}
	queue, running := h.verifying[key]
	h.verifying[key] = append(queue, pending)
	if !running {
		h.World.Loop.Spawn("enter partitions", func(t *task.Task) { h.verifyQueued(t, key) })
	}
	// Await cannot fail without a deadline.
	code, _ := pending.result.Await(t, kafka.Never, "a transaction coordinator")
	return code
}

func (h *Handler) verifyQueued(t *task.Task, key verificationKey) {
	for len(h.verifying[key]) > 0 {
		queue := h.verifying[key]
		h.verifying[key] = nil
		codes := h.verifyWithRetries(t, key, queue)
		for _, pending := range queue {
			code, ok := codes[pending.partition]
			if !ok || code == kafka.ErrOperationNotAttempted {
				code = kafka.ErrNetworkException // which the producer retries
			}
			pending.result.Resolve(code, nil)
		}
	}
	delete(h.verifying, key)
}

func (k verificationKey) request(queue []*pendingVerification) *verificationItem {
	item := kmsg.NewAddPartitionsToTxnRequestTransaction()
	item.TransactionalID, item.VerifyOnly = k.id, !k.add
	item.ProducerID, item.ProducerEpoch = int64(k.producer.ID), int16(k.producer.Epoch)
	list := make([]record.Partition, len(queue))
	for i, pending := range queue {
		list[i] = pending.partition
	}
	for _, p := range record.Sorted(list) {
		if n := len(item.Topics); n == 0 || item.Topics[n-1].Topic != p.Topic {
			item.Topics = append(item.Topics, kmsg.AddPartitionsToTxnRequestTransactionTopic{Topic: p.Topic})
		}
		last := &item.Topics[len(item.Topics)-1]
		last.Partitions = append(last.Partitions, int32(p.Partition))
	}
	return &item
}

// verifyWithRetries calls the local or remote coordinator, and retries on CONCURRENT_TRANSACTIONS.
// It returns nil if there is no response.
func (h *Handler) verifyWithRetries(t *task.Task, key verificationKey,
	queue []*pendingVerification) map[record.Partition]kafka.ErrorCode {
	item := key.request(queue)
	until := t.Now().Plus(completionTimeout)
	for pause := verifyBackoffMin; ; pause = min(2*pause, retryBackoff) {
		result := h.sendVerification(t, item)
		if result == nil {
			return nil
		}
		codes := map[record.Partition]kafka.ErrorCode{}
		for _, topic := range result.Topics {
			for _, p := range topic.Partitions {
				at := record.Partition{Topic: topic.Topic, Partition: kafka.Partition(p.Partition)}
				codes[at] = kafka.ErrorCode(p.ErrorCode)
			}
		}
		if codes[queue[0].partition] != kafka.ErrConcurrentTransactions || t.Now() >= until {
			return codes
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
		return h.verifications.Call(t, leader, *item, kafka.Never)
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
		p := record.Partition{Topic: hosted.Topic, Partition: hosted.Partition.Partition}
		return h.verify(t, verificationKey{id, producer, add}, p)
	})
}
