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
	"odradek/replica/tiering"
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
	// producers has the producer ID of each transactional data batch, and NoProducerID for other
	// batches.
	producers []kafka.ProducerID
	// hasGaps is set if offsets are missing between the batches, or one of them is empty.
	hasGaps bool
	buffer  []byte
	// copied, if set, has the bytes from the first position on, and is sent instead of the file.
	copied []byte
}

// read scans the batch headers in records until it has covered the offsets that q wants. With a nil
// task it fails instead of blocking.
func (s *scan) read(t *task.Task, l *log.Log, records log.Range, q *query) error {
	next, err := s.readHeaders(t, records, nil, q)
	if err == nil && q.committed {
		return s.hideAborted(t, l, q.First, next)
	}
	return err
}

// readRemote is read for records from remote storage. It does not block.
func (s *scan) readRemote(r *tiering.Records, q *query) error {
	if _, err := s.readHeaders(nil, r.Range, r.Copied, q); err != nil || !q.committed {
		return err
	}
	for _, a := range r.Aborted {
		s.hide(a.ProducerID, a.FirstOffset, a.LastOffset)
	}
	return nil
}

// readHeaders scans records, or copied if that is not nil, and returns the offset that it reached.
func (s *scan) readHeaders(t *task.Task, records log.Range, copied []byte, q *query) (
	_ kafka.Offset, err error) {
	*s = scan{file: records.File, batches: s.batches[:0], producers: s.producers[:0],
		positions: append(s.positions[:0], records.Position), buffer: s.buffer, copied: copied}
	b := batch.Batch(copied)
	at, left, next := records.Position, records.Length, q.First
	for size := int64(smallBatchBytes); left > 0 && next < q.End; left -= size {
		if len(b) < batch.HeaderSize {
			length := int64(batch.HeaderSize)
			if size < smallBatchBytes {
				length = min(scanBytes, left, int64(q.End-next)*size)
			}
			if b, err = s.fill(t, at, length); err != nil {
				return next, err
			}
		}
		if len(b) < batch.HeaderSize || !fits(b, left, next, records.NextOffset) ||
			len(s.batches) > 0 && b.BaseOffset() < next {
			return next, fmt.Errorf("%w: invalid batch header at offset %d", log.ErrCorrupt, next)
		}
		s.hasGaps = s.hasGaps || b.BaseOffset() > next || b.RecordCount() == 0
		size, next = b.SizeInHeader(), b.NextOffset()
		at += kafka.Position(size)
		s.add(b, at)
		b = b[min(size, int64(len(b))):]
	}
	return next, nil
}

// fits reports whether a batch header is plausible: the batch's size is at most bytes, and its end
// offset is in (from, end].
func fits(b batch.Batch, bytes int64, from, end kafka.Offset) bool {
	return b.Magic() == batch.MagicV2 && b.SizeInHeader() >= batch.HeaderSize &&
		b.SizeInHeader() <= bytes && b.NextOffset() > max(from, b.BaseOffset()) && b.NextOffset() <= end
}

func (s *scan) fill(t *task.Task, at kafka.Position, length int64) (read []byte, err error) {
	s.buffer = slices.Grow(s.buffer[:0], int(length))[:length]
	var n int
	if t == nil {
		n, err = s.file.ReadNow(s.buffer, at)
	} else {
		n, err = s.file.ReadAt(t, s.buffer, at)
	}
	return s.buffer[:n], err
}

func (s *scan) add(b batch.Batch, end kafka.Position) {
	producer := kafka.NoProducerID
	if b.IsTransactional() && !b.IsControl() {
		producer = b.ProducerID()
	}
	s.batches = append(s.batches, sharepartition.Batch{Hidden: b.RecordCount() == 0,
		Offsets: sharepartition.Offsets{First: b.BaseOffset(), End: b.NextOffset()}})
	s.positions, s.producers = append(s.positions, end), append(s.producers, producer)
}

// hideAborted marks the batches of aborted transactions.
func (s *scan) hideAborted(t *task.Task, l *log.Log, from, end kafka.Offset) error {
	aborted, err := l.AbortedTransactions(t, nil, from, end)
	if err == nil && from < l.LocalStartOffset() && from < end {
		return log.ErrOutOfRange // the transaction index may have been deleted during the lookup
	}
	for _, a := range aborted {
		s.hide(a.ProducerID, a.FirstOffset, a.LastOffset)
	}
	return err
}

// hide marks a producer's batches from the offset first up to the marker at last.
func (s *scan) hide(producer kafka.ProducerID, first, last kafka.Offset) {
	for i := s.find(first); i < len(s.batches) && s.batches[i].First < last; i++ {
		if s.producers[i] == producer {
			s.batches[i].Hidden = true
		}
	}
}

// find returns the index of the first batch that ends after offset.
func (s *scan) find(offset kafka.Offset) int {
	return sort.Search(len(s.batches), func(i int) bool { return s.batches[i].End > offset })
}

// chunk returns the batches with the offsets in [first, end).
func (s *scan) chunk(first, end kafka.Offset) env.Chunk {
	from, to := s.positions[s.find(first)], s.positions[s.find(end-1)+1]
	if s.copied != nil {
		records := s.copied[from-s.positions[0] : to-s.positions[0]]
		return env.Chunk{Bytes: records, Length: int64(to - from)}
	}
	return env.Chunk{File: s.file, Position: from, Length: int64(to - from)}
}

func (s *scan) unpin() {
	if s.file != nil {
		s.file.Unpin()
	}
}
