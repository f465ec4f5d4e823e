package model

import (
	"slices"

	"odradek/core/kafka"
)

// How a transactional batch gets into a partition. Once a producer has written there within its
// transaction, all that follows is taken. Before that the coordinator is asked:
//
//	until version 11   is the partition in the transaction? AddPartitionsToTxn has to come first
//	since version 12   the partition enters the transaction, which begins if none is open (KIP-890)
//
// The coordinator's codes are not those that a producer is told:
//
//	                          until 10           11                     since 12
//	PRODUCER_FENCED           INVALID_PRODUCER_EPOCH
//	TRANSACTION_ABORTABLE     INVALID_TXN_STATE  TRANSACTION_ABORTABLE
//	CONCURRENT_TRANSACTIONS   NOT_ENOUGH_REPLICAS                       CONCURRENT_TRANSACTIONS
//	no coordinator            NOT_ENOUGH_REPLICAS

// enter lets a batch into its producer's transaction, or says why not.
func (w *appending) enter(b *Batch) verdict {
	if w.version < 12 && !w.k.verifies() {
		return verdict{}
	}
	if t := w.k.transaction(*w.transaction); w.answered && t.endsMeanwhile(w.x, b) &&
		kafka.ErrorCode(w.seen.ErrorCode) == kafka.ErrInvalidProducerEpoch {
		return verdict{code: kafka.ErrInvalidProducerEpoch, outright: true}
	}
	place := TopicPartition{w.topic.Name, int32(w.at.Number)}
	if w.answered && w.seen.ErrorMessage == nil && w.k.isOvertaken(w.x, *w.transaction, place,
		b.ProducerEpoch, w.version >= 12, kafka.ErrorCode(w.seen.ErrorCode)) {
		return verdict{code: kafka.ErrInvalidTxnState, outright: true}
	}
	seen := kafka.ErrorCode(w.seen.ErrorCode)
	p := w.at.Log.producer(kafka.ProducerID(b.ProducerID))
	if p != nil && p.Open && int16(p.Epoch) == b.ProducerEpoch &&
		!(w.answered && w.k.isEnded(w.k.transaction(*w.transaction), place, seen)) {
		return verdict{}
	}
	if seen == kafka.ErrNotEnoughReplicas {
		if w.k.transaction(*w.transaction) == nil {
			return verdict{code: seen, outright: true}
		}
		if w.version < 12 {
			seen = kafka.ErrConcurrentTransactions
		}
	}
	code := w.k.enter(w.x, entering{id: *w.transaction, producer: b.ProducerID,
		epoch: b.ProducerEpoch, places: []TopicPartition{place}, add: w.version >= 12,
		answered: w.answered, seen: seen})
	w.entered = code == kafka.None
	v := verdict{code: code, outright: true}
	switch {
	case code == kafka.ErrProducerFenced:
		v.code = kafka.ErrInvalidProducerEpoch
	case code == kafka.ErrTransactionAbortable && w.version <= 10:
		v.code, v.message = kafka.ErrInvalidTxnState, "Partition was not added to the transaction"
	case code == kafka.ErrConcurrentTransactions && w.version <= 11:
		v.code = kafka.ErrNotEnoughReplicas
	}
	return v
}

// verifies reports whether the coordinator is asked about a partition that the client itself has to
// add to a transaction.
func (k *Kafka) verifies() bool {
	return k.Broker.value("transaction.partition.verification.enable") == "true"
}

// endsMeanwhile reports whether the time of a batch's transaction may have been over when the batch
// came, as others of the same request did not.
func (t *Transaction) endsMeanwhile(x *Exchange, b *Batch) bool {
	return t != nil && t.State == Ongoing && t.isOver(x) && t.refuses(b.ProducerID,
		b.ProducerEpoch) == kafka.None
}

// isOvertaken reports whether an answer says that the end marker of the last transaction has come
// while the coordinator was asked. Who adds the partition may have it in the next transaction by
// then. A marker of a later epoch is told as INVALID_PRODUCER_EPOCH instead.
func (k *Kafka) isOvertaken(x *Exchange, id string, place TopicPartition, epoch int16, add bool,
	seen kafka.ErrorCode) bool {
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

// entering is a producer who is about to write to partitions for the first time in a transaction.
type entering struct {
	id       string
	producer int64
	epoch    int16
	places   []TopicPartition
	// add has the partitions enter the transaction, else they must be there.
	add bool
	// seen is the coordinator's code as far as it shows, if the client was answered.
	answered bool
	seen     kafka.ErrorCode
}

// enter is what the coordinator says of it:
//
//  1. no id: INVALID_REQUEST
//  2. the last transaction is not complete: CONCURRENT_TRANSACTIONS, for who just asks behind 3
//  3. the producer is not the present one: INVALID_PRODUCER_ID_MAPPING, PRODUCER_FENCED
//  4. some of them should be there and are not: TRANSACTION_ABORTABLE
func (k *Kafka) enter(x *Exchange, e entering) kafka.ErrorCode {
	t := k.transaction(e.id)
	switch {
	case e.id == "":
		return kafka.ErrInvalidRequest
	case e.answered && k.isLoading(e.id, e.seen):
		return e.seen
	}
	if e.add && k.awaits(t, e.answered, e.seen) {
		return kafka.ErrConcurrentTransactions
	}
	if code := t.refuses(e.producer, e.epoch); code != kafka.None {
		return code
	}
	switch {
	case k.awaits(t, e.answered, e.seen):
		return kafka.ErrConcurrentTransactions
	case e.add:
		t.begin(x, e.places)
	case slices.ContainsFunc(e.places, func(p TopicPartition) bool { return !t.has(p) }):
		return kafka.ErrTransactionAbortable
	}
	return kafka.None
}

// checkProducer holds a batch against what its producer wrote before. One that has just entered its
// transaction begins at sequence 0 where nobody knows it, since version 12.
func (w *appending) checkProducer(b *Batch) (again *Batch, code kafka.ErrorCode) {
	if w.entered && w.version >= 12 && b.FirstSequence != 0 &&
		w.at.Log.producer(kafka.ProducerID(b.ProducerID)) == nil {
		return nil, kafka.ErrOutOfOrderSequenceNumber
	}
	return w.at.Log.checkProducer(b)
}
