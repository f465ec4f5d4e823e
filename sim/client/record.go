package client

import (
	"encoding/binary"
	"slices"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/sim/chance"
)

// Origin identifies a record by its client, operation and index, which makes every record of a run
// unique.
type Origin struct {
	Client    uint32
	Operation uint32
	Index     uint32
}

// Shape describes the records of a batch.
type Shape struct {
	Codec batch.Codec
	// Records is the record count and ValueBytes the size of each value.
	Records, ValueBytes int
	// Keys and Headers add a key and headers to each record.
	Keys, Headers bool
	// NullValues makes the records tombstones, with the origin in the key.
	NullValues bool
	// Few produces records for a compacted topic: they use few distinct keys, some are tombstones, and
	// each carries its Origin in a header.
	Few bool
	// Timestamp is the first record's timestamp. Each further record adds 1 ms.
	Timestamp kafka.Timestamp
	// Noisy makes the values nearly incompressible.
	Noisy bool
}

// Producer holds the producer fields of an idempotent batch.
type Producer struct {
	ID       kafka.ProducerID
	Epoch    kafka.ProducerEpoch
	Sequence kafka.Sequence
}

// Anonymous returns the Producer for non-idempotent batches.
func Anonymous() Producer {
	return Producer{kafka.NoProducerID, kafka.NoProducerEpoch, kafka.NoSequence}
}

// originBytes is the size of the encoded Origin and timestamp with which every value starts. A
// tombstone has no value, so it stores these bytes in its key or a header. The layout of a value
// is:
//
//	 0        4           8       12          20
//	+--------+-----------+-------+-----------+---------+
//	| client | operation | index | timestamp | filling |
//	+--------+-----------+-------+-----------+---------+
const originBytes = 20

// Builder builds batches, reusing its buffers. The zero value is ready to use.
type Builder struct {
	codecs   batch.Codecs
	batch    *batch.Builder
	contents []Content
	// values backs the values of the current batch.
	values []byte
}

// Build returns a batch and the contents of its records. The contents are valid until the next
// call.
func (b *Builder) Build(o Origin, s Shape, p Producer) (batch.Batch, []Content) {
	if b.batch == nil {
		b.batch = batch.NewBuilder().Working(&b.codecs)
	}
	builder := b.batch.Reset().Compress(s.Codec, batch.DefaultLevel)
	if p.ID != kafka.NoProducerID {
		builder.Producer(p.ID, p.Epoch, p.Sequence)
	}
	filling := chance.New(uint64(o.Client)<<32|uint64(o.Operation), "filling")
	size := max(s.ValueBytes, originBytes)
	b.values = slices.Grow(b.values[:0], s.Records*size)[:s.Records*size]
	b.contents = b.contents[:0]
	for i := range s.Records {
		o.Index = uint32(i)
		timestamp := s.Timestamp + kafka.Timestamp(i)
		v := b.values[i*size : (i+1)*size : (i+1)*size]
		writeValue(v, o, timestamp, &filling, s.Noisy)
		c := content(v, o, &s)
		builder.Append(timestamp, c.Key, c.Value, c.Headers...)
		b.contents = append(b.contents, c)
	}
	return builder.Build(), b.contents
}

// content returns a record of shape s for the given value.
func content(value []byte, o Origin, s *Shape) Content {
	if s.Few {
		return compactedContent(value, o)
	}
	c := Content{Value: value}
	if s.Keys {
		c.Key = binary.BigEndian.AppendUint32(nil, o.Operation%7)
	}
	if s.Headers {
		c.Headers = []batch.Header{{Key: originHeader, Value: value[:4]}, {Key: "none"}}
	}
	if s.NullValues {
		c.Key, c.Value = value[:originBytes], nil
	}
	return c
}

const (
	// fewKeys is the number of distinct keys of each length in a compacted topic.
	fewKeys = 5
	// One in tombstoneEvery records of a compacted topic is a tombstone.
	tombstoneEvery = 4
	originHeader   = "origin"
)

// compactedContent returns a record for a compacted topic.
func compactedContent(value []byte, o Origin) Content {
	mixed := chance.New(uint64(o.Client)<<32|uint64(o.Operation), "key")
	for range o.Index {
		mixed.Uint64()
	}
	key := binary.BigEndian.AppendUint32(nil, uint32(mixed.Below(fewKeys)))
	if mixed.OneIn(2) {
		key = append(key, make([]byte, 20)...)
	}
	c := Content{Key: key, Value: value,
		Headers: []batch.Header{{Key: originHeader, Value: value[:originBytes]}}}
	if mixed.OneIn(tombstoneEvery) {
		c.Value = nil
	}
	return c
}

func writeValue(v []byte, o Origin, timestamp kafka.Timestamp, filling *chance.Stream,
	noisy bool) {
	binary.BigEndian.PutUint32(v, o.Client)
	binary.BigEndian.PutUint32(v[4:], o.Operation)
	binary.BigEndian.PutUint32(v[8:], o.Index)
	binary.BigEndian.PutUint64(v[12:], uint64(timestamp))
	if noisy {
		fill(v[originBytes:], filling)
	} else {
		repeat(v[originBytes:], filling.Uint64())
	}
}

// fill writes random data, eight bytes at a time for speed. It accounts for much of a campaign's
// CPU time.
func fill(rest []byte, filling *chance.Stream) {
	filling.Uint64() // discard the first number, which is the pattern for compressible values
	for ; len(rest) >= 8; rest = rest[8:] {
		binary.LittleEndian.PutUint64(rest, filling.Uint64())
	}
	if len(rest) > 0 {
		var last [8]byte
		binary.LittleEndian.PutUint64(last[:], filling.Uint64())
		copy(rest, last[:])
	}
}

// repeatStep limits each copy to a size that fits in the L1 cache.
const repeatStep = 16 << 10

// repeat fills rest with copies of word.
func repeat(rest []byte, word uint64) {
	var first [8]byte
	binary.LittleEndian.PutUint64(first[:], word)
	for done := copy(rest, first[:]); done < len(rest); {
		done += copy(rest[done:], rest[:min(done, repeatStep)])
	}
}

// Content is a record without the fields that the broker may set.
type Content struct {
	Key, Value []byte
	Headers    []batch.Header
}
