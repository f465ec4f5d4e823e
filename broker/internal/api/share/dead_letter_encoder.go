package share

import (
	"math"
	"slices"
	"strconv"

	"odradek/core/batch"
	"odradek/core/kafka"
)

const (
	// endOfLog is above every offset.
	endOfLog kafka.Offset = math.MaxInt64
	// headersMax is the maximum number of headers that package batch decodes in one record.
	headersMax = 1 << 16
)

// rangeCursor iterates over the offsets in a list of ranges. next is the current offset or, once
// the cursor is done, the offset after the last range.
type rangeCursor struct {
	ranges []DeadLetterRange
	next   kafka.Offset
}

func (c *rangeCursor) done() bool { return len(c.ranges) == 0 }

func (c *rangeCursor) advance() {
	if c.next++; c.next > c.ranges[0].Last {
		if c.ranges = c.ranges[1:]; !c.done() {
			c.next = c.ranges[0].First
		}
	}
}

// deadLetterEncoder builds one batch of dead letters, starting at its cursor. It uses no state of
// the shard, so it can run on a worker thread.
type deadLetterEncoder struct {
	rangeCursor
	group, topic string
	partition    kafka.Partition
	now          kafka.Timestamp
	// bytesGoal limits the size of a batch of several dead letters. A batch with a single copied
	// record may be larger, up to bytesMax.
	bytesGoal, bytesMax int

	builder *batch.Builder
	full    bool
	// single is the finished batch in one special case: a lone copied record that fits bytesMax only
	// when compressed. Otherwise it is nil.
	single batch.Batch
	// uncopied counts the dead letters without a copy. oversized counts the records that were too
	// large to copy.
	uncopied, oversized int
}

// wants reports whether the encoder can take another offset below end.
func (e *deadLetterEncoder) wants(end kafka.Offset) bool {
	return !e.full && !e.done() && e.next < end
}

// addUncopied adds dead letters with only the diagnostic headers for the offsets below end.
func (e *deadLetterEncoder) addUncopied(end kafka.Offset) {
	for e.wants(end) {
		if e.add(batch.Record{Headers: e.diagnostics()}) {
			e.uncopied++
			e.advance()
		}
	}
}

// addBatch adds dead letters for the requested offsets up to the end of the source batch b, whose
// checksum the caller has verified. If compaction has removed a record, or it cannot be decoded
// in bounded memory, its dead letter has only the diagnostic headers.
func (e *deadLetterEncoder) addBatch(b batch.Batch, codecs *batch.Codecs) {
	if e.addUncopied(b.BaseOffset()); e.wants(b.NextOffset()) && !b.IsControl() {
		records := b.Records(batch.Limits{Codecs: codecs, Passing: true,
			SkipAbove: max(batch.LargeRecordBytes, e.bytesMax)})
		for e.wants(b.NextOffset()) && records.Next() {
			offset := b.Offset(records.Record())
			if offset > b.LastOffset() {
				break // a malformed batch must not stand in for later ones
			}
			if e.addUncopied(offset); e.wants(offset + 1) {
				e.addCopy(records.Record(), b.Codec())
			}
		}
	}
	e.addUncopied(b.NextOffset())
}

// addCopy adds a copy of the record at the cursor. Diagnostic headers from an earlier dead letter
// are replaced, so that they do not accumulate when a record is dead-lettered again.
func (e *deadLetterEncoder) addCopy(r batch.Record, codec batch.Codec) {
	diagnostics := e.diagnostics()
	r.Headers = append(slices.DeleteFunc(r.Headers, func(h batch.Header) bool {
		return slices.ContainsFunc(diagnostics, func(d batch.Header) bool { return d.Key == h.Key })
	}), diagnostics...)
	if len(r.Headers) > headersMax {
		e.addUncopied(e.next + 1)
		return
	}
	if !e.add(r) {
		return
	}
	if e.builder.Size() > e.bytesMax { // a lone record may still fit when compressed
		packed := e.builder.Compress(codec, batch.DefaultLevel).Build()
		if len(packed) > e.bytesMax {
			e.builder.Reset()
			e.oversized++
			e.addUncopied(e.next + 1)
			return
		}
		e.single, e.full = packed, true
	}
	e.advance()
}

// add appends a record if it is the first or fits bytesGoal. Otherwise it marks the batch as full
// and returns false.
func (e *deadLetterEncoder) add(r batch.Record) bool {
	const recordOverheadMax, headerOverheadMax = 32, 10
	size := recordOverheadMax + len(r.Key) + len(r.Value)
	for _, h := range r.Headers {
		size += headerOverheadMax + len(h.Key) + len(h.Value)
	}
	if e.full = e.builder.Count() > 0 && e.builder.Size()+size > e.bytesGoal; !e.full {
		e.builder.Append(e.now, r.Key, r.Value, r.Headers...)
	}
	return !e.full
}

// diagnostics returns the KIP-1191 headers for the offset at the cursor.
func (e *deadLetterEncoder) diagnostics() []batch.Header {
	decimal := func(n int64) []byte { return strconv.AppendInt(nil, n, 10) }
	message := "Offset rejected by client."
	if e.ranges[0].Cause == CauseDeliveryLimit {
		message = "Offset delivery count exceeded the threshold."
	}
	return []batch.Header{
		{Key: "__dlq.errors.topic", Value: []byte(e.topic)},
		{Key: "__dlq.errors.partition", Value: decimal(int64(e.partition))},
		{Key: "__dlq.errors.offset", Value: decimal(int64(e.next))},
		{Key: "__dlq.errors.group", Value: []byte(e.group)},
		{Key: "__dlq.errors.delivery.count", Value: decimal(int64(e.ranges[0].DeliveryCount))},
		{Key: "__dlq.errors.message", Value: []byte(message)},
	}
}

func (e *deadLetterEncoder) build() batch.Batch {
	if e.single != nil {
		return e.single
	}
	return e.builder.Build()
}
