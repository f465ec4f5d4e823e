package model

import (
	"math"
	"slices"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// initProducerID assigns a producer ID:
//  1. An empty transactional ID is INVALID_REQUEST.
//  2. A producer ID without an epoch, or an epoch without an ID, is INVALID_REQUEST.
//  3. Without a transactional ID, the producer gets an unused ID with epoch 0, regardless of its
//     previous ID.
//  4. A non-positive or excessive timeout is INVALID_TRANSACTION_TIMEOUT.
//  5. Otherwise the caller takes over the transactional ID from any earlier producer; see
//     initialize.
func (k *Kafka) initProducerID(x *Exchange, q *kmsg.InitProducerIDRequest) kmsg.Response {
	response := kmsg.NewPtrInitProducerIDResponse()
	response.ProducerID, response.ProducerEpoch =
		int64(kafka.NoProducerID), int16(kafka.NoProducerEpoch)
	half := q.Version >= 3 && (q.ProducerID == -1) != (q.ProducerEpoch == -1)
	seen, responded := x.Seen.(*kmsg.InitProducerIDResponse)
	if !responded {
		seen = response
	}
	code := kafka.ErrorCode(seen.ErrorCode)
	switch {
	case q.TransactionalID != nil && *q.TransactionalID == "" || half:
		code = kafka.ErrInvalidRequest
	case q.TransactionalID == nil:
		response.ProducerEpoch = 0
		if responded {
			response.ProducerID = k.newProducerID(seen.ProducerID)
			k.ProducerIDs = append(k.ProducerIDs, response.ProducerID)
		}
		return response
	case k.isLoading(*q.TransactionalID, code):
	case q.TransactionTimeoutMillis <= 0 ||
		int64(q.TransactionTimeoutMillis) > k.Setting("transaction.max.timeout.ms"):
		code = kafka.ErrInvalidTransactionTimeout
	default:
		t := k.transactionOrNew(*q.TransactionalID)
		for wanted := code; ; {
			code = k.initialize(x, t, q)
			if code != kafka.ErrConcurrentTransactions || k.stillCompleting(t, responded, wanted) {
				break
			}
		}
		if code == kafka.None {
			if t.Producer == unknownProducer && responded {
				t.Producer = k.newProducerID(seen.ProducerID)
			}
			response.ProducerID, response.ProducerEpoch = t.Producer, t.Epoch
		}
	}
	response.ErrorCode = int16(legacyFencingCode(code, q.Version < 4))
	return response
}

// initialize gives a transactional ID to the caller and fences the previous producer by bumping the
// epoch:
//  1. If the last transaction is still completing: CONCURRENT_TRANSACTIONS.
//  2. If the ID is new: a new producer ID with epoch 0.
//  3. If the caller supplies a different producer ID: PRODUCER_FENCED.
//  4. If a transaction is open: it is aborted, and the caller must retry.
//  5. If the caller supplies no producer ID, or the current epoch: the next epoch.
//  6. If the caller supplies the previous epoch, it missed a response and gets the current epoch
//     (KIP-360).
func (k *Kafka) initialize(x *Exchange, t *Transaction,
	q *kmsg.InitProducerIDRequest) kafka.ErrorCode {
	hasProducerID := q.ProducerID >= 0
	switch {
	case t.prepared():
		return kafka.ErrConcurrentTransactions
	case t.Epoch < 0:
		t.Epoch = 0
	case hasProducerID && q.ProducerID != t.Producer:
		return kafka.ErrProducerFenced
	case t.State == Ongoing:
		k.fence(x, t)
		return kafka.ErrConcurrentTransactions
	case !hasProducerID:
		t.Epoch, t.LastEpoch = t.Epoch+1, -1
	case q.ProducerEpoch == t.Epoch:
		t.Epoch, t.LastEpoch = t.Epoch+1, t.Epoch
	case q.ProducerEpoch != t.LastEpoch:
		return kafka.ErrProducerFenced
	}
	t.State, t.Partitions, t.Committed = NoTransaction, nil, nil
	t.BegunFrom, t.BegunUntil = kafka.NoTimestamp, kafka.NoTimestamp
	t.TimeoutMillis, t.UsedWall = q.TransactionTimeoutMillis, x.WallFrom
	return kafka.None
}

// transactionOrNew returns the state of a transactional ID, creating it if necessary.
func (k *Kafka) transactionOrNew(id string) *Transaction {
	if t := k.transaction(id); t != nil {
		return t
	}
	t := &Transaction{ID: id, Producer: unknownProducer, Epoch: -1, LastEpoch: -1}
	k.Transactions = append(k.Transactions, t)
	return t
}

// newProducerID returns the expected value of a newly allocated producer ID: the observed one, if
// it is valid and unused.
func (k *Kafka) newProducerID(seen int64) int64 {
	taken := slices.Contains(k.ProducerIDs, seen) || slices.ContainsFunc(k.Transactions,
		func(t *Transaction) bool { return t.Producer == seen })
	if taken || seen < 0 {
		// the broker's ID is wrong: return a different one, so that the comparison fails
		return math.MaxInt64
	}
	return seen
}
