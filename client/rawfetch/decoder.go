package rawfetch

import (
	"encoding/binary"
	"errors"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
)

var errMisnumbered = errors.New("the offsets of its records do not match its header")

// HasBatch reports whether data starts with a complete batch.
func HasBatch(data []byte) bool { return batchSize(data) > 0 }

// Split splits off the first batch. A response may end with a partial batch, so rest is nil unless
// it starts with a complete one. Unlike batch.Next, Split accepts message formats 0 and 1.
func Split(data []byte) (first, rest []byte) {
	size := batchSize(data)
	if !HasBatch(data[size:]) {
		return data[:size], nil
	}
	return data[:size], data[size:]
}

// batchSize returns the size of the first batch, or 0 if it is incomplete. A batch starts with its
// base offset (8 bytes) and the length of the rest (4 bytes).
func batchSize(data []byte) int {
	if len(data) < batch.PrefixSize {
		return 0
	}
	length := binary.BigEndian.Uint32(data[8:])
	if int64(length) > int64(len(data)-batch.PrefixSize) {
		return 0
	}
	return batch.PrefixSize + int(length)
}

// Batch is a decoded record batch.
type Batch struct {
	// Records is empty for an aborted batch or a transaction marker. It may start before the fetch
	// offset, and is valid until the next call of Decode or Release.
	Records []*kgo.Record
	// Next is the offset after the batch.
	Next int64
	// Bytes is the size of the records after decompression.
	Bytes int
}

// Decoder decodes one batch at a time into reused memory. The zero value is ready to use.
type Decoder struct{ pool recordPool }

// Decode decodes a batch from Split. It updates aborted, so the batches of a response must be
// decoded in order. After an error, only Bytes is set.
func (d *Decoder) Decode(
	topic string, partition int32, data []byte, aborted Aborted, decompressor kgo.Decompressor,
) (b Batch, _ error) {
	d.Release()
	options := kgo.ProcessFetchPartitionOpts{Topic: topic, Partition: partition,
		KeepControlRecords: true, Pools: []kgo.Pool{&d.pool}}
	one := kmsg.FetchResponseTopicPartition{Partition: partition, RecordBatches: data}
	fetched, next := kgo.ProcessFetchPartition(options, &one, decompressor,
		func(m kgo.FetchBatchMetrics) { b.Bytes = m.UncompressedBytes })
	err := withoutAdvice(fetched.Err)
	if err == nil && isMisnumbered(data, fetched.Records) {
		err = errMisnumbered
	}
	if err != nil {
		if header := batch.Batch(data); header.Check() == nil && aborted.covers(header) {
			return Batch{Next: int64(header.NextOffset()), Bytes: b.Bytes}, nil // nobody needs it
		}
		return b, err
	}
	b.Next = next
	if len(fetched.Records) > 0 && aborted.visible(fetched.Records[0]) {
		b.Records = fetched.Records
	}
	return b, nil
}

// isMisnumbered reports whether the records of a batch have wrong offsets, which is no error for
// kgo. It drops a record whose offset does not ascend, and returns one outside the batch's range.
func isMisnumbered(data []byte, records []*kgo.Record) bool {
	header, _, err := batch.Next(data)
	if err != nil || header.Magic() != batch.MagicV2 {
		return false
	}
	first, last := int64(header.BaseOffset()), int64(header.LastOffset())
	return len(records) < int(header.RecordCount()) || slices.ContainsFunc(records,
		func(r *kgo.Record) bool { return r.Offset < first || r.Offset > last })
}

// Release drops the references to the last batch's data.
func (d *Decoder) Release() {
	clear(d.pool)
	d.pool = d.pool[:0]
}

// recordPool holds the records of one batch.
type recordPool []kgo.Record

// GetRecords implements kgo.PoolRecords.
func (p *recordPool) GetRecords(n int) []kgo.Record {
	*p = slices.Grow((*p)[:0], n)[:n]
	return *p
}

// PutRecords implements kgo.PoolRecords.
func (p *recordPool) PutRecords([]kgo.Record) {}

// Aborted maps a producer ID to the ascending first offsets of its aborted transactions, until
// Decode passes their markers.
type Aborted map[int64][]int64

// NewAborted indexes the aborted transactions of a result. A read_uncommitted result has none.
func NewAborted(result *kmsg.FetchResponseTopicPartition) Aborted {
	if len(result.AbortedTransactions) == 0 {
		return nil
	}
	aborted := Aborted{}
	for _, t := range result.AbortedTransactions {
		aborted[t.ProducerID] = append(aborted[t.ProducerID], t.FirstOffset)
	}
	for _, offsets := range aborted {
		slices.Sort(offsets)
	}
	return aborted
}

// Has reports whether any of a producer's remaining batches may be aborted.
func (a Aborted) Has(producerID int64) bool { return len(a[producerID]) > 0 }

// covers reports whether the next batch has records of an aborted transaction.
func (a Aborted) covers(b batch.Batch) bool {
	offsets := a[int64(b.ProducerID())]
	return b.IsTransactional() && !b.IsControl() &&
		len(offsets) > 0 && offsets[0] <= int64(b.BaseOffset())
}

// visible reports whether a batch is neither aborted nor a transaction marker. It must be called
// with the first record of each batch, in log order.
func (a Aborted) visible(first *kgo.Record) bool {
	offsets := a[first.ProducerID]
	begun, _ := slices.BinarySearch(offsets, first.Offset+1)
	if !first.Attrs.IsControl() {
		return begun == 0 || !first.Attrs.IsTransactional()
	}
	if begun > 0 {
		a[first.ProducerID] = offsets[begun:]
	}
	return false
}
