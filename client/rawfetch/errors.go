package rawfetch

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/core/batch"
)

// BatchError is a batch that cannot be decoded.
type BatchError struct {
	// First and Last are the offsets of the batch. If it is not Malformed, both are the same offset,
	// at or near its start.
	First, Last int64
	// Malformed means that the batch is as its producer wrote it, so that no retry or repair helps.
	// Otherwise it is corrupt.
	Malformed bool
	Err       error
}

// NewBatchError describes a batch from Split for which Decode has failed.
func NewBatchError(data []byte, cause error) BatchError {
	if b := batch.Batch(data); b.Check() == nil {
		return BatchError{int64(b.BaseOffset()), int64(b.LastOffset()), true, cause}
	}
	offset := int64(binary.BigEndian.Uint64(data))
	return BatchError{offset, offset, false, cause}
}

// Error names the offsets of the batch.
func (e BatchError) Error() string {
	if e.Malformed {
		return fmt.Sprintf("the batch with offsets %d to %d is malformed: %v", e.First, e.Last, e.Err)
	}
	return fmt.Sprintf("the batch at offset %d is corrupt: %v", e.First, e.Err)
}

// Unwrap returns the cause.
func (e BatchError) Unwrap() error { return e.Err }

// IsMalformed reports whether err is a BatchError for a malformed batch.
func IsMalformed(err error) bool {
	bad, ok := errors.AsType[BatchError](err)
	return ok && bad.Malformed
}

// AsBatchError converts an error of kgo's consumer, if it is for a batch that cannot be decoded.
// That error has only the first offset that was not returned, so the result needs Locate.
func AsBatchError(err error) (BatchError, bool) {
	if err == nil {
		return BatchError{}, false
	}
	if large, ok := errors.AsType[*kgo.ErrDecompressTooLarge](err); ok {
		return BatchError{large.Offset, large.NextOffset - 1, true, kgo.ErrMaxDecompress}, true
	}
	// The type of the error is not exported.
	var topic string
	var partition, offset int64
	_, mismatch := fmt.Sscanf(err.Error(), "topic %s partition %d: unable to consume offset %d:",
		&topic, &partition, &offset)
	return BatchError{offset, offset, false, withoutAdvice(err)}, mismatch == nil
}

// Locate completes a result of AsBatchError, or returns it unchanged if the batch cannot be fetched
// again. fetch returns the error of Options.Records at an offset.
func (e BatchError) Locate(fetch func(offset int64) error) BatchError {
	if e.Malformed {
		return e
	}
	// If only surplus bytes follow the last record of a batch, kgo names the offset after it.
	for _, offset := range []int64{e.First, e.First - 1} {
		if found, ok := errors.AsType[BatchError](fetch(offset)); ok {
			return found
		}
	}
	return e
}

// withoutAdvice returns the cause of kgo's decoding error, whose own text recommends SetOffsets.
func withoutAdvice(err error) error { return cmp.Or(errors.Unwrap(err), err) }
