package model

import (
	"slices"

	"odradek/core/kafka"
)

// batchesRemembered is how many batches of a producer a log remembers: as many as the producer may
// have in flight, so that each may be sent again. Source: KIP-98.
const batchesRemembered = 5

// Producer is an idempotent producer as a log knows it. It is never changed: a log that knows more
// has another one.
type Producer struct {
	ID    kafka.ProducerID
	Epoch kafka.ProducerEpoch
	// Newest are its last batches under this epoch.
	Newest []*Batch
	// Marker is its last end marker, nil if it has none. Latest is the last of all: a batch or that.
	Marker, Latest *Batch
	// Open is set while it has a transaction here, and First the offset at which that begins.
	Open  bool
	First kafka.Offset
	// Forgotten is set once the log has expired the producer. A broker that begins anew reads what
	// it knows from the log, and may know the producer again.
	Forgotten bool
}

// constant implements sharable.
func (*Producer) constant() {}

// know has the log know a producer as it is now, in the place of what it knew before.
func (l *Log) know(p Producer) {
	for i := range l.Producers {
		if l.Producers[i].ID == p.ID {
			l.Producers[i] = &p
			return
		}
	}
	l.Producers = append(l.Producers, &p)
}

// producer finds a producer; nil if the log does not know it.
func (l *Log) producer(id kafka.ProducerID) *Producer {
	for _, p := range l.Producers {
		if p.ID == id && !p.Forgotten {
			return p
		}
	}
	return nil
}

// checkProducer holds a producer's batch against what it wrote before:
//
//  1. nobody is known by that id: it may begin with any sequence
//  2. one of the last five batches has the same sequences: it is that batch, sent again
//  3. its transaction is open, and the batch does not belong to it: INVALID_TXN_STATE
//  4. the epoch is older: INVALID_PRODUCER_EPOCH
//  5. the epoch is newer, or began with an end marker: the sequence begins with 0 again
//  6. the sequence follows the last one; 0 follows 2^31-1
func (l *Log) checkProducer(b *Batch) (again *Batch, code kafka.ErrorCode) {
	p := l.producer(kafka.ProducerID(b.ProducerID))
	if p == nil {
		return nil, kafka.None
	}
	epoch, next := kafka.ProducerEpoch(b.ProducerEpoch), kafka.Sequence(0)
	if epoch == p.Epoch {
		for _, known := range p.Newest {
			if known.FirstSequence == b.FirstSequence && known.lastSequence() == b.lastSequence() {
				return known, kafka.None
			}
		}
		if len(p.Newest) > 0 {
			next = p.Newest[len(p.Newest)-1].lastSequence().Plus(1)
		}
	}
	switch {
	case p.Open && b.Attributes&transactionalBit == 0:
		return nil, kafka.ErrInvalidTxnState
	case epoch < p.Epoch:
		return nil, kafka.ErrInvalidProducerEpoch
	case kafka.Sequence(b.FirstSequence) != next:
		return nil, kafka.ErrOutOfOrderSequenceNumber
	}
	return nil, kafka.None
}

// remember takes note of a batch that was written.
func (l *Log) remember(b *Batch) {
	if b.ProducerID < 0 {
		return
	}
	now := Producer{ID: kafka.ProducerID(b.ProducerID), Epoch: kafka.ProducerEpoch(b.ProducerEpoch)}
	if p := l.producer(now.ID); p != nil {
		now.Marker, now.Open, now.First = p.Marker, p.Open, p.First
		if p.Epoch == now.Epoch {
			now.Newest = p.Newest[max(0, len(p.Newest)+1-batchesRemembered):]
		}
	}
	now.Newest, now.Latest = append(slices.Clone(now.Newest), b), b
	if b.Attributes&transactionalBit != 0 && !now.Open {
		now.Open, now.First = true, kafka.Offset(b.FirstOffset)
	}
	l.know(now)
}

// forgetExpired forgets a producer, if that is what an answer says and it may be true: Kafka
// forgets one whose last batch is older than producer.id.expiration.ms, by the batch's own time. It
// may have been so before the producer wrote again: then the batches before that are forgotten.
// Whose transaction is open stays.
func (k *Kafka) forgetExpired(l *Log, id kafka.ProducerID, now kafka.Timestamp) bool {
	return k.forgetUntil(l, id, now, func() bool { return true })
}

// forgetUntil is forgetExpired for the latest moment of expiry after which the log fits an answer.
func (k *Kafka) forgetUntil(l *Log, id kafka.ProducerID, now kafka.Timestamp,
	fits func() bool) bool {
	p := l.producer(id)
	if p == nil {
		return false
	}
	all := p.Newest
	if p.Latest == p.Marker {
		all = append(slices.Clone(all), p.Marker)
	}
	last := len(all) - 1
	for i := last; i >= 0; i-- {
		if p.Open && all[i].Attributes&transactionalBit != 0 && all[i].FirstOffset >= int64(p.First) {
			continue
		}
		if int64(now)-all[i].MaxTimestamp >= k.Setting("producer.id.expiration.ms") {
			forgotten := *p
			if forgotten.Forgotten = i == last; i < last {
				forgotten.Newest = p.Newest[min(i+1, len(p.Newest)):]
			}
			if l.know(forgotten); fits() {
				return true
			}
			l.know(*p)
		}
	}
	return false
}
