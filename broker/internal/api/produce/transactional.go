package produce

import (
	"odradek/core/batch"
	"odradek/core/coordinator"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/core/wire"
	"odradek/replica/partitions"
)

// addsPartitionsFrom is the first version in which a Produce adds its partitions to the transaction
// (KIP-890).
const addsPartitionsFrom = 12

// isUnverified reports whether a batch would start a transaction in its partition, and the
// coordinator has yet to confirm that; see partitions/verification.go.
func (e *produceEntry) isUnverified(hosted *partitions.Hosted, b batch.Batch) bool {
	return b.IsTransactional() && e.verification == nil &&
		!hosted.Log.InTransaction(b.ProducerID(), b.ProducerEpoch())
}

// transaction identifies the batches that one request to the coordinator can verify.
type transaction struct {
	id       string
	producer coordinator.Producer
	adds     bool
}

func (p *produce) transactionOf(b batch.Batch) transaction {
	producer := coordinator.Producer{ID: b.ProducerID(), Epoch: b.ProducerEpoch()}
	adds := p.header.Version >= addsPartitionsFrom
	return transaction{string(p.request.TransactionalID), producer, adds}
}

// verifyTransaction verifies the leg's next entry. The same request to the coordinator covers the
// transaction's later entries in the connection's queue, which would otherwise need a round trip
// each.
func (leg *produceLeg) verifyTransaction(t *task.Task, hosted *partitions.Hosted, e *produceEntry) {
	tx := leg.produce.transactionOf(e.verdict.Batch)
	e.verification = hosted.BeginVerification(tx.producer, tx.adds)
	all := append(leg.beginLaterVerifications(t, tx), e.verification)
	leg.handler.transactions.Verify(t, tx.id, tx.producer, tx.adds, all...)
}

// beginLaterVerifications begins the verifications that the connection's queued entries need, up to
// the first entry of another transaction. It skips the entries that would be rejected now.
func (leg *produceLeg) beginLaterVerifications(t *task.Task,
	tx transaction) (begun []*partitions.Verification) {
	h := leg.handler
	for _, queued := range h.queues[leg.produce.ticket.Session] {
		p := queued.produce
		for _, i := range queued.entries[queued.next:] {
			t.Pace(entryWork)
			e := &p.entries[i]
			b := headerOf(e.records)
			if b == nil || !b.IsTransactional() {
				continue
			}
			if p.transactionOf(b) != tx {
				return begun
			}
			hosted := h.hostedOf(e)
			code, _ := h.checkWritable(hosted, e.id, p.request.Acks)
			if code != kafka.None || !e.isUnverified(hosted, b) {
				continue
			}
			admitted := h.admits(hosted, b, p.header.ClientID)
			if admitted {
				e.verification = hosted.BeginVerification(tx.producer, tx.adds)
				begun = append(begun, e.verification)
			}
		}
	}
	return begun
}

// rejectByVerification sets the outcome if a batch may not start its transaction, and reports
// whether it did.
func rejectByVerification(v *partitions.Verification, b batch.Batch, version int16,
	outcome *wire.ProduceResponsePartition) bool {
	code := v.Result()
	if code == kafka.None {
		isNew := !v.Hosted.Log.KnowsProducer(b.ProducerID())
		if version >= addsPartitionsFrom && isNew && b.BaseSequence() != 0 {
			reject(v.Hosted, outcome, &batch.Verdict{Error: kafka.ErrOutOfOrderSequenceNumber})
			return true
		}
		return false
	}
	outcome.Error = verificationCode(code, version)
	switch {
	case code == kafka.ErrTransactionAbortable && version <= 10:
		outcome.ErrorMessage = "Partition was not added to the transaction"
	case code == kafka.ErrPolicyViolation:
		outcome.ErrorMessage = "the transaction has too many partitions; use fewer, or raise " +
			"max.message.bytes of __transaction_state"
	}
	return true
}

// verificationCode maps a coordinator error to a Produce error. Old clients do not know every code,
// but retry on NOT_ENOUGH_REPLICAS. Source: Kafka, AddPartitionsToTxnManager.
func verificationCode(code kafka.ErrorCode, version int16) kafka.ErrorCode {
	switch code {
	case kafka.ErrProducerFenced:
		return kafka.ErrInvalidProducerEpoch
	case kafka.ErrTransactionAbortable:
		if version <= 10 {
			return kafka.ErrInvalidTxnState
		}
	case kafka.ErrConcurrentTransactions:
		if version <= 11 {
			return kafka.ErrNotEnoughReplicas
		}
	case kafka.ErrCoordinatorLoadInProgress, kafka.ErrCoordinatorNotAvailable,
		kafka.ErrNotCoordinator, kafka.ErrNetworkException:
		return kafka.ErrNotEnoughReplicas
	}
	return code
}
