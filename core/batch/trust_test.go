package batch

import (
	"bytes"
	"encoding/binary"
	"errors"
	"runtime"
	"testing"

	"odradek/core/kafka"
)

func headerOnly(r *Rules) { r.HeaderOnly = true }

// undecodable returns a gzip batch with a valid header and CRC, after the changes.
func undecodable(changes ...change) Batch {
	garbage := put(HeaderSize, []byte("not gzip")...)
	return resealed(both(append(changes, garbage)...))(three(Gzip).Build())
}

// The records are undecodable, so INVALID_RECORD shows that Validate has read them.
func TestHeaderOnlyAppliesWhereTheHeaderSuffices(t *testing.T) {
	const read, trusted = kafka.ErrInvalidRecord, kafka.None
	withMax := func(at kafka.Timestamp) Batch { return undecodable(put64(maxTimestampAt, int64(at))) }
	flagged := func(flag byte) Batch { return undecodable(put(attributesAt+1, byte(Gzip)|flag)) }
	limited := func(n int) func(*Rules) { return func(r *Rules) { r.RecordBytesMax = n } }
	for _, c := range []struct {
		want kafka.ErrorCode
		validateCase
	}{
		{trusted, newCase("ordinary", undecodable())},
		{trusted, newCase("default record size", undecodable(), limited(2147483639))},
		{trusted, newCase("append time", withMax(-1), logAppendTime, bounds(1, 1))},
		{read, newCase("uncompressed", raw(Uncompressed, 1, []byte("not a record")))},
		{read, newCase("compacted", undecodable(), compacted)},
		{read, newCase("recompressed", undecodable(), withCompression(Zstd))},
		{read, newCase("record size", undecodable(), limited(1<<20))},
		{read, newCase("record age", undecodable(), bounds(1000, 1000))},
		{read, newCase("no maximum", withMax(kafka.NoTimestamp))},
		{read, newCase("zero maximum", withMax(0))},
		{read, newCase("maximum below the first", withMax(casesNow-1))},
		{read, newCase("marked append time", flagged(logAppendTimeFlag))},
		{read, newCase("delete horizon", flagged(deleteHorizonFlag))},
		{read, newCase("implausible count", undecodable(counted(1<<30)))},
		{kafka.ErrInvalidRecord, newCase("control", flagged(controlFlag))},
		{kafka.ErrInvalidRecord, newCase("offset gap", undecodable(put32(lastOffsetDeltaAt, 7)))},
		{kafka.ErrInvalidTimestamp, newCase("too new", withMax(casesNow+DefaultAfterMaxMs+1))},
		{kafka.ErrCorruptMessage, newCase("wrong CRC", put(HeaderSize, 0)(undecodable()))},
		{kafka.ErrMessageTooLarge, newCase("too large", undecodable(), withMaxMessageBytes(70))},
	} {
		headerOnly(c.rules)
		v := Validate(c.bytes, c.rules)
		if v.Error != c.want {
			t.Errorf("%s: got %v (%s), want %v", c.name, v.Error, v.Reason, c.want)
		}
		if v.Error == kafka.None && v.Batch.Check() != nil {
			t.Errorf("%s: the accepted batch is corrupt: %v", c.name, v.Batch.Check())
		}
	}
	if v := Validate(undecodable(), rules()); v.Error != read {
		t.Errorf("by default: got %v, want %v", v.Error, read)
	}
}

func TestHeaderOnlyStoresAValidBatchLikeAFullCheck(t *testing.T) {
	withoutMax := resealed(put64(maxTimestampAt, -1))
	for codec := Gzip; codec <= Zstd; codec++ {
		for _, b := range []Batch{three(codec).Build(), withoutMax(three(codec).Build())} {
			for _, timestamps := range []func(*Rules){func(*Rules) {}, logAppendTime} {
				want := Validate(bytes.Clone(b), rules(timestamps))
				got := Validate(bytes.Clone(b), rules(timestamps, headerOnly))
				if !bytes.Equal(got.Batch, want.Batch) || got.LogAppendTime != want.LogAppendTime {
					t.Errorf("%v: got %+v, want %+v", codec, got, want)
				}
			}
		}
	}
}

