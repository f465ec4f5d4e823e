package storage

import (
	"cmp"
	"errors"
	"fmt"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
)

// loadBytesMax is the size of one read during a scan.
const loadBytesMax = 1 << 20

// loadTurnBytes is how many bytes a scan processes before it yields.
const loadTurnBytes = 64 << 10

// EachBatch validates each batch from an offset to the current log end and passes it to fn. It
// skips batches that are deleted during the scan.
func EachBatch(t *task.Task, l *log.Log, from kafka.Offset, fn func(batch.Batch) error) error {
	return eachBatchUpTo(t, l, from, l.LogEndOffset(), fn)
}

// eachBatchUpTo is like EachBatch for the range [from, end).
func eachBatchUpTo(t *task.Task, l *log.Log, from, end kafka.Offset,
	fn func(batch.Batch) error) error {
	return EachBatchRead(t, l, l.ReadCold, from, end, fn)
}

// EachBatchRead is like EachBatch for the range [from, end), and uses read instead of ReadCold.
func EachBatchRead(t *task.Task, l *log.Log,
	read func(*task.Task, kafka.Offset, kafka.Offset, int, bool) (log.Range, error),
	from, end kafka.Offset, fn func(batch.Batch) error) error {
	for offset := from; ; t.Yield() {
		offset = max(offset, l.LogStartOffset())
		if offset >= end {
			return nil
		}
		records, err := read(t, offset, end, loadBytesMax, true)
		if IsUnlocated(err) {
			// The corrupt batch header may precede offset. Let l.Verify locate the corruption, so that a
			// second read can skip it.
			if _, failed := l.Verify(t, offset, loadBytesMax); failed == nil {
				records, err = read(t, offset, end, loadBytesMax, true)
			}
		}
		if offset < l.LogStartOffset() {
			continue // the log start offset advanced during the read
		}
		if err == nil && records.Length == 0 {
			err = fmt.Errorf("%w: no records found below the end offset %d", log.ErrCorrupt, end)
		}
		if err != nil {
			return fmt.Errorf("read at offset %d: %w", offset, err)
		}
		bytes, err := records.ReadAll(t)
		if err == nil && int64(len(bytes)) < records.Length {
			err = fmt.Errorf("%w: %d of %d bytes", log.ErrCorrupt, len(bytes), records.Length)
		}
		if err != nil {
			// If the log was closed meanwhile, that is the cause, and not a fault of the file.
			return fmt.Errorf("read at offset %d: %w", offset, cmp.Or(l.Failed(), err))
		}
		for taken := 0; len(bytes) > 0; {
			if taken > loadTurnBytes {
				taken = 0
				t.Yield()
			}
			b, rest, err := batch.Next(bytes)
			if err == nil {
				err = b.Check()
			}
			if err == nil {
				err = fn(b)
			}
			if err != nil {
				return fmt.Errorf("batch at offset %d: %w", offset, err)
			}
			offset, bytes = b.NextOffset(), rest
			taken += len(b)
		}
	}
}

// IsUnlocated reports whether a read has found corruption whose extent is not yet known.
func IsUnlocated(err error) bool {
	if !errors.Is(err, log.ErrCorrupt) {
		return false
	}
	var located *log.Corruption
	return !errors.As(err, &located)
}
