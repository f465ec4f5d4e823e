package generate

import (
	"encoding/binary"
	"math"
	"slices"

	"odradek/jepsen/oracle"
	"odradek/sim/chance"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// lengthAt and magicAt are the offsets of a batch's length and magic byte.
const (
	lengthAt = 8
	magicAt  = 16
)

// Spoil corrupts the framing, header or records of about half of a Produce request's batches, as a
// broken client would. Some of the changed batches remain valid, because the broker accepts a
// trailing partial batch and gaps in offset deltas.
func Spoil(draw *chance.Stream, q *kmsg.ProduceRequest) {
	if named := draw.Fork("transaction"); named.OneIn(4) {
		q.TransactionID = kmsg.StringPtr("nobody has begun it")
	}
	for i := range q.Topics {
		for j := range q.Topics[i].Partitions {
			p := &q.Topics[i].Partitions[j]
			var b kmsg.RecordBatch
			if draw.OneIn(2) || b.ReadFrom(p.Records) != nil {
				continue
			}
			if inside := draw.ForkNumber("inside", uint64(i<<16|j)); inside.OneIn(insideOneIn) {
				spoilInside(&inside, &b)
				p.Records = seal(&b)
				continue
			}
			switch draw.Below(4) {
			case 0:
				p.Records = spoilFrame(draw, slices.Clone(p.Records))
			case 1:
				spoilHeader(draw, &b)
				p.Records = seal(&b)
			case 2:
				spoilRecords(draw, &b)
				p.Records = seal(&b)
			default:
				b.Records = spoilBytes(draw, b.Records)
				p.Records = seal(&b)
			}
		}
	}
}

// spoilFrame corrupts a batch's framing or appends trailing bytes. It does not update the checksum.
func spoilFrame(draw *chance.Stream, b []byte) []byte {
	length := binary.BigEndian.Uint32(b[lengthAt:])
	another := slices.Clone(b)
	wrong := b
	if draw.OneIn(2) {
		wrong = another
	}
	switch draw.Below(5) {
	case 0:
		binary.BigEndian.PutUint32(wrong[lengthAt:], oneOf(draw, []uint32{0, 13, 14, 48, length - 1,
			length + 1, math.MaxInt32, math.MaxUint32}))
	case 1:
		wrong[magicAt] = oneOf(draw, []byte{0, 1, 3, 0x80})
	case 2:
		wrong[draw.Below(uint64(len(b)))] ^= 1 << draw.Below(8)
	case 3:
		return b[:draw.Below(uint64(len(b)))]
	}
	return append(b, another[:draw.Below(uint64(len(another)+1))]...)
}

// spoilHeader changes one field of the header.
func spoilHeader(draw *chance.Stream, b *kmsg.RecordBatch) {
	odd := oneOf(draw, []int32{-1, 1, 2, math.MaxInt32})
	switch draw.Below(8) {
	case 0:
		b.FirstOffset = int64(odd)
	case 1:
		b.Attributes = b.Attributes&^7 | int16(draw.Below(8)) // possibly an unknown codec
	case 2:
		b.Attributes |= 1 << (3 + draw.Below(13))
	case 3:
		b.NumRecords += odd
	case 4:
		b.LastOffsetDelta -= odd
	case 5:
		b.NumRecords, b.LastOffsetDelta = b.NumRecords+odd, b.LastOffsetDelta+odd
	case 6:
		b.ProducerID, b.FirstSequence = int64(draw.Below(3)), -1
	default:
		b.MaxTimestamp = oneOf(draw, []int64{-1, 0, b.FirstTimestamp - 1, b.MaxTimestamp + 1})
	}
}

// spoilRecords changes the records and recompresses them.
func spoilRecords(draw *chance.Stream, b *kmsg.RecordBatch) {
	codec := int(b.Attributes & 7)
	plain, err := oracle.Decompress(codec, b.Records)
	if err != nil {
		return
	}
	if draw.OneIn(3) {
		plain = leaveGaps(draw, plain)
	} else {
		plain = spoilBytes(draw, plain)
	}
	if b.Records, err = oracle.Compress(int64(codec), draw.OneIn(2), plain); err != nil {
		panic(err)
	}
}

// leaveGaps adds gaps to the records' offset deltas.
func leaveGaps(draw *chance.Stream, plain []byte) (all []byte) {
	gap := int32(0)
	for len(plain) > 0 {
		length, used := binary.Varint(plain)
		end := used + int(length)
		var record kmsg.Record
		if used <= 0 || length < 0 || end > len(plain) || record.ReadFrom(plain[:end:end]) != nil {
			return plain
		}
		gap += int32(draw.Below(3))
		record.OffsetDelta += gap
		record.Length = 0 // 0 encodes as one byte; the next line subtracts that byte
		record.Length = int32(len(record.AppendTo(nil)) - 1)
		all, plain = record.AppendTo(all), plain[end:]
	}
	return all
}

// spoilBytes changes a byte, truncates b or appends a byte.
func spoilBytes(draw *chance.Stream, b []byte) []byte {
	b = slices.Clone(b)
	switch at := draw.Below(uint64(len(b))); draw.Below(4) {
	case 0:
		return b[:at]
	case 1:
		return append(b, byte(draw.Below(128)))
	default:
		if len(b) > 0 {
			b[at] = 1 + byte(draw.Below(127)) // 1 to 127 keeps every varint minimally encoded
		}
	}
	return b
}
