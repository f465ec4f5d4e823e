package transactions

import (
	"hash/crc32"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/coordinators"
	"odradek/controller"
	"odradek/core/batch"
	"odradek/core/coordinator"
	"odradek/core/coordinator/txn"
	"odradek/core/kafka"
	"odradek/core/task"
)

const (
	// transactionWriteTimeout is how long a coordinator waits for a record to commit before it returns
	// a retriable error.
	transactionWriteTimeout = 5 * time.Second
	// completionTimeout is how long a request waits for the producer's previous transaction to
	// complete, which usually takes a few milliseconds. Kafka rejects the request instead, and clients
	// back off for 20 ms or more.
	completionTimeout = 500 * time.Millisecond
)

// transactionCoordinatorOptions returns the runtime options of transaction coordinators.
func (h *Handler) transactionCoordinatorOptions() coordinators.Options {
	return coordinators.Options{NewMachine: h.newTransactionMachine, Compression: batch.Uncompressed,
		WriteTimeout: transactionWriteTimeout}
}

// newTransactionMachine creates the state machine of a transaction coordinator.
func (h *Handler) newTransactionMachine(c *coordinators.Coordinator) coordinator.Machine {
	return txn.New(txn.Options{
		Settings: func() txn.Settings {
			settings := &h.Node.Transactions
			return txn.Settings{TimeoutMaxMs: settings.MaxTimeoutMs,
				ExpirationMs: settings.IDExpirationMs, Version: h.transactionVersion()}
		},
		ProducerID: func() (kafka.ProducerID, bool) {
			if h.producerIDs.next == h.producerIDs.end {
				return kafka.NoProducerID, false
			}
			h.producerIDs.next++
			return h.producerIDs.next - 1, true
		},
		Decided:       func(end txn.End) { h.startCompletion(c, end) },
		BatchBytesMax: c.Log.BatchBytesMax,
	})
}

// transactionVersion returns the finalized level of transaction.version.
func (h *Handler) transactionVersion() int16 {
	level, _ := h.Image.Feature(controller.TransactionVersionFeature)
	return level
}

// CleanupLoop periodically expires unused transactional IDs. Failures are retried in the next pass.
func (h *Handler) CleanupLoop(t *task.Task) {
	for {
		t.Sleep(kafka.Milliseconds(h.Node.Transactions.CleanupIntervalMs))
		h.router.Expire(t, &h.router.Kinds.Transaction, h.Node.Transactions.IDExpirationMs,
			func(machine coordinator.Machine, m coordinator.Moment) coordinator.Decision {
				return machine.(*txn.Coordinator).CleanUp(m)
			})
	}
}

// sendToCoordinator passes a request to a transactional ID's coordinator, if it is on this broker.
func (h *Handler) sendToCoordinator(t *task.Task, from coordinator.Client, id string,
	q kmsg.Request, timeout time.Duration) (response kmsg.Response) {
	kind := &h.router.Kinds.Transaction
	location, ok := h.router.Locate(kind, id)
	if !ok {
		return kind.Reject(q, kafka.ErrNotCoordinator)
	}
	h.shards.On(t, location.Shard, kmsg.NameForKey(q.Key())+" at the coordinator",
		func(t *task.Task, owner *Handler) {
			response = owner.callCoordinator(t, location.Partition, owner.endingsOf(id), from, q, timeout)
		})
	return response
}

// endings counts and signals the completed transactions of some transactional IDs. With one signal
// for all IDs, every completion would make every waiting request retry.
type endings struct {
	count  int
	signal task.Signal
}

func (h *Handler) endingsOf(id string) *endings {
	return &h.endings[byte(crc32.ChecksumIEEE([]byte(id)))]
}

// callCoordinator runs on the coordinator's shard. It retries until the timeout while the previous
// transaction with this transactional ID is completing.
func (h *Handler) callCoordinator(t *task.Task, id kafka.TopicPartition, endings *endings,
	from coordinator.Client, q kmsg.Request, timeout time.Duration) kmsg.Response {
	for until := t.Now().Plus(timeout); ; {
		if h.producerIDs.next == h.producerIDs.end && h.router.CoordinatorAt(id) != nil {
			h.refillProducerIDs(t)
		}
		ended := endings.count
		response := h.router.Call(t, &h.router.Kinds.Transaction, id, from, q)
		if !isConcurrent(response) || t.Now() >= until {
			return response
		}
		if ended == endings.count {
			// After a timeout, the loop calls the coordinator once more and returns its response.
			_ = endings.signal.Wait(t, until, "the end of a transaction")
		}
	}
}

// isConcurrent reports whether a response has the error CONCURRENT_TRANSACTIONS.
func isConcurrent(response kmsg.Response) bool {
	const concurrent = int16(kafka.ErrConcurrentTransactions)
	switch r := response.(type) {
	case *kmsg.InitProducerIDResponse:
		return r.ErrorCode == concurrent
	case *kmsg.EndTxnResponse:
		return r.ErrorCode == concurrent
	case *kmsg.AddPartitionsToTxnResponse:
		for _, topic := range r.Transactions[0].Topics {
			for _, p := range topic.Partitions {
				return p.ErrorCode == concurrent // all partitions have the same code
			}
		}
	}
	return false
}

// legacyErrorCode maps PRODUCER_FENCED to the code that older clients expect.
func legacyErrorCode(code int16) int16 {
	if kafka.ErrorCode(code) == kafka.ErrProducerFenced {
		return int16(kafka.ErrInvalidProducerEpoch)
	}
	return code
}
