package model

import (
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// endTxn commits or aborts a transaction. The request must have the current producer ID and epoch.
// Until the previous commit or abort completes, the result is CONCURRENT_TRANSACTIONS.
//
// Up to version 4 the producer keeps its epoch, and a retry gets the same result as the original
// request. The columns are the transaction's state, and "done" means success:
//
//	          Empty               Ongoing  CompleteCommit      CompleteAbort
//	commit    INVALID_TXN_STATE   done     done                INVALID_TXN_STATE
//	abort     INVALID_TXN_STATE   done     INVALID_TXN_STATE   done
//
// From version 5 each EndTxn bumps the epoch and returns it, and a retry carries the previous epoch
// (KIP-890). Apache Kafka treats any request with the previous epoch as a retry, even if the last
// EndTxn did not bump the epoch:
//
//	          Empty               Ongoing  CompleteCommit      CompleteAbort
//	commit    INVALID_TXN_STATE   done     INVALID_TXN_STATE   INVALID_TXN_STATE
//	  retry   PRODUCER_FENCED     fenced   done                INVALID_TXN_STATE
//	abort     done                done     done                done
//	  retry   PRODUCER_FENCED     fenced   INVALID_TXN_STATE   done
func (k *Kafka) endTxn(x *Exchange, q *kmsg.EndTxnRequest) kmsg.Response {
	response := kmsg.NewPtrEndTxnResponse()
	seen, responded := x.Seen.(*kmsg.EndTxnResponse)
	if !responded {
		seen = response
	}
	code := kafka.ErrorCode(seen.ErrorCode)
	t := k.transaction(q.TransactionalID)
	switch {
	case q.TransactionalID == "":
		code = kafka.ErrInvalidRequest
	case k.isLoading(q.TransactionalID, code):
	case t == nil:
		code = kafka.ErrInvalidProducerIDMapping
	case q.Version < 5:
		code = k.endKeepingEpoch(x, t, q, responded, code)
	default:
		if code = k.endBumpingEpoch(x, t, q, responded, code); code == kafka.None {
			response.ProducerID, response.ProducerEpoch = t.Producer, t.Epoch
		}
	}
	response.ErrorCode = int16(legacyFencingCode(code, q.Version < 2))
	return response
}

// endKeepingEpoch ends a transaction without bumping the producer epoch.
func (k *Kafka) endKeepingEpoch(x *Exchange, t *Transaction, q *kmsg.EndTxnRequest, responded bool,
	seen kafka.ErrorCode) kafka.ErrorCode {
	if code := t.validateProducer(q.ProducerID, q.ProducerEpoch); code != kafka.None {
		return code
	}
	switch {
	case k.stillCompleting(t, responded, seen):
		return kafka.ErrConcurrentTransactions
	case t.State == ended(q.Commit):
		return kafka.None
	case t.State != Ongoing:
		return kafka.ErrInvalidTxnState
	}
	k.decide(x, t, q.Commit, false)
	return kafka.None
}

// endBumpingEpoch ends a transaction and bumps the producer epoch.
func (k *Kafka) endBumpingEpoch(x *Exchange, t *Transaction, q *kmsg.EndTxnRequest, responded bool,
	seen kafka.ErrorCode) kafka.ErrorCode {
	if k.stillCompleting(t, responded, seen) {
		return kafka.ErrConcurrentTransactions
	}
	complete := (t.State == CompleteCommit || t.State == CompleteAbort) &&
		(t.Raised || k.Broker.Apache)
	switch again := complete && q.ProducerID == t.Producer && q.ProducerEpoch == t.Epoch-1; {
	case again && t.State == ended(q.Commit):
		return kafka.None
	case again:
		return kafka.ErrInvalidTxnState
	}
	if code := t.validateProducer(q.ProducerID, q.ProducerEpoch); code != kafka.None {
		return code
	}
	if q.Commit && t.State != Ongoing {
		return kafka.ErrInvalidTxnState
	}
	k.decide(x, t, q.Commit, true)
	return kafka.None
}