// malformed returns batches at offset 0 with at least 2 offsets, whose records are older than
// casesNow+1, but whose header has that maximum timestamp.
func malformed() map[string]Batch {
	all := map[string]Batch{
		"undecodable":       undecodable(),
		"missing record":    counted(4)(gapped(Zstd, 0, 1, 2).Build()),
		"extra record":      counted(2)(gapped(Zstd, 0, 1, 2).Build()),
		"offsets descend":   gapped(LZ4, 1, 0, 2).Build(),
		"negative offset":   gapped(LZ4, -5, 1).Build(),
		"offset beyond end": gapped(Snappy, 0, 90).Span(1).Build(),
	}
	for _, b := range all {
		resealed(put64(maxTimestampAt, int64(casesNow+1)))(b)
	}
	return all
}

func TestOutlinesDetectAMalformedBatch(t *testing.T) {
	for name, b := range malformed() {
		for _, window := range []int{0, 8} {
			o := b.Outlines(&Codecs{window: window}, DefaultDecompressedMax)
			if err := o.Finish(); !errors.Is(err, ErrCorrupt) {
				t.Errorf("%s, window %d: got %v", name, window, err)
			}
		}
	}
}

func TestLocateUsesTheHeaderOfAMalformedBatch(t *testing.T) {
	all := malformed()
	all["false maximum"] = resealed(put64(maxTimestampAt, int64(casesNow+1)))(
		gapped(Gzip, 0, 1).Build())
	for name, b := range all {
		for from, want := range map[kafka.Offset]kafka.Offset{0: 0, 1: b.LastOffset(), 9: -1} {
			got, _ := b.Locate(new(Codecs), func(o kafka.Offset, at kafka.Timestamp) bool {
				return o >= from && at > casesNow
			})
			if got != want {
				t.Errorf("%s from offset %d: got %d, want %d", name, from, got, want)
			}
		}
	}
}

func TestOnlyAWellFormedBatchBeginsKeyless(t *testing.T) {
	if b := keyed(Gzip, false, true).Build(); !b.BeginsKeyless() || counted(3)(b).BeginsKeyless() {
		t.Error("wrong result for a first record without a key")
	}
	if keyed(Gzip, true, false).Build().BeginsKeyless() {
		t.Error("wrong result for a first record with a key")
	}
}

// withHugeRecord returns a zstd batch of a few kilobytes with a huge value, and then a small one.
func withHugeRecord(valueBytes int) Batch {
	head := binary.AppendVarint([]byte{0, 0, 0, 1}, int64(valueBytes))
	head = append(binary.AppendVarint(nil, int64(len(head)+valueBytes+1)), head...)
	b := raw(Zstd, 2, head)
	megabyte := Compress(Zstd, DefaultLevel, make([]byte, 1<<20))
	b = append(b, bytes.Repeat(megabyte, valueBytes>>20)...)
	tail := appendRecord([]byte{0}, Record{OffsetDelta: 1, Value: []byte("small")})
	return assemble(b.header(), append(b, Compress(Zstd, DefaultLevel, tail)...))
}

func TestSkipAboveBoundsMemory(t *testing.T) {
	const valueBytes = 128 << 20
	b := withHugeRecord(valueBytes)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	records := b.Records(Limits{SkipAbove: LargeRecordBytes, Codecs: new(Codecs), Passing: true})
	if !records.Next() || string(records.Record().Value) != "small" {
		t.Fatalf("the first record is not the small one: %v", records.Err())
	}
	if records.Next() || records.Err() != nil {
		t.Fatalf("the batch does not end: %v", records.Err())
	}
	runtime.ReadMemStats(&after)
	if allocated := after.TotalAlloc - before.TotalAlloc; allocated > valueBytes/4 {
		t.Errorf("allocated %d bytes", allocated)
	}
}
