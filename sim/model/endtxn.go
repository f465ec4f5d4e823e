package model

import (
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// endTxn commits or aborts a transaction. While the last end is not complete it is
// CONCURRENT_TRANSACTIONS, and the producer has to be the present one.
//
// Until version 4 a producer keeps its epoch, and who asks again is told the same:
//
//	          Empty               Ongoing  CompleteCommit      CompleteAbort
//	commit    INVALID_TXN_STATE   done     done                INVALID_TXN_STATE
//	abort     INVALID_TXN_STATE   done     INVALID_TXN_STATE   done
//
// Since version 5 each end raises the epoch, and the answer has it. Who asks again has the epoch
// before (KIP-890). Apache Kafka believes that also of an end that has kept the epoch:
//
//	          Empty               Ongoing  CompleteCommit      CompleteAbort
//	commit    INVALID_TXN_STATE   done     INVALID_TXN_STATE   INVALID_TXN_STATE
//	  again   PRODUCER_FENCED     fenced   done                INVALID_TXN_STATE
//	abort     done                done     done                done
//	  again   PRODUCER_FENCED     fenced   INVALID_TXN_STATE   done
func (k *Kafka) endTxn(x *Exchange, q *kmsg.EndTxnRequest) kmsg.Response {
	answer := kmsg.NewPtrEndTxnResponse()
	seen, answered := x.Seen.(*kmsg.EndTxnResponse)
	if !answered {
		seen = answer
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
		code = k.endKeeping(x, t, q, answered, code)
	default:
		if code = k.endRaising(x, t, q, answered, code); code == kafka.None {
			answer.ProducerID, answer.ProducerEpoch = t.Producer, t.Epoch
		}
	}
	answer.ErrorCode = int16(beforeFencing(code, q.Version < 2))
	return answer
}

// endKeeping ends a transaction whose producer keeps its epoch.
func (k *Kafka) endKeeping(x *Exchange, t *Transaction, q *kmsg.EndTxnRequest, answered bool,
	seen kafka.ErrorCode) kafka.ErrorCode {
	if code := t.refuses(q.ProducerID, q.ProducerEpoch); code != kafka.None {
		return code
	}
	switch {
	case k.awaits(t, answered, seen):
		return kafka.ErrConcurrentTransactions
	case t.State == ended(q.Commit):
		return kafka.None
	case t.State != Ongoing:
		return kafka.ErrInvalidTxnState
	}
	k.decide(x, t, q.Commit, false)
	return kafka.None
}

// endRaising ends a transaction, and its producer gets the next epoch.
func (k *Kafka) endRaising(x *Exchange, t *Transaction, q *kmsg.EndTxnRequest, answered bool,
	seen kafka.ErrorCode) kafka.ErrorCode {
	if k.awaits(t, answered, seen) {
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
	if code := t.refuses(q.ProducerID, q.ProducerEpoch); code != kafka.None {
		return code
	}
	if q.Commit && t.State != Ongoing {
		return kafka.ErrInvalidTxnState
	}
	k.decide(x, t, q.Commit, true)
	return kafka.None
}
