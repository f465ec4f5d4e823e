package producer

import (
	"encoding/binary"

	"odradek/core/kafka"
)

// A State entry of the journal has two lists of producers, in little-endian 8-byte numbers. Each
// list starts with its length:
//
//	producers     ID, epoch, last timestamp, batches
//	  batches     last sequence, last offset, offset delta, timestamp
//	transactions  ID, coordinator epoch, first offset of the open transaction
//
// The second list omits producers that never had a transaction.

// Minimum sizes of the list elements, in bytes.
const (
	producerStateSize    = 4 * 8
	batchStateSize       = 4 * 8
	transactionStateSize = 3 * 8
)

// StateReader reads the numbers of a State entry. It returns zeros after the end of its input.
type StateReader interface {
	// Number reads one number.
	Number() int64
	// Count reads the length of a list whose elements have at least size bytes.
	Count(size int) int
}

func appendNumbers(dst []byte, numbers ...int64) []byte {
	for _, n := range numbers {
		dst = binary.LittleEndian.AppendUint64(dst, uint64(n))
	}
	return dst
}

// AppendState appends the producers with all their cached batches.
func (tb *Table) AppendState(dst []byte) []byte {
	dst = appendNumbers(dst, int64(tb.Len()))
	for p := range tb.all {
		dst = appendNumbers(dst, int64(p.id), int64(p.epoch), int64(p.lastTimestamp), int64(p.count))
		for i := range p.count {
			b := p.batch(i)
			dst = appendNumbers(dst, int64(b.lastSequence), int64(b.LastOffset), int64(b.offsetDelta),
				int64(b.Timestamp))
		}
	}
	return dst
}

// ReadState reads the output of AppendState. A nil table discards it.
func (tb *Table) ReadState(r StateReader) {
	for range r.Count(producerStateSize) {
		p := newEntry(kafka.ProducerID(r.Number()))
		p.epoch = kafka.ProducerEpoch(r.Number())
		timestamp := kafka.Timestamp(r.Number())
		for range min(r.Count(batchStateSize), batchesKept) {
			p.add(p.epoch, CachedBatch{
				lastSequence: kafka.Sequence(r.Number()), LastOffset: kafka.Offset(r.Number()),
				offsetDelta: int32(r.Number()), Timestamp: kafka.Timestamp(r.Number()),
			})
		}
		p.lastTimestamp = timestamp
		if tb != nil {
			tb.put(&p)
		}
	}
}

// AppendTransactions appends the coordinator epochs and open transactions.
func (tb *Table) AppendTransactions(dst []byte) []byte {
	countAt, count := len(dst), uint64(0)
	dst = appendNumbers(dst, 0)
	for p := range tb.all {
		if p.coordinatorEpoch >= 0 || p.transactionStart >= 0 {
			count++
			dst = appendNumbers(dst, int64(p.id), int64(p.coordinatorEpoch), int64(p.transactionStart))
		}
	}
	binary.LittleEndian.PutUint64(dst[countAt:], count)
	return dst
}

// ReadTransactions reads the output of AppendTransactions. A nil table discards it.
func (tb *Table) ReadTransactions(r StateReader) {
	for range r.Count(transactionStateSize) {
		id := kafka.ProducerID(r.Number())
		epoch := kafka.LeaderEpoch(r.Number())
		start := kafka.Offset(r.Number())
		if tb == nil {
			continue
		}
		p := tb.get(id, new(entry))
		p.coordinatorEpoch = epoch
		p.transactionStart = start
		tb.restore(p)
	}
	if tb != nil {
		tb.transactions.sort()
	}
}
