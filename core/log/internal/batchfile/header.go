package batchfile

import (
	"errors"
	"fmt"

	"odradek/core/batch"
	"odradek/core/kafka"
)

// ErrCorrupt means that stored batches are not what was written.
var ErrCorrupt = errors.New("corrupt log")

// Header is what a walker reads of a batch.
type Header struct {
	Base  kafka.Offset
	Next  kafka.Offset
	Epoch kafka.LeaderEpoch
	// Timestamp is as newestOf has it.
	Timestamp kafka.Timestamp
	Size      int64
}

// ReadHeader decodes the header at the start of b without validating it.
func ReadHeader(b batch.Batch) Header {
	return Header{Base: b.BaseOffset(), Next: b.NextOffset(), Epoch: b.LeaderEpoch(),
		Timestamp: MaxTimestamp(b), Size: b.SizeInHeader()}
}

// MaxTimestamp is the newest timestamp of a batch's records: a batch that compaction left
// without records keeps one in its header that is nobody's any more.
func MaxTimestamp(b batch.Batch) kafka.Timestamp {
	if b.RecordCount() == 0 {
		return kafka.NoTimestamp
	}
	return b.MaxTimestamp()
}

// WrapError turns what is wrong with a batch into what is wrong with the log.
func WrapError(name string, at int64, err error) error {
	if errors.Is(err, batch.ErrCorrupt) || errors.Is(err, batch.ErrShort) {
		return fmt.Errorf("%w: %s at %d: %w", ErrCorrupt, name, at, err)
	}
	return fmt.Errorf("read %s at %d: %w", name, at, err)
}
