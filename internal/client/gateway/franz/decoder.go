package franz

import (
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/internal/client/gateway"
)

// A Poll stops decoding a partition after the record batch that reaches either limit. Decoded
// records can be a hundred times larger than the fetch response.
const (
	pollRecordsMax = 1024
	pollBytesMax   = 1 << 20
)

// decoder decodes fetched record batches into reused slices.
type decoder struct {
	decompressor kgo.Decompressor
	scratch      []kgo.Record     // kgo's output for one record batch
	records      []gateway.Record // the records of the current Poll
}

// GetRecords implements kgo.PoolRecords.
func (d *decoder) GetRecords(n int) []kgo.Record {
	d.scratch = slices.Grow(d.scratch[:0], n)[:n]
	return d.scratch
}

// PutRecords implements kgo.PoolRecords.
func (d *decoder) PutRecords([]kgo.Record) {}

func (d *decoder) reset() {
	clear(d.records)
	d.records = d.records[:0]
}

// decode returns the next committed records that the cursor has buffered, and advances it.
func (d *decoder) decode(c *cursor) []gateway.Record {
	start, bytes := len(d.records), 0
	options := kgo.ProcessFetchPartitionOpts{
		KeepControlRecords: true, IsolationLevel: kgo.ReadCommitted(), Pools: []kgo.Pool{d}}
	for c.buffered() && len(d.records)-start < pollRecordsMax && bytes < pollBytesMax {
		if c.partial == nil {
			c.noteGap()
		}
		if d.decodePlain(c, start+pollRecordsMax) {
			continue
		}
		one := c.fetched
		one.RecordBatches = c.popBatch()
		options.Offset = c.position
		decoded, next := kgo.ProcessFetchPartition(options, &one, d.decompressor,
			func(m kgo.FetchBatchMetrics) { bytes += m.UncompressedBytes })
		if decoded.Err != nil {
			c.fail(fmt.Errorf("record batch at offset %d %w: %w",
				c.position, gateway.ErrInvalid, decoded.Err))
			break
		}
		c.position = next
		for _, record := range decoded.Records {
			if record.Attrs.IsControl() {
				c.passMarker(record)
			} else {
				d.add(record)
			}
		}
		clear(d.scratch)
	}
	return slices.Clip(d.records[start:])
}

// decodePlain decodes an uncompressed batch of committed records in place, and stops when d.records
// reaches limit. This saves memory, because kgo decodes a whole batch at once, at 200 bytes per
// record. It returns false for any other batch and for the rest of a malformed batch, which kgo
// then decodes.
func (d *decoder) decodePlain(c *cursor, limit int) bool {
	b, _, err := batch.Next(c.fetched.RecordBatches)
	if c.partial == nil {
		aborted := func(t kmsg.FetchResponseTopicPartitionAbortedTransaction) bool {
			return t.ProducerID == int64(b.ProducerID())
		}
		if err != nil || b.Magic() != batch.MagicV2 || b.Codec() != batch.Uncompressed ||
			b.IsControl() || slices.ContainsFunc(c.fetched.AbortedTransactions, aborted) ||
			b.Check() != nil {
			return false
		}
		c.partial = new(b.Records(batch.Limits{}))
	}
	for c.partial.Next() {
		r := c.partial.Record()
		offset := int64(b.Offset(r))
		if offset < c.position {
			continue
		}
		d.records = append(d.records, gateway.Record{})
		out := &d.records[len(d.records)-1]
		out.Key, out.Value, out.Timestamp, out.Offset = r.Key, r.Value, int64(b.Timestamp(r)), offset
		for _, h := range r.Headers {
			out.Headers = append(out.Headers, gateway.Header(h))
		}
		if c.position = offset + 1; len(d.records) >= limit {
			return true
		}
	}
	if c.partial.Err() != nil {
		return false
	}
	c.position = max(c.position, int64(b.NextOffset()))
	c.popBatch()
	return true
}

// noteGap records whether offsets are missing before or within the first buffered record batch.
func (c *cursor) noteGap() {
	b, _, err := batch.Next(c.fetched.RecordBatches)
	if err != nil || b.Magic() != batch.MagicV2 {
		c.gapEnd = c.lastStableOffset // the older formats have no record count
	} else {
		c.gapEnd = max(c.gapEnd, gateway.GapEnd(b, c.position))
	}
}

// popBatch removes and returns the first buffered record batch.
func (c *cursor) popBatch() []byte {
	data, size := c.fetched.RecordBatches, batchSize(c.fetched.RecordBatches)
	if c.fetched.RecordBatches, c.partial = data[size:], nil; batchSize(data[size:]) == 0 {
		c.fetched.RecordBatches = nil // a response may end with a partial batch
	}
	return data[:size]
}

func (d *decoder) add(r *kgo.Record) {
	headers := slices.Grow([]gateway.Header(nil), len(r.Headers))
	for _, h := range r.Headers {
		headers = append(headers, gateway.Header(h))
	}
	d.records = append(d.records, gateway.Record{Key: r.Key, Value: r.Value, Headers: headers,
		Timestamp: r.Timestamp.UnixMilli(), Offset: r.Offset})
}

// passMarker removes the aborted transaction that a marker ends, so that the producer's later
// batches in the same response count as committed.
func (c *cursor) passMarker(marker *kgo.Record) {
	c.fetched.AbortedTransactions = slices.DeleteFunc(c.fetched.AbortedTransactions,
		func(t kmsg.FetchResponseTopicPartitionAbortedTransaction) bool {
			return t.ProducerID == marker.ProducerID && t.FirstOffset <= marker.Offset
		})
}

// batchSize returns the size of the first record batch, or 0 if it is incomplete. A batch starts
// with its base offset (8 bytes) and the length of the rest (4 bytes).
func batchSize(data []byte) int {
	const prefix = 12
	if len(data) < prefix {
		return 0
	}
	length := binary.BigEndian.Uint32(data[8:])
	if int64(length) > int64(len(data)-prefix) {
		return 0
	}
	return prefix + int(length)
}
