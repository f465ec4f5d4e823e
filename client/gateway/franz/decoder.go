package franz

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/gateway"
	"odradek/client/rawfetch"
	"odradek/core/batch"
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
	batches      rawfetch.Decoder
	records      []gateway.Record // the records of the current Poll
}

func (d *decoder) reset() {
	clear(d.records)
	d.records = d.records[:0]
}

// decode returns the next committed records that the cursor has buffered, and advances it.
func (d *decoder) decode(c *cursor) []gateway.Record {
	start, bytes := len(d.records), 0
	for c.buffered() && len(d.records)-start < pollRecordsMax && bytes < pollBytesMax {
		if c.partial == nil {
			c.noteHeader()
		}
		if d.decodePlain(c, start+pollRecordsMax) {
			continue
		}
		data := c.popBatch()
		b, err := d.batches.Decode(c.Topic, c.Partition, data, c.aborted, d.decompressor)
		if err != nil {
			c.fail(invalidBatch(rawfetch.NewBatchError(data, err)))
			break
		}
		for _, record := range b.Records {
			if record.Offset >= c.position {
				d.add(record)
			}
		}
		c.position = max(c.position, b.Next)
		bytes += b.Bytes
	}
	d.batches.Release()
	return slices.Clip(d.records[start:])
}

// invalidBatch adds the remedy to the error of a batch.
func invalidBatch(bad rawfetch.BatchError) error {
	remedy := "restart when the broker has repaired it"
	if bad.Malformed {
		remedy = fmt.Sprintf("to skip it, stop and move the committed offset to %d", bad.Last+1)
	}
	return fmt.Errorf("%w: %w; %s", gateway.ErrInvalid, bad, remedy)
}

// decodePlain decodes an uncompressed batch of committed records in place, and stops when d.records
// reaches limit. This saves memory, because kgo decodes a whole batch at once, at 200 bytes per
// record. It returns false for any other batch and for the rest of a malformed batch, which kgo
// then decodes.
func (d *decoder) decodePlain(c *cursor, limit int) bool {
	b, _, err := batch.Next(c.fetched)
	if c.partial == nil {
		if err != nil || b.Magic() != batch.MagicV2 || b.Codec() != batch.Uncompressed ||
			b.IsControl() || c.aborted.Has(int64(b.ProducerID())) || b.Check() != nil {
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
		out.Headers = r.Headers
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

// noteHeader records the leader epoch of the first buffered record batch, and whether offsets are
// missing before or within it.
func (c *cursor) noteHeader() {
	b, _, err := batch.Next(c.fetched)
	if err != nil || b.Magic() != batch.MagicV2 {
		c.gapEnd = c.lastStableOffset // the older formats have no record count
		c.batchEpoch = -1
	} else {
		c.gapEnd = max(c.gapEnd, gateway.GapEnd(b, c.position))
		c.batchEpoch = int32(b.LeaderEpoch())
	}
}

// producedBefore returns Batch.Transactions for the record batches that start before an offset.
func producedBefore(end int64, fetched []byte) (all []gateway.Produced) {
	for len(fetched) > 0 {
		var first []byte
		first, fetched = rawfetch.Split(fetched)
		b, _, err := batch.Next(first)
		if len(first) == 0 || (err == nil && int64(b.BaseOffset()) >= end) {
			break
		} else if err == nil {
			all = gateway.AppendProduced(all, b)
		}
	}
	return all
}

// popBatch removes and returns the first buffered record batch.
func (c *cursor) popBatch() []byte {
	first, rest := rawfetch.Split(c.fetched)
	c.fetched = rest
	c.partial = nil
	return first
}

func (d *decoder) add(r *kgo.Record) {
	headers := slices.Grow([]gateway.Header(nil), len(r.Headers))
	for _, h := range r.Headers {
		headers = append(headers, gateway.Header(h))
	}
	d.records = append(d.records, gateway.Record{Key: r.Key, Value: r.Value, Headers: headers,
		Timestamp: r.Timestamp.UnixMilli(), Offset: r.Offset})
}
