package transactions

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator"
	"odradek/core/coordinator/txn/record"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/replica/partitions"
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

// pendingRequest collects the verifications that will share a request.
type pendingRequest struct {
	verifications []*partitions.Verification
	done          task.Future[struct{}]
}

// Verify completes the verifications of one transaction with a single request to its coordinator.
// If add is set, the request adds their partitions. Otherwise they must have been added, unless
// transaction.partition.verification.enable is false.
func (h *Handler) Verify(t *task.Task, id string, producer coordinator.Producer, add bool,
	verifications ...*partitions.Verification) {
	if !add && !h.Node.Transactions.Verification {
		for _, v := range verifications {
			v.Complete(kafka.None)
		}
		return
	}
	key := verificationKey{id, producer, add}
	pending, running := h.verifying[key]
	if pending == nil {
		pending = new(pendingRequest)
		h.verifying[key] = pending
	}
	pending.verifications = append(pending.verifications, verifications...)
	if !running {
		h.World.Loop.Spawn("enter partitions", func(t *task.Task) { h.verifyPending(t, key) })
	}
	// Await cannot fail without a deadline.
	_, _ = pending.done.Await(t, kafka.Never, "a transaction coordinator")
}

func (h *Handler) verifyPending(t *task.Task, key verificationKey) {
	for h.verifying[key] != nil {
		pending := h.verifying[key]
		h.verifying[key] = nil
		list := make([]record.Partition, len(pending.verifications))
		for i, v := range pending.verifications {
			t.Pace(1)
			list[i] = partitionOf(v)
		}
		codes := h.verifyWithRetries(t, key, list)
		for _, v := range pending.verifications {
			t.Pace(1)
			code, ok := codes[partitionOf(v)]
			if !ok || code == kafka.ErrOperationNotAttempted {
				code = kafka.ErrNetworkException // which the producer retries
			}
			v.Complete(code)
		}
		pending.done.Resolve(struct{}{}, nil)
	}
	delete(h.verifying, key)
}

func partitionOf(v *partitions.Verification) record.Partition {
	return record.Partition{Topic: v.Hosted.Topic, Partition: v.Hosted.Partition.Partition}
}

// request returns the request for some partitions. It reorders list.
func (k verificationKey) request(list []record.Partition) *verificationItem {
	item := kmsg.NewAddPartitionsToTxnRequestTransaction()
	item.TransactionalID, item.VerifyOnly = k.id, !k.add
	item.ProducerID, item.ProducerEpoch = int64(k.producer.ID), int16(k.producer.Epoch)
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
	list []record.Partition) map[record.Partition]kafka.ErrorCode {
	item := key.request(list)
	until := t.Now().Plus(completionTimeout)
	for pause := verifyBackoffMin; ; pause = min(2*pause, retryBackoff) {
		result := h.sendVerification(t, item)
		if result == nil {
			return nil
		}
		codes := map[record.Partition]kafka.ErrorCode{}
		for _, topic := range result.Topics {
			for _, p := range topic.Partitions {
				t.Pace(1)
				at := record.Partition{Topic: topic.Topic, Partition: kafka.Partition(p.Partition)}
				codes[at] = kafka.ErrorCode(p.ErrorCode)
			}
		}
		if codes[list[0]] != kafka.ErrConcurrentTransactions || t.Now() >= until {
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
