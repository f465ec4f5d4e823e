package batchfile

import (
	"errors"
	"fmt"

	"odradek/core/batch"
	"odradek/core/kafka"
)

// ErrCorrupt means that stored batches are not what was written.
var ErrCorrupt = errors.New("corrupt log")

// Header has the fields of a batch header that locate the batch. Its offsets are [Base, Next), and
// Size is in bytes.
type Header struct {
	Base  kafka.Offset
	Next  kafka.Offset
	Epoch kafka.LeaderEpoch
	CRC   uint32
	// Timestamp is the result of MaxTimestamp.
	Timestamp kafka.Timestamp
	Size      int64
}

// ReadHeader decodes the header at the start of b without validating it.
func ReadHeader(b batch.Batch) Header {
	return Header{Base: b.BaseOffset(), Next: b.NextOffset(), Epoch: b.LeaderEpoch(), CRC: b.CRC(),
		Timestamp: MaxTimestamp(b), Size: b.SizeInHeader()}
}

// MaxTimestamp returns the maximum timestamp of a batch's records. It returns NoTimestamp for a
// batch that compaction has emptied, whose header still has the old value.
func MaxTimestamp(b batch.Batch) kafka.Timestamp {
	if b.RecordCount() == 0 {
		return kafka.NoTimestamp
	}
	return b.MaxTimestamp()
}

// WrapError adds the file and position to an error. If the batch is invalid or incomplete, the
// result also wraps ErrCorrupt.
func WrapError(name string, at int64, err error) error {
	if errors.Is(err, batch.ErrCorrupt) || errors.Is(err, batch.ErrShort) {
		return fmt.Errorf("%w: %s at %d: %w", ErrCorrupt, name, at, err)
	}
	return fmt.Errorf("read %s at %d: %w", name, at, err)
}
