package batch

import "odradek/core/kafka"

// Compression is a topic's compression.type, which selects the codec of stored batches.
type Compression int8

// ProducerCompression keeps the producer's codec. It is Kafka's default, and the only setting that
// never changes a batch's codec.
const ProducerCompression Compression = 0

// CompressionOf returns the setting that stores every batch with codec.
func CompressionOf(codec Codec) Compression { return Compression(codec) + 1 }

// ParseCompression parses a topic's compression.type.
func ParseCompression(name string) (Compression, error) {
	if name == "producer" {
		return ProducerCompression, nil
	}
	codec, err := ParseCodec(name)
	return CompressionOf(codec), err
}

// String is the inverse of ParseCompression.
func (c Compression) String() string {
	switch c {
	case ProducerCompression:
		return "producer"
	case CompressionOf(Uncompressed):
		return "uncompressed"
	}
	return Codec(c - 1).String()
}

// target returns the codec for storing a batch that arrived compressed with source.
func (c Compression) target(source Codec) Codec {
	if c == ProducerCompression {
		return source
	}
	return Codec(c - 1)
}

// Rules holds the inputs for validating a client's batch: the topic's configuration, the current
// time and the request version.
type Rules struct {
	// Compression is compression.type.
	Compression Compression
	// Level is compression.<codec>.level of the codec that Compression names, or
	// DefaultLevel.
	Level int
	// TimestampType is message.timestamp.type.
	TimestampType TimestampType
	// Now is the leader's wall clock.
	Now kafka.Timestamp
	// BeforeMaxMs is message.timestamp.before.max.ms: how much older than Now a
	// record may be.
	BeforeMaxMs int64
	// AfterMaxMs is message.timestamp.after.max.ms: how much newer than Now a record may be.
	AfterMaxMs int64
	// MaxMessageBytes is max.message.bytes. It limits the batch, including its header, both as
	// received and as stored.
	MaxMessageBytes int
	// RecordBytesMax is max.decompressed.message.bytes, or 0 for no limit. It limits each record of a
	// compressed batch, without its length prefix.
	RecordBytesMax int
	// CompactedTopic is set if cleanup.policy includes compact. Records then need keys.
	CompactedTopic bool
	// HeaderOnly is set if compressed.batch.validation is header. See Trusts.
	HeaderOnly bool
	// DecompressedMax bounds what the records may decompress to, in bytes.
	DecompressedMax int64
	// AtOnce is set if the caller cannot afford slow work. Validate then stops and sets
	// Verdict.Deferred if the batch decompresses to more than windowBytes, has more than
	// zstdWholeBlocksMax zstd blocks, or is large and must be rebuilt.
	AtOnce bool
	// ProduceVersion is the version of the Produce request.
	ProduceVersion int16
	// Partition is the partition's name in error messages, such as "orders-3".
	Partition string
	// Codecs is scratch memory to reuse.
	Codecs *Codecs
}

// ZstdVersionMin is the first Produce version that allows zstd (KIP-110).
const ZstdVersionMin = 7

// RecordError describes an invalid record (KIP-467).
type RecordError struct {
	// Index is the record's zero-based index in its batch.
	Index int32
	// Message is Kafka's error message for the client.
	Message string
}

// Verdict is the result of Validate.
type Verdict struct {
	// Batch is the batch to append if Error is None. It aliases the client's bytes unless Rebuilt is
	// set.
	Batch Batch
	// Error is the response's error code.
	Error kafka.ErrorCode
	// Deferred is set if Rules.AtOnce stopped validation early. The batch is unchanged, and is neither
	// accepted nor rejected.
	Deferred bool
	// Message is the response's error_message. As in Kafka, it is set for record errors and for an
	// invalid length or magic in the first batch. It is also set if a batch is too large only after
	// decompression or recompression.
	Message string
	// Outright is set for errors that Kafka detects before the data reaches the log: the data is not
	// exactly one batch, or the codec is too new for the request version. Kafka's response to these
	// errors has no log_start_offset.
	Outright bool
	// Reason briefly describes the error for simulation traces and logs. It is never sent.
	Reason string
	// RecordErrors lists up to recordErrorsMax invalid records.
	RecordErrors []RecordError
	// LogAppendTime is the response's log_append_time_ms: Rules.Now if the topic uses LogAppendTime,
	// and kafka.NoTimestamp otherwise.
	LogAppendTime kafka.Timestamp
	// Rebuilt is set if the records were recompressed or renumbered.
	Rebuilt bool
}
