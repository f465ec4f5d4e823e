package gateway

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
)

// batchHeaderBytes is the size of a record batch without records.
const batchHeaderBytes = 61

// Batching limits the record batches of a topic.
type Batching struct {
	// BytesMax limits the uncompressed size of a batch. The default is about 1 MB. A lower limit in
	// the client's options takes precedence.
	BytesMax int
	// Strict makes the producer wait for acknowledgements between a partition's batches, which is
	// slower. In return, it sends a record above BytesMax in a batch of its own, and it follows later
	// changes of BytesMax. Without Strict, such a record may be rejected as Unsent.
	Strict bool
}

// BatchBytes returns the uncompressed size of a batch that holds only r. Brokers compare that size
// with max.message.bytes.
func BatchBytes(r *Record) int {
	const attributesAndDeltas = 3
	n := attributesAndDeltas + fieldBytes(len(r.Key)) + fieldBytes(len(r.Value)) +
		varintBytes(len(r.Headers))
	for _, h := range r.Headers {
		n += fieldBytes(len(h.Key)) + fieldBytes(len(h.Value))
	}
	return batchHeaderBytes + fieldBytes(n)
}

// AppendedBytes returns an upper bound of the size of a batch after r is appended to it. The size
// of a batch without records is given as 0.
func AppendedBytes(batchBytes int, r *Record) int {
	if batchBytes == 0 {
		return BatchBytes(r)
	}
	const deltasMax = binary.MaxVarintLen64 + binary.MaxVarintLen32
	return batchBytes + BatchBytes(r) - batchHeaderBytes + deltasMax
}

func fieldBytes(length int) int { return varintBytes(length) + length }

func varintBytes(n int) int {
	var buffer [binary.MaxVarintLen64]byte
	return binary.PutVarint(buffer[:], int64(n))
}

// Rejection is the error of a commit that failed because of the size or contents of records.
type Rejection struct {
	TopicPartition
	Cause RejectionCause
	Err   error
	// First is the first record that failed. Brokers reject whole batches, so it is known to be at
	// fault only if Records is 1.
	First Record
	// Records counts the partition's failed records, and Bytes is at least the size of their batch.
	Records, Bytes int
	// Unsent reports that First was not sent, because it is close to or above Batching.BytesMax. The
	// broker may accept it.
	Unsent bool
	// Compressed reports that the client compresses batches, so that a record above a topic's limit
	// may still fit.
	Compressed bool
	// ClientBytesMax, if not zero, is the limit in the client's options that First exceeds.
	ClientBytesMax int
}

// Error names the partition and the cause.
func (r *Rejection) Error() string { return fmt.Sprintf("%s: %v", r.TopicPartition, r.Err) }

// Unwrap returns the cause, which wraps ErrRecordTooLarge or ErrInvalid.
func (r *Rejection) Unwrap() error { return r.Err }

// RejectionCause is the reason to reject a record.
type RejectionCause uint8

// The causes of a Rejection.
const (
	NotRejected RejectionCause = iota
	TooLarge
	InvalidTimestamp
	InvalidRecord // such as a null key in a compacted topic
)

// CauseOf returns the cause that the error of a produce request indicates, or NotRejected if the
// error is not about the records.
func CauseOf(err error) RejectionCause {
	switch code, _ := errors.AsType[*kerr.Error](err); code {
	case kerr.MessageTooLarge, kerr.RecordListTooLarge:
		return TooLarge
	case kerr.InvalidTimestamp:
		return InvalidTimestamp
	case kerr.InvalidRecord:
		return InvalidRecord
	}
	return NotRejected
}

// Explain returns an error with the given explanation. It wraps the Kafka error for the cause, and
// its PermanentError.
func (c RejectionCause) Explain(explanation string) error {
	code := [...]*kerr.Error{TooLarge: kerr.MessageTooLarge,
		InvalidTimestamp: kerr.InvalidTimestamp, InvalidRecord: kerr.InvalidRecord}[c]
	return explainedError{code.Message + ": " + explanation, Classify(code)}
}

// explainedError replaces the general text of an error.
type explainedError struct {
	text  string
	cause error
}

func (e explainedError) Error() string { return e.text }
func (e explainedError) Unwrap() error { return e.cause }

// Clone returns a copy of r that shares no memory with it.
func (r Record) Clone() Record {
	r.Key, r.Value, r.Headers = slices.Clone(r.Key), slices.Clone(r.Value), slices.Clone(r.Headers)
	for i := range r.Headers {
		r.Headers[i].Value = slices.Clone(r.Headers[i].Value)
	}
	return r
}
