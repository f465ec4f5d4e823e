package share

import (
	"fmt"
	"slices"
	"sort"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/sharepartition"
	"odradek/core/task"
)

const (
	// scanBytes is how much is read at once to find the headers of small batches.
	scanBytes = 16 << 10
	// smallBatchBytes is the size below which copying a batch is cheaper than another system call.
	smallBatchBytes = 4 << 10
)

// scan holds the headers of consecutive batches in one file.
type scan struct {
	file    env.File
	batches []sharepartition.Batch
	// positions has the position of each batch, followed by the end of the last.
	positions []kafka.Position
	// producers has the producer of each batch of transactional records, and else NoProducerID.
	producers []kafka.ProducerID
	// hasGaps is set if offsets are missing between the batches, or one of them is empty.
	hasGaps bool
	buffer  []byte
	// copied, if set, has the bytes from the first position on, and is sent instead of the file.
	copied []byte
}

// read scans the headers in records until it has the wanted offsets. With a nil task it fails
// instead of blocking.
func (c *scan) read(t *task.Task, l *log.Log, records log.Range, q *query) (err error) {
	*c = scan{file: records.File, batches: c.batches[:0], producers: c.producers[:0],
		positions: append(c.positions[:0], records.Position), buffer: c.buffer}
	var b batch.Batch
	at, left, next := records.Position, records.Length, q.First
	for size := int64(smallBatchBytes); left > 0 && next < q.End; left -= size {
		if len(b) < batch.HeaderSize {
			length := int64(batch.HeaderSize)
			if size < smallBatchBytes {
				length = min(scanBytes, left, int64(q.End-next)*size)
			}
			if b, err = c.fill(t, at, length); err != nil {
				return err
			}
		}
		if len(b) < batch.HeaderSize || !fits(b, left, next, records.NextOffset) ||
			len(c.batches) > 0 && b.BaseOffset() < next {
			return fmt.Errorf("%w: %s at %d: invalid batch header", log.ErrCorrupt, c.file.Name(), at)
		}
		c.hasGaps = c.hasGaps || b.BaseOffset() > next || b.RecordCount() == 0
		size, next = b.SizeInHeader(), b.NextOffset()
		at += kafka.Position(size)
		c.add(b, at)
		b = b[min(size, int64(len(b))):]
	}
	if q.committed {
		return c.hideAborted(t, l, q.First, next)
	}
	return nil
}

// fits reports whether a batch has at most the given size, and ends in (from, end].
func fits(b batch.Batch, bytes int64, from, end kafka.Offset) bool {
	return b.Magic() == batch.MagicV2 && b.SizeInHeader() >= batch.HeaderSize &&
		b.SizeInHeader() <= bytes && b.NextOffset() > max(from, b.BaseOffset()) && b.NextOffset() <= end
}

func (c *scan) fill(t *task.Task, at kafka.Position, length int64) (read []byte, err error) {
	c.buffer = slices.Grow(c.buffer[:0], int(length))[:length]
	var n int
	if t == nil {
		n, err = c.file.ReadNow(c.buffer, at)
	} else {
		n, err = c.file.ReadAt(t, c.buffer, at)
	}
	return c.buffer[:n], err
}

func (c *scan) add(b batch.Batch, end kafka.Position) {
	producer := kafka.NoProducerID
	if b.IsTransactional() && !b.IsControl() {
		producer = b.ProducerID()
	}
	c.batches = append(c.batches, sharepartition.Batch{Hidden: b.RecordCount() == 0,
		Offsets: sharepartition.Offsets{First: b.BaseOffset(), End: b.NextOffset()}})
	c.positions, c.producers = append(c.positions, end), append(c.producers, producer)
}

// hideAborted marks the batches of aborted transactions.
func (c *scan) hideAborted(t *task.Task, l *log.Log, from, end kafka.Offset) error {
	aborted, err := l.AbortedTransactions(t, nil, from, end)
	if err == nil && from < l.LogStartOffset() && from < end {
		return log.ErrOutOfRange // the index may have been deleted during a wait
	}
	for _, a := range aborted {
		for i := c.find(a.FirstOffset); i < len(c.batches) && c.batches[i].First < a.LastOffset; i++ {
			if c.producers[i] == a.ProducerID {
				c.batches[i].Hidden = true
			}
		}
	}
	return err
}

// find returns the index of the first batch that ends after offset.
func (c *scan) find(offset kafka.Offset) int {
	return sort.Search(len(c.batches), func(i int) bool { return c.batches[i].End > offset })
}

// chunk returns the batches with the offsets in [first, end).
func (c *scan) chunk(first, end kafka.Offset) env.Chunk {
	from, to := c.positions[c.find(first)], c.positions[c.find(end-1)+1]
	if c.copied != nil {
		records := c.copied[from-c.positions[0] : to-c.positions[0]]
		return env.Chunk{Bytes: records, Length: int64(to - from)}
	}
	return env.Chunk{File: c.file, Position: from, Length: int64(to - from)}
}

func (c *scan) unpin() {
	if c.file != nil {
		c.file.Unpin()
	}
}
