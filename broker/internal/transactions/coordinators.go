package transactions

import (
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
	// transactionWriteTimeout is how long a transaction coordinator waits until a record is durable
	// before the client is told to ask again.
	transactionWriteTimeout = 5 * time.Second
	// completionTimeout is how long a request waits for the end of a producer's last transaction.
	// It takes a few milliseconds. Kafka refuses the request, and clients ask again after 20 ms or
	// more.
	completionTimeout = 500 * time.Millisecond
)

// transactionCoordinatorOptions say how transaction coordinators are run.
func (s *Handler) transactionCoordinatorOptions() coordinators.Options {
	return coordinators.Options{NewMachine: s.newTransactionMachine, Compression: batch.Uncompressed,
		WriteTimeout: transactionWriteTimeout}
}

// newTransactionMachine makes the machine of a coordinator of transactions.
func (s *Handler) newTransactionMachine(c *coordinators.Coordinator) coordinator.Machine {
	return txn.New(txn.Options{
		Settings: func() txn.Settings {
			settings := &s.Node.Transactions
			return txn.Settings{TimeoutMaxMs: settings.MaxTimeoutMs,
				ExpirationMs: settings.IDExpirationMs, Version: s.transactionVersion()}
		},
		ProducerID: func() (kafka.ProducerID, bool) {
			if s.producerIDs.next == s.producerIDs.end {
				return kafka.NoProducerID, false
			}
			s.producerIDs.next++
			return s.producerIDs.next - 1, true
		},
		Decided:       func(end txn.End) { s.startCompletion(c, end) },
		BatchBytesMax: c.Log.BatchBytesMax,
	})
}

// transactionVersion is the finalized level of transaction.version.
func (s *Handler) transactionVersion() int16 {
	level, _ := s.Image.Feature(controller.TransactionVersionFeature)
	return level
}

// CleanupLoop forgets transactional ids that nobody has used for long. What can't be
// done now is left to the next time.
func (s *Handler) CleanupLoop(t *task.Task) {
	for {
		t.Sleep(kafka.Milliseconds(s.Node.Transactions.CleanupIntervalMs))
		for _, c := range s.router.CoordinatorsOf(&s.router.Kinds.Transaction) {
			_ = c.Ask(t, func(machine coordinator.Machine, m coordinator.Moment) coordinator.Decision {
				return machine.(*txn.Coordinator).CleanUp(m)
			})
		}
	}
}

// sendToCoordinator has the coordinator of a transactional id answer a request about it, if that is
// here.
func (s *Handler) sendToCoordinator(t *task.Task, from coordinator.Client, id string,
	q kmsg.Request, timeout time.Duration) (response kmsg.Response) {
	kind := &s.router.Kinds.Transaction
	location, ok := s.router.Locate(kind, id)
	if !ok {
		return kind.Reject(q, kafka.ErrNotCoordinator)
	}
	s.shards.On(t, location.Shard, kmsg.NameForKey(q.Key())+" at the coordinator",
		func(t *task.Task, owner *Handler) {
			response = owner.callCoordinator(t, location.Partition, from, q, timeout)
		})
	return response
}

// callCoordinator answers on the shard that owns the coordinator's partition. While the producer's last
// transaction is being ended, or that of another one with its id, it waits for that.
func (s *Handler) callCoordinator(t *task.Task, id kafka.TopicPartition, from coordinator.Client,
	q kmsg.Request, timeout time.Duration) kmsg.Response {
	for until := t.Now().Plus(timeout); ; {
		if s.producerIDs.next == s.producerIDs.end && s.router.CoordinatorAt(id) != nil {
			s.refillProducerIDs(t)
		}
		ended := s.transactionsEnded
		response := s.router.Call(t, &s.router.Kinds.Transaction, id, from, q)
		if !isConcurrent(response) || t.Now() >= until {
			return response
		}
		if ended == s.transactionsEnded {
			// A deadline that passes is the end of the patience.
			_ = s.transactionEnded.Wait(t, until, "the end of a transaction")
		}
	}
}

// isConcurrent reports whether a request is refused for a transaction that is being ended.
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
				return p.ErrorCode == concurrent // all have the same
			}
		}
	}
	return false
}

// legacyErrorCode is a code as clients of before PRODUCER_FENCED know it.
func legacyErrorCode(code int16) int16 {
	if kafka.ErrorCode(code) == kafka.ErrProducerFenced {
		return int16(kafka.ErrInvalidProducerEpoch)
	}
	return code
}
