package model

import (
	"encoding/binary"
	"hash/crc32"

	"odradek/core/kafka"
	"odradek/jepsen/oracle"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Attribute bits, header layout and codecs of a record batch.
const (
	codecBits         = 0x07
	logAppendTimeBit  = 0x08
	transactionalBit  = 0x10
	controlBit        = 0x20
	deleteHorizonBit  = 0x40
	meaningfulBits    = 0x7f
	batchHeaderBytes  = 61
	beforeLengthBytes = 12
	crcFrom           = 21
	gzipped           = 1
	zstd              = 4
)

// Batch is a record batch as stored in a log. It is immutable.
type Batch struct {
	// RecordBatch is the header, with the base offset that the log assigned. Records and CRC are as
	// the producer sent them.
	kmsg.RecordBatch
	// Whole is the batch as the producer sent it.
	Whole []byte
	// Entries holds the decoded records.
	Entries []kmsg.Record
	// Codec is the stored compression codec. Repacked is set if the broker had to re-encode the
	// records, in which case their exact bytes are unspecified.
	Codec    int
	Repacked bool
	// TimeUnknown is set if the broker assigned the timestamp and the client has not observed it yet.
	TimeUnknown bool
	// End is set if the batch is a transaction marker. End.CoordinatorEpoch is -1 until the client
	// observes it. Before is the producer's state before the marker, or nil.
	End    *End
	Before *Producer

	arrived arrival
}

// constant implements sharable.
func (*Batch) constant() {}

// addTo adds the batch's identity to a digest. The CRC stands in for the contents.
func (b *Batch) addTo(d *digest) {
	d.add(uint64(b.FirstOffset))
	d.add(uint64(uint32(b.CRC))<<32 | uint64(len(b.Whole)))
	d.add(uint64(b.MaxTimestamp))
	d.add(uint64(b.arrived.wall))
	if b.TimeUnknown {
		d.add(1)
	}
	if b.isMarker() {
		d.add(uint64(b.ProducerID))
		d.add(uint64(b.ProducerEpoch)<<32 | uint64(uint32(b.End.CoordinatorEpoch)))
		d.add(uint64(b.PartitionLeaderEpoch))
	}
}

// Last returns the offset of the last record.
func (b *Batch) Last() kafka.Offset {
	return kafka.Offset(b.FirstOffset) + kafka.Offset(b.LastOffsetDelta)
}

// timeOf returns the timestamp that a consumer sees on a record.
func (b *Batch) timeOf(record *kmsg.Record) kafka.Timestamp {
	if b.Attributes&logAppendTimeBit != 0 {
		return kafka.Timestamp(b.MaxTimestamp)
	}
	return kafka.Timestamp(b.FirstTimestamp + record.TimestampDelta64)
}

func (b *Batch) offsetOf(record *kmsg.Record) kafka.Offset {
	return kafka.Offset(b.FirstOffset + int64(record.OffsetDelta))
}

// lastSequence returns the sequence number of the last record. Sequences wrap from 2^31-1 to 0.
func (b *Batch) lastSequence() kafka.Sequence {
	return kafka.Sequence(b.FirstSequence).Plus(b.LastOffsetDelta)
}

// stored returns the exact bytes of the batch in the log, with epoch as its partition leader epoch.
// It returns nil if the broker re-encoded the records.
func (b *Batch) stored(epoch kafka.LeaderEpoch) []byte {
	if b.Repacked {
		return nil
	}
	out := append([]byte(nil), b.Whole...)
	big := binary.BigEndian
	big.PutUint64(out[0:], uint64(b.FirstOffset))
	big.PutUint32(out[12:], uint32(epoch))
	big.PutUint16(out[21:], uint16(b.Attributes))
	big.PutUint64(out[35:], uint64(b.MaxTimestamp))
	big.PutUint32(out[17:], checksum(out))
	return out
}

// checksum returns the expected CRC-32C of a batch.
func checksum(batch []byte) uint32 {
	return crc32.Checksum(batch[crcFrom:], crc32.MakeTable(crc32.Castagnoli))
}

// The position of the flags byte in a gzip header, and its reserved bits. RFC 1952 requires
// decoders to reject a header with these bits set, but only some do.
const (
	gzipFlagsAt       = 3
	gzipFlagsReserved = 0xe0
)

// unpack decodes a batch's records. It fails if their number differs from the count in the header.
func unpack(b *kmsg.RecordBatch) (records []kmsg.Record, ok bool) {
	codec := b.Attributes & codecBits
	rest, err := oracle.Decompress(int(codec), b.Records)
	if err != nil || codec == gzipped && b.Records[gzipFlagsAt]&gzipFlagsReserved != 0 {
		return nil, false
	}
	for range b.NumRecords {
		length, used := binary.Varint(rest)
		if used <= 0 || length < 0 || length > int64(len(rest)-used) {
			return nil, false
		}
		end := used + int(length)
		var record kmsg.Record
		if record.ReadFrom(rest[:end:end]) != nil || len(record.AppendTo(nil)) != end ||
			!hasValidHeaders(rest[:end]) {
			return nil, false
		}
		records, rest = append(records, record), rest[end:]
	}
	return records, len(rest) == 0
}

// hasValidHeaders reports whether a decodable record has a non-negative header count and no null
// header key. Decoding with kmsg detects neither, because it treats a negative length as empty.
func hasValidHeaders(rest []byte) bool {
	number := func() int64 {
		n, used := binary.Varint(rest)
		rest = rest[used:]
		return n
	}
	bytes := func() (size int64) {
		size = number()
		rest = rest[max(size, 0):]
		return size
	}
	number()        // the length
	rest = rest[1:] // the attributes
	number()        // the timestamp
	number()        // the offset
	bytes()         // the key
	bytes()         // the value
	count := number()
	for range count {
		if bytes() < 0 {
			return false
		}
		bytes()
	}
	return count >= 0
}
