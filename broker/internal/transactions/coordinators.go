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
	// transactionWriteTimeout is how long a coordinator waits for a record to commit before it returns
	// a retriable error.
	transactionWriteTimeout = 5 * time.Second
	// completionTimeout is how long a request waits for the producer's previous transaction to
	// complete, which usually takes a few milliseconds. Kafka rejects the request instead, and clients
	// back off for 20 ms or more.
	completionTimeout = 500 * time.Millisecond
)

// transactionCoordinatorOptions returns the runtime options of transaction coordinators.
func (s *Handler) transactionCoordinatorOptions() coordinators.Options {
	return coordinators.Options{NewMachine: s.newTransactionMachine, Compression: batch.Uncompressed,
		WriteTimeout: transactionWriteTimeout}
}

// newTransactionMachine creates the state machine of a transaction coordinator.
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

// transactionVersion returns the finalized level of transaction.version.
func (s *Handler) transactionVersion() int16 {
	level, _ := s.Image.Feature(controller.TransactionVersionFeature)
	return level
}

// CleanupLoop periodically expires unused transactional IDs. Failures are retried in the next pass.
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

// sendToCoordinator passes a request to a transactional ID's coordinator, if it is on this broker.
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

// callCoordinator runs on the coordinator's shard. It retries until the timeout while the previous
// transaction with this transactional ID is completing.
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
			// The next iteration handles a timeout.
			_ = s.transactionEnded.Wait(t, until, "the end of a transaction")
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
