package storage

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"odradek/cmd/internal/cli"
	"odradek/core/base/units"
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/log"
)

// batchBytesMax limits the allocation for one batch. It is well above the default request size
// limit of 100 MiB.
const batchBytesMax = 1 << 30

// segmentWalk is the state of reading one segment.
type segmentWalk struct {
	batches  int64
	records  int64
	position int64
	first    kafka.Offset
	next     kafka.Offset // minimum base offset of the next batch
	epoch    kafka.LeaderEpoch
	newest   kafka.Timestamp
	buffer   []byte
	keyless  bool // whether the segment's first record has no key
}

// segment prints a .log file or a metadata snapshot; both consist of record batches.
func (d *dump) segment(in *os.File, size int64) error {
	w := &segmentWalk{first: -1, next: baseOffsetOf(in.Name()), newest: kafka.NoTimestamp}
	for w.position < size {
		b, err := w.read(in, size)
		if err != nil {
			return err
		}
		if b == nil {
			d.tail(in, w.position, size)
			break
		}
		d.batch(w, b)
		w.position += int64(len(b))
	}
	if filepath.Ext(in.Name()) == ".log" {
		d.segments = append(d.segments,
			log.ListedSegment{Base: int64(baseOffsetOf(in.Name())), Next: int64(w.next), Keyless: w.keyless})
	}
	if w.batches == 0 {
		d.summary("no batches")
		return nil
	}
	d.summary("%s, %s, offsets %d to %d, newest timestamp %s", units.Plural(w.batches, "batch"),
		units.Plural(w.records, "record"), w.first, w.next-1, units.Timestamp(w.newest))
	return nil
}

// baseOffsetOf returns the base offset in a segment's file name, or 0.
func baseOffsetOf(path string) kafka.Offset {
	digits, _, _ := strings.Cut(filepath.Base(path), ".")
	digits, _, _ = strings.Cut(digits, "-")
	n, err := strconv.ParseInt(digits, 10, 64)
	if err != nil || n < 0 || strings.HasSuffix(path, ".checkpoint") {
		return 0 // offsets in a snapshot always start at 0
	}
	return kafka.Offset(n)
}

// read returns the batch at the current position, or nil if there is no complete batch.
func (w *segmentWalk) read(in *os.File, size int64) (batch.Batch, error) {
	var prefix [batch.PrefixSize]byte
	if size-w.position < batch.HeaderSize {
		return nil, nil
	}
	if _, err := in.ReadAt(prefix[:], w.position); err != nil {
		return nil, err
	}
	length := batch.PrefixSize + int64(int32(binary.BigEndian.Uint32(prefix[8:])))
	if length < batch.HeaderSize || length > batchBytesMax || length > size-w.position {
		return nil, nil
	}
	if int64(cap(w.buffer)) < length {
		w.buffer = make([]byte, length+length/2)
	}
	bytes := w.buffer[:length]
	if _, err := in.ReadAt(bytes, w.position); err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	b, _, err := batch.Next(bytes)
	if err != nil {
		return nil, nil
	}
	return b, nil
}

// tail classifies the bytes after the last batch. Zeros are preallocated space; anything else is a
// torn write or corruption.
func (d *dump) tail(in *os.File, position, size int64) {
	zeros, err := onlyZeros(io.NewSectionReader(in, position, size-position))
	switch {
	case err != nil:
		d.problem(position, "read: %v", err)
	case zeros:
		d.summary("%s of preallocated space at the end", units.ByteSize(size-position))
	default:
		d.problem(position, "incomplete batch %s before the end of the file: a torn write or corruption",
			units.ByteSize(size-position))
	}
}

func onlyZeros(in io.Reader) (bool, error) {
	buffer := make([]byte, 64<<10)
	for {
		n, err := in.Read(buffer)
		for _, b := range buffer[:n] {
			if b != 0 {
				return false, nil
			}
		}
		if errors.Is(err, io.EOF) {
			return true, nil
		}
		if err != nil {
			return false, err
		}
	}
}

// batchWidths holds the terminal column widths of a batch's row; see dump.row. The two zeros omit
// the producer epoch and the sequence.
var batchWidths = []int{11, 12, 11, 7, 8, -6, -24, 5, 8, 0, 0, -1}

func (d *dump) batch(w *segmentWalk, b batch.Batch) {
	if int8(b.Magic()) < batch.MagicV2 {
		d.problem(w.position, "unsupported message format %d: only format 2 is supported", b.Magic())
		return
	}
	if err := b.Check(); err != nil {
		d.problem(w.position, "the batch at offset %d: %v", b.BaseOffset(), err)
		return
	}
	d.checkOrder(w, b)
	d.row("batch", batchWidths,
		rowField{"position", w.position},
		rowField{"first offset", int64(b.BaseOffset())},
		rowField{"last offset", int64(b.LastOffset())},
		rowField{"records", b.RecordCount()},
		rowField{"bytes", int64(len(b))},
		rowField{"codec", b.Codec().String()},
		rowField{"timestamp", units.Timestamp(b.MaxTimestamp())},
		rowField{"leader epoch", int32(b.LeaderEpoch())},
		rowField{"producer id", cli.NonNegative(int64(b.ProducerID()))},
		rowField{"producer epoch", cli.NonNegative(int64(b.ProducerEpoch()))},
		rowField{"sequence", cli.NonNegative(int64(b.BaseSequence()))},
		rowField{"flags", batchFlags(b)},
	)
	if d.records || d.verify {
		d.showRecords(w, b)
	}
	if w.batches == 0 {
		w.first = b.BaseOffset()
		w.keyless = b.BeginsKeyless()
	}
	w.batches++
	w.records += int64(b.RecordCount())
	w.next = max(w.next, b.NextOffset())
	w.epoch = max(w.epoch, b.LeaderEpoch())
	w.newest = max(w.newest, b.MaxTimestamp())
}

// checkOrder verifies that offsets and leader epochs are monotonic.
func (d *dump) checkOrder(w *segmentWalk, b batch.Batch) {
	if b.BaseOffset() < w.next {
		d.problem(w.position, "base offset %d is out of order: expected at least %d",
			b.BaseOffset(), w.next)
	}
	if w.batches > 0 && b.LeaderEpoch() < w.epoch {
		d.problem(w.position, "the batch at offset %d has leader epoch %d, after %d",
			b.BaseOffset(), b.LeaderEpoch(), w.epoch)
	}
}

func batchFlags(b batch.Batch) []string {
	flags := []string{}
	if b.IsTransactional() {
		flags = append(flags, "transactional")
	}
	if b.IsControl() {
		flags = append(flags, "control")
	}
	if b.TimestampType() == batch.LogAppendTime {
		flags = append(flags, "append-time")
	}
	if b.HasDeleteHorizon() {
		flags = append(flags, fmt.Sprintf("delete-horizon=%s", units.Timestamp(b.BaseTimestamp())))
	}
	return flags
}
