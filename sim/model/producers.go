package model

import (
	"slices"

	"odradek/core/kafka"
)

// batchesRemembered is the number of batches that a log retains per producer for deduplication. It
// equals the producer's in-flight limit (KIP-98).
const batchesRemembered = 5

// Producer is a log's state for an idempotent producer. It is immutable: updates replace it.
type Producer struct {
	ID    kafka.ProducerID
	Epoch kafka.ProducerEpoch
	// Newest holds the most recent batches in this epoch.
	Newest []*Batch
	// Marker is the last transaction marker, or nil. Latest is the last batch or marker.
	Marker, Latest *Batch
	// Open is set while the producer has an open transaction in this log, which starts at First.
	Open  bool
	First kafka.Offset
	// Expired is set once the producer has expired. A restarted broker rebuilds producer state from
	// the log, which may bring the producer back.
	Expired bool
}

// constant implements sharable.
func (*Producer) constant() {}

// putProducer adds or replaces a producer's state.
func (l *Log) putProducer(p Producer) {
	for i := range l.Producers {
		if l.Producers[i].ID == p.ID {
			l.Producers[i] = &p
			return
		}
	}
	l.Producers = append(l.Producers, &p)
}

// producer returns a producer's state, or nil if it is unknown or expired.
func (l *Log) producer(id kafka.ProducerID) *Producer {
	for _, p := range l.Producers {
		if p.ID == id && !p.Expired {
			return p
		}
	}
	return nil
}

// checkProducer checks a batch against its producer's state:
//  1. An unknown producer may start at any sequence.
//  2. A batch with the same sequences as one of the last five is a duplicate.
//  3. A non-transactional batch during an open transaction is INVALID_TXN_STATE.
//  4. An older epoch is INVALID_PRODUCER_EPOCH.
//  5. A newer epoch, or an epoch that has only a transaction marker so far, must start at sequence
//     0.
//  6. Otherwise the sequence must follow the last one, wrapping from 2^31-1 to 0.
func (l *Log) checkProducer(b *Batch) (duplicate *Batch, code kafka.ErrorCode) {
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

// remember updates the producer state for an appended batch.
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
	l.putProducer(now)
}

// expireProducer expires a producer if that is possible, and reports whether it did. Kafka expires
// a producer whose last batch has a timestamp older than producer.id.expiration.ms, unless it has
// an open transaction. The producer may also have expired after an earlier batch and then written
// again. In that case only the batches before the expiry are dropped from its state.
func (k *Kafka) expireProducer(l *Log, id kafka.ProducerID, now kafka.Timestamp) bool {
	return k.expireToFit(l, id, now, func() bool { return true })
}

// expireAfterMarker removes a producer's last marker from its state if the producer can have
// expired after that marker and has written again since. It returns the resulting state.
func (k *Kafka) expireAfterMarker(l *Log, p *Producer, now kafka.Timestamp) *Producer {
	if p.Marker == nil || p.Marker == p.Latest ||
		int64(now)-k.earliestUse(p.Marker) < k.Setting("producer.id.expiration.ms") {
		return p
	}
	renewed := *p
	renewed.Marker = nil
	l.putProducer(renewed)
	return &renewed
}

// expireToFit is like expireProducer, but requires fits to return true for the resulting state. It
// tries an expiry after each remembered batch, newest first, and keeps the first that fits.
func (k *Kafka) expireToFit(l *Log, id kafka.ProducerID, now kafka.Timestamp,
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
		if int64(now)-k.earliestUse(all[i]) >= k.Setting("producer.id.expiration.ms") {
			forgotten := *p
			if forgotten.Expired = i == last; i < last {
				forgotten.Newest = p.Newest[min(i+1, len(p.Newest)):]
			}
			if l.putProducer(forgotten); fits() {
				return true
			}
			l.putProducer(*p)
		}
	}
	return false
}
