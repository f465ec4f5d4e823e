package producer

import (
	"encoding/binary"
	"slices"

	"odradek/core/kafka"
)

// A packed entry takes about 20 bytes. This is an on-disk format; see Table.Packed. size is one
// byte with the length of the rest, and all other fields are signed varints:
//
//	entry  ID, size, epoch, last timestamp, coordinator epoch, transaction start, batches
//	batch  last sequence, last offset, offset delta, timestamp
//
// A batch's sequence, offset and timestamp are differences from those of the previous batch. For
// the first batch they are relative to 0, 0 and the entry's last timestamp.

// packedBytesMax is more than the size of any packed entry.
const packedBytesMax = 192

func (p *entry) pack(dst []byte) []byte {
	dst = binary.AppendVarint(dst, int64(p.id))
	dst = append(dst, 0)
	start := len(dst)
	dst = binary.AppendVarint(dst, int64(p.epoch))
	dst = binary.AppendVarint(dst, int64(p.lastTimestamp))
	dst = binary.AppendVarint(dst, int64(p.coordinatorEpoch))
	dst = binary.AppendVarint(dst, int64(p.transactionStart))
	previous := CachedBatch{Timestamp: p.lastTimestamp}
	for i := range p.count {
		b := p.batch(i)
		dst = binary.AppendVarint(dst, int64(b.lastSequence-previous.lastSequence))
		dst = binary.AppendVarint(dst, int64(b.LastOffset-previous.LastOffset))
		dst = binary.AppendVarint(dst, int64(b.offsetDelta))
		dst = binary.AppendVarint(dst, int64(b.Timestamp-previous.Timestamp))
		previous = *b
	}
	dst[start-1] = byte(len(dst) - start)
	return dst
}

// peek returns the ID and size of the first packed entry. The size is 0 if it is incomplete.
func peek(packed []byte) (id kafka.ProducerID, size int) {
	number, n := binary.Varint(packed)
	if n <= 0 || n == len(packed) || n+int(packed[n]) >= len(packed) {
		return 0, 0
	}
	return kafka.ProducerID(number), n + 1 + int(packed[n])
}

// unpack decodes the first packed entry and returns its size, or 0 if it is malformed.
func (p *entry) unpack(packed []byte) int {
	_, size := peek(packed)
	if size == 0 {
		return 0
	}
	r := varints{bytes: packed[:size]}
	*p = entry{id: kafka.ProducerID(r.next())}
	r.at++ // the size
	p.epoch = kafka.ProducerEpoch(r.next())
	p.lastTimestamp = kafka.Timestamp(r.next())
	p.coordinatorEpoch = kafka.LeaderEpoch(r.next())
	p.transactionStart = kafka.Offset(r.next())
	b := CachedBatch{Timestamp: p.lastTimestamp}
	for ; r.at < size && p.count < batchesKept; p.count++ {
		b.lastSequence += kafka.Sequence(r.next())
		b.LastOffset += kafka.Offset(r.next())
		b.offsetDelta = int32(r.next())
		b.Timestamp += kafka.Timestamp(r.next())
		p.batches[p.count] = b
	}
	if r.malformed || r.at < size {
		return 0
	}
	return size
}

type varints struct {
	bytes     []byte
	at        int
	malformed bool
}

func (r *varints) next() int64 {
	number, n := binary.Varint(r.bytes[r.at:])
	if n <= 0 {
		r.malformed = true
		return 0
	}
	r.at += n
	return number
}

// Packed appends pieces whose concatenation is all packed entries, and returns their total size.
// The pieces are not copied, and never change.
func (tb *Table) Packed(pieces [][]byte) (_ [][]byte, size int) {
	frozen := tb.Clone()
	pieces = slices.Grow(pieces, len(frozen.pages))
	for i := range frozen.pages {
		pieces = append(pieces, frozen.pages[i].bytes)
	}
	return pieces, frozen.packedBytes
}

// ReadPacked fills an empty table with the output of Packed, and reports whether that is valid.
func (tb *Table) ReadPacked(packed []byte) bool {
	var p entry
	for len(packed) > 0 {
		size := p.unpack(packed)
		if size == 0 || tb.Has(p.id) {
			return false
		}
		tb.restore(&p)
		packed = packed[size:]
	}
	tb.transactions.sort()
	return true
}
