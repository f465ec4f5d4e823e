package model

import (
	"slices"

	"odradek/core/kafka"
)

// A producer's first transactional batch in a partition is checked with the coordinator. Later
// batches of the transaction are not. The check depends on the Produce version:
//
//	up to version 11   the partition must have been added with AddPartitionsToTxn
//	from version 12    the partition is added, starting a transaction if needed (KIP-890)
//
// The coordinator's error codes are translated for the producer:
//
//	                          up to 10           11                     from 12
//	PRODUCER_FENCED           INVALID_PRODUCER_EPOCH
//	TRANSACTION_ABORTABLE     INVALID_TXN_STATE  TRANSACTION_ABORTABLE
//	CONCURRENT_TRANSACTIONS   NOT_ENOUGH_REPLICAS                       CONCURRENT_TRANSACTIONS
//	no coordinator            NOT_ENOUGH_REPLICAS

// checkTransaction verifies that a batch's partition is in the transaction, or adds it.
func (a *appending) checkTransaction(b *Batch) verdict {
	if a.version < 12 && !a.k.verifies() {
		return verdict{}
	}
	if t := a.k.transaction(*a.transaction); a.responded && t.mayTimeOutMidRequest(a.x, b) &&
		kafka.ErrorCode(a.seen.ErrorCode) == kafka.ErrInvalidProducerEpoch {
		return verdict{code: kafka.ErrInvalidProducerEpoch, outright: true}
	}
	place := TopicPartition{a.topic.Name, int32(a.at.Number)}
	if a.responded && a.seen.ErrorMessage == nil &&
		a.k.markerArrivedDuringCheck(a.x, *a.transaction, place, b.ProducerEpoch, a.version >= 12,
			kafka.ErrorCode(a.seen.ErrorCode)) {
		return verdict{code: kafka.ErrInvalidTxnState, outright: true}
	}
	seen := kafka.ErrorCode(a.seen.ErrorCode)
	p := a.at.Log.producer(kafka.ProducerID(b.ProducerID))
	if p != nil && p.Open && int16(p.Epoch) == b.ProducerEpoch &&
		!(a.responded && a.k.markerWritten(a.k.transaction(*a.transaction), place, seen)) {
		return verdict{}
	}
	if seen == kafka.ErrNotEnoughReplicas {
		if a.k.transaction(*a.transaction) == nil {
			return verdict{code: seen, outright: true}
		}
		if a.version < 12 {
			seen = kafka.ErrConcurrentTransactions
		}
	}
	code := a.k.addOrVerify(a.x, partitionAddition{id: *a.transaction, producer: b.ProducerID,
		epoch: b.ProducerEpoch, partitions: []TopicPartition{place}, add: a.version >= 12,
		responded: a.responded, seen: seen})
	a.entered = code == kafka.None
	v := verdict{code: code, outright: true}
	switch {
	case code == kafka.ErrProducerFenced:
		v.code = kafka.ErrInvalidProducerEpoch
	case code == kafka.ErrTransactionAbortable && a.version <= 10:
		v.code, v.message = kafka.ErrInvalidTxnState, "Partition was not added to the transaction"
	case code == kafka.ErrConcurrentTransactions && a.version <= 11:
		v.code = kafka.ErrNotEnoughReplicas
	}
	return v
}

// verifies reports whether the broker checks with the coordinator that the client has added a
// partition.
func (k *Kafka) verifies() bool {
	return k.Broker.value("transaction.partition.verification.enable") == "true"
}

// mayTimeOutMidRequest reports whether the transaction may have timed out just before this batch,
// after the broker accepted other batches of the same request.
func (t *Transaction) mayTimeOutMidRequest(x *Exchange, b *Batch) bool {
	return t != nil && t.State == Ongoing && t.mayHaveTimedOut(x) && t.validateProducer(b.ProducerID,
		b.ProducerEpoch) == kafka.None
}

// markerArrivedDuringCheck reports whether an observed INVALID_TXN_STATE means that the previous
// transaction's marker reached the partition while the broker was checking with the coordinator. If
// add is set, that check may already have added the partition to the next transaction. A marker
// with a higher epoch would yield INVALID_PRODUCER_EPOCH instead.
func (k *Kafka) markerArrivedDuringCheck(x *Exchange, id string, place TopicPartition, epoch int16,
	add bool, seen kafka.ErrorCode) bool {
	t := k.transaction(id)
	switch {
	case seen != kafka.ErrInvalidTxnState || t == nil || t.Epoch != epoch:
		return false
	case t.prepared() && t.has(place):
		k.completeMeanwhile(t)
		return true
	case t.Meanwhile && slices.Contains(t.Last, place):
		if add {
			t.begin(x, []TopicPartition{place})
		}
		return true
	}
	return false
}

// partitionAddition is a request to add partitions to a transaction, or to verify them.
type partitionAddition struct {
	id         string
	producer   int64
	epoch      int16
	partitions []TopicPartition
	// add is set to add the partitions. Otherwise they must already be in the transaction.
	add bool
	// seen is the coordinator's error code as inferred from the response, if responded is set.
	responded bool
	seen      kafka.ErrorCode
}

// addOrVerify returns the coordinator's result for e:
//  1. An empty ID is INVALID_REQUEST.
//  2. If the last transaction is still completing: CONCURRENT_TRANSACTIONS. Verification checks
//     this after step 3.
//  3. A stale producer gets INVALID_PRODUCER_ID_MAPPING or PRODUCER_FENCED.
//  4. Verifying a partition outside the transaction is TRANSACTION_ABORTABLE.
func (k *Kafka) addOrVerify(x *Exchange, e partitionAddition) kafka.ErrorCode {
	t := k.transaction(e.id)
	switch {
	case e.id == "":
		return kafka.ErrInvalidRequest
	case e.responded && k.isLoading(e.id, e.seen):
		return e.seen
	}
	if e.add && k.stillCompleting(t, e.responded, e.seen) {
		return kafka.ErrConcurrentTransactions
	}
	if code := t.validateProducer(e.producer, e.epoch); code != kafka.None {
		return code
	}
	switch {
	case k.stillCompleting(t, e.responded, e.seen):
		return kafka.ErrConcurrentTransactions
	case e.add:
		t.begin(x, e.partitions)
	case slices.ContainsFunc(e.partitions, func(p TopicPartition) bool { return !t.has(p) }):
		return kafka.ErrTransactionAbortable
	}
	return kafka.None
}

// checkProducer extends Log.checkProducer: from version 12, an unknown producer that has just added
// the partition must start at sequence 0.
func (a *appending) checkProducer(b *Batch) (duplicate *Batch, code kafka.ErrorCode) {
	if a.entered && a.version >= 12 && b.FirstSequence != 0 &&
		a.at.Log.producer(kafka.ProducerID(b.ProducerID)) == nil {
		return nil, kafka.ErrOutOfOrderSequenceNumber
	}
	return a.at.Log.checkProducer(b)
}
