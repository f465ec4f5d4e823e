package batch

import (
	"bytes"

	"odradek/core/assert"
	"odradek/core/kafka"
)

// Builder encodes records into a batch. Clients, coordinators, the metadata log and compaction use
// it; a producer's batches pass through the broker unchanged.
//
//	b := batch.NewBuilder().
//		Compress(batch.LZ4, batch.DefaultLevel).
//		Producer(producerID, producerEpoch, baseSequence)
//	b.Append(now, key, value)
//	records := b.Build()
//
// Its arguments are trusted, so an invalid one fails an assertion.
type Builder struct {
	header header
	level  int
	codecs *Codecs
	// spanned is set once Span has fixed the last offset.
	spanned bool
	plain   []byte
}

// NewBuilder returns a builder with a client's defaults: no compression, CreateTime, no producer
// ID, base offset 0 and no leader epoch.
func NewBuilder() *Builder {
	return &Builder{level: DefaultLevel, header: header{
		leaderEpoch:     kafka.NoLeaderEpoch,
		lastOffsetDelta: -1,
		baseTimestamp:   kafka.NoTimestamp,
		maxTimestamp:    kafka.NoTimestamp,
		producerID:      kafka.NoProducerID,
		producerEpoch:   kafka.NoProducerEpoch,
		baseSequence:    kafka.NoSequence,
	}}
}

// Reset restores the state of a new builder, but keeps the buffers for reuse.
func (b *Builder) Reset() *Builder {
	plain, codecs := b.plain[:0], b.codecs
	*b = *NewBuilder()
	b.plain, b.codecs = plain, codecs
	return b
}

// Compress sets the compression codec. level is DefaultLevel or a codec-specific level.
func (b *Builder) Compress(codec Codec, level int) *Builder {
	assert.That(codec.Valid(), "the batch's codec is valid")
	b.header.attributes = b.header.attributes&^codecMask | Attributes(codec)
	b.level = level
	return b
}

// Working sets the scratch memory for Build. By default the builder allocates its own.
func (b *Builder) Working(codecs *Codecs) *Builder {
	b.codecs = codecs
	return b
}

// Producer sets the fields of an idempotent producer.
func (b *Builder) Producer(
	id kafka.ProducerID, epoch kafka.ProducerEpoch, baseSequence kafka.Sequence,
) *Builder {
	b.header.producerID, b.header.producerEpoch = id, epoch
	b.header.baseSequence = baseSequence
	return b
}

// Transactional marks the batch as part of its producer's open transaction.
func (b *Builder) Transactional() *Builder {
	b.header.attributes |= transactionalFlag
	return b
}

// Control marks the batch as a control batch. See control.go.
func (b *Builder) Control() *Builder {
	b.header.attributes |= controlFlag
	return b
}

// At sets the base offset and the leader epoch.
func (b *Builder) At(offset kafka.Offset, epoch kafka.LeaderEpoch) *Builder {
	b.header.baseOffset, b.header.leaderEpoch = offset, epoch
	return b
}

// Span sets the last offset delta, which by default is the delta of the last record appended. A
// compacted batch needs Span because it keeps its offset range even if all its records are removed.
func (b *Builder) Span(lastOffsetDelta int32) *Builder {
	b.header.lastOffsetDelta, b.spanned = lastOffsetDelta, true
	return b
}

// Append adds a record at the next offset.
func (b *Builder) Append(timestamp kafka.Timestamp, key, value []byte, headers ...Header) {
	next := b.header.recordCount
	if !b.spanned {
		next = b.header.lastOffsetDelta + 1
	}
	b.AppendAt(next, timestamp, Record{Key: key, Value: value, Headers: headers})
}

// AppendAt adds a record at baseOffset+offsetDelta, ignoring the deltas in r. It does not check
// that offsets are consecutive.
func (b *Builder) AppendAt(offsetDelta int32, timestamp kafka.Timestamp, r Record) {
	h := &b.header
	if h.recordCount == 0 {
		h.baseTimestamp = timestamp
	}
	if h.recordCount == 0 || timestamp > h.maxTimestamp {
		h.maxTimestamp = timestamp
	}
	if !b.spanned {
		h.lastOffsetDelta = offsetDelta
	}
	h.recordCount++
	r.OffsetDelta = offsetDelta
	r.TimestampDelta = int64(timestamp - h.baseTimestamp)
	b.plain = appendRecord(b.plain, r)
}

// Count returns the number of records appended so far.
func (b *Builder) Count() int32 { return b.header.recordCount }

// Size returns the current uncompressed size of the batch, in bytes.
func (b *Builder) Size() int { return HeaderSize + len(b.plain) }

// Build returns the batch in a new buffer. The caller may append more records and build again.
func (b *Builder) Build() Batch {
	assert.That(b.header.lastOffsetDelta >= 0, "a batch has records or spans offsets")
	codecs := b.codecs
	if codecs == nil {
		codecs = new(Codecs)
		b.codecs = codecs
	}
	h := b.header
	if h.recordCount == 0 {
		// Like Kafka, mark an empty batch as uncompressed.
		h.attributes &^= codecMask
	}
	codec := h.attributes.Codec()
	if codec == Uncompressed {
		bytes := make([]byte, HeaderSize, HeaderSize+len(b.plain))
		return assemble(h, append(bytes, b.plain...))
	}
	// The compressed size is unknown and often small, so compress into scratch memory and copy.
	var reserved [HeaderSize]byte
	packed := codecs.Compress(append(codecs.built[:0], reserved[:]...), codec, b.level, b.plain)
	if codecs.built = packed; cap(packed) > plainKeptMax {
		codecs.built = nil
	}
	return assemble(h, bytes.Clone(packed))
}
