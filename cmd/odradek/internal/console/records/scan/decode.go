package scan

import (
	"encoding/binary"
	"errors"
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
)

// Limits on a decoded batch. A small compressed batch can expand to gigabytes, and each decoded
// record needs another 200 bytes.
const (
	batchBytesMax   = 64 << 20
	batchRecordsMax = 250_000
)

var errBatchTooLarge = errors.New("the batch exceeds the console's limit of 64 MiB or 250,000 " +
	"records; read it with odradek consume")

// decoded is a record batch that covers the offsets [base, end).
type decoded struct {
	base, end int64
	bytes     int           // after decompression
	records   []*kgo.Record // without markers and aborted records; valid until the next batch
	// err is set if the batch cannot be decoded. records then holds one placeholder.
	err error
}

// decoder holds the memory that is reused from one batch to the next.
type decoder struct {
	codecs  batch.Codecs
	scratch []kgo.Record
}

// Decompress implements kgo.Decompressor.
func (d *decoder) Decompress(src []byte, codec kgo.CompressionCodecType) ([]byte, error) {
	plain, err := d.codecs.DecompressAll(batch.Codec(codec), src, batchBytesMax)
	if errors.Is(err, batch.ErrTooLarge) {
		return nil, errBatchTooLarge
	}
	return plain, err
}

// GetRecords implements kgo.PoolRecords.
func (d *decoder) GetRecords(n int) []kgo.Record {
	clear(d.scratch)
	d.scratch = slices.Grow(d.scratch[:0], n)[:n]
	return d.scratch
}

// PutRecords implements kgo.PoolRecords.
func (d *decoder) PutRecords([]kgo.Record) {}

// batches decodes a fetch result one batch at a time. The first may start before the fetch offset.
func (d *decoder) batches(t *Topic, f *fetch) iter.Seq[decoded] {
	options := kgo.ProcessFetchPartitionOpts{Topic: t.Name, Partition: f.partition.ID,
		KeepControlRecords: true, Pools: []kgo.Pool{d}}
	return func(yield func(decoded) bool) {
		aborted := newAbortIndex(f.result.AbortedTransactions)
		for data := f.result.RecordBatches; batchSize(data) > 0; data = data[batchSize(data):] {
			if !yield(d.decode(options, data[:batchSize(data)], aborted)) {
				return
			}
		}
	}
}

func (d *decoder) decode(
	options kgo.ProcessFetchPartitionOpts, data []byte, aborted abortIndex,
) decoded {
	// In message formats 0 and 1, the leading offset is that of the last record.
	b := decoded{base: int64(binary.BigEndian.Uint64(data)), bytes: len(data)}
	var header kmsg.RecordBatch
	if header.ReadFrom(data) != nil || header.Magic != 2 {
		header = kmsg.RecordBatch{}
	}
	b.end = b.base + int64(header.LastOffsetDelta) + 1
	result := kgo.FetchPartition{Err: errBatchTooLarge}
	if header.NumRecords <= batchRecordsMax {
		one := kmsg.FetchResponseTopicPartition{Partition: options.Partition, RecordBatches: data}
		result, _ = kgo.ProcessFetchPartition(options, &one, d,
			func(m kgo.FetchBatchMetrics) { b.bytes = max(b.bytes, m.UncompressedBytes) })
	}
	if result.Err == nil && len(result.Records) < int(header.NumRecords) {
		result.Err = batch.ErrCorrupt
	}
	switch {
	case result.Err != nil:
		b.err = fmt.Errorf("decode offsets %d to %d: %w", b.base, b.end-1, result.Err)
		// Charge at least a full window to the scan's budget, because the failed decoding may have been
		// expensive.
		b.bytes = max(b.bytes, windowBytesMax)
		b.records = []*kgo.Record{{Topic: options.Topic, Partition: options.Partition,
			Offset: b.end - 1, Timestamp: time.UnixMilli(header.MaxTimestamp)}}
	case len(result.Records) > 0 && aborted.visible(result.Records[0]):
		b.records = result.Records
	}
	return b
}

// batchSize returns the size of the first batch, or 0 if it is incomplete.
func batchSize(data []byte) int {
	const prefix = 12 // base offset and length
	if len(data) < prefix || int64(binary.BigEndian.Uint32(data[8:])) > int64(len(data)-prefix) {
		return 0
	}
	return prefix + int(binary.BigEndian.Uint32(data[8:]))
}

// abortIndex maps a producer ID to the ascending first offsets of its aborted transactions.
type abortIndex map[int64][]int64

func newAbortIndex(aborted []kmsg.FetchResponseTopicPartitionAbortedTransaction) abortIndex {
	index := abortIndex{}
	for _, t := range aborted {
		index[t.ProducerID] = append(index[t.ProducerID], t.FirstOffset)
	}
	for _, offsets := range index {
		slices.Sort(offsets)
	}
	return index
}

// visible reports whether a batch is neither aborted nor a transaction marker. It must be called
// with the first record of each batch, in log order.
func (a abortIndex) visible(first *kgo.Record) bool {
	offsets := a[first.ProducerID]
	begun, _ := slices.BinarySearch(offsets, first.Offset+1)
	if first.Attrs.IsControl() {
		a[first.ProducerID] = offsets[begun:]
		return false
	}
	return begun == 0 || !first.Attrs.IsTransactional()
}
