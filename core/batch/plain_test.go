package batch

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"runtime"
	"slices"
	"testing"

	"odradek/core/kafka"
	"odradek/dev/testkit/suite"

	"github.com/klauspost/compress/snappy"
	"github.com/klauspost/compress/zstd"
	"pgregory.net/rapid"
)

// manyBytes is slightly more than twice the decompression window (see plain.go).
const manyBytes = 2*windowBytes + 12345

// long returns a builder with highly compressible records of the given value sizes.
func long(codec Codec, valueBytes ...int) *Builder {
	b := NewBuilder().Compress(codec, DefaultLevel)
	for i, size := range valueBytes {
		b.Append(casesNow-kafka.Timestamp(i), fmt.Appendf(nil, "key %d", i),
			bytes.Repeat([]byte{byte(i)}, size), Header{Key: "h", Value: []byte("v")})
	}
	return b
}

// many returns value sizes that straddle window boundaries, including two that span several
// windows.
func many() []int {
	sizes := []int{0, manyBytes, 1, 0}
	for i := range 3000 {
		sizes = append(sizes, i)
	}
	return append(sizes, manyBytes, 7)
}

// bare builds a snappy batch as librdkafka does: one block, without framing.
func bare(b *Builder) Batch {
	return assemble(b.header, append(make([]byte, HeaderSize), snappy.Encode(nil, b.plain)...))
}

// longBatches returns a batch larger than the window for each compression format.
func longBatches() map[string]Batch {
	all := map[string]Batch{"snappy, bare": bare(long(Snappy, many()...))}
	for codec := Gzip; codec <= Zstd; codec++ {
		all[codec.String()] = long(codec, many()...).Build()
	}
	return all
}

func TestLongRecordsAreReadThroughAWindow(t *testing.T) {
	suite.LongOnly(t)
	want := long(Uncompressed, many()...).Build()
	for name, b := range longBatches() {
		r := rules(func(r *Rules) { r.MaxMessageBytes = len(b) })
		if v := Validate(bytes.Clone(b), r); v.Error != kafka.None || v.Rebuilt {
			t.Errorf("%s: %v, %s", name, v.Error, v.Reason)
		}
		r.AtOnce = true
		if v := Validate(bytes.Clone(b), r); !v.Deferred || v.Error != kafka.None || v.Batch != nil {
			t.Errorf("%s: it is looked at at once", name)
		}
		sameRecords(t, name, b, want)
		sameOutlines(t, name, b, want)
	}
}

func sameRecords(t *testing.T, name string, got, want Batch) {
	t.Helper()
	a, b := got.Records(Limits{}), want.Records(Limits{})
	for b.Next() {
		if !a.Next() {
			t.Fatalf("%s: it ends early: %v", name, a.Err())
		}
		one, other := a.Record(), b.Record()
		if !bytes.Equal(one.Value, other.Value) || !bytes.Equal(one.Key, other.Key) ||
			one.TimestampDelta != other.TimestampDelta || one.OffsetDelta != other.OffsetDelta {
			t.Fatalf("%s: another record at %d", name, other.OffsetDelta)
		}
	}
	if a.Next() || a.Err() != nil || b.Err() != nil {
		t.Fatalf("%s: it does not end: %v, %v", name, a.Err(), b.Err())
	}
}

func sameOutlines(t *testing.T, name string, got, want Batch) {
	t.Helper()
	all := func(b Batch) (list []string) {
		var block [64]Outline
		o := b.Outlines(new(Codecs), DefaultDecompressedMax)
		for some := o.Next(block[:]); len(some) > 0; some = o.Next(block[:]) {
			for i := range some {
				list = append(list, fmt.Sprint(some[i]))
			}
		}
		if o.Err() != nil {
			t.Fatalf("%s: %v", name, o.Err())
		}
		return list
	}
	a, b := all(got), all(want)
	for i := range b {
		if len(a) != len(b) || a[i] != b[i] {
			t.Fatalf("%s: %d outlines instead of %d, number %d is %s", name, len(a), len(b), i, a[i])
		}
	}
}

// Memory use is proportional to the window, however large the records are.
func TestWindowMemoryIsBounded(t *testing.T) {
	suite.LongOnly(t)
	for codec := Gzip; codec <= Zstd; codec++ {
		b := long(codec, 8*windowBytes).Build()
		r := rules(func(r *Rules) { r.MaxMessageBytes = 64 << 20 })
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		v := Validate(b, r)
		runtime.ReadMemStats(&after)
		if used := after.TotalAlloc - before.TotalAlloc; v.Error != kafka.None || used > 6*windowBytes {
			t.Errorf("%v: %v after %d bytes of memory", codec, v.Error, used)
		}
	}
}

// A zstd frame of any size may declare a window up to libzstd's default limit. A larger window is
// rejected, both when streaming and when decoding all at once.
func TestZstdWindowLimit(t *testing.T) {
	suite.LongOnly(t)
	for _, size := range []int{10_000, manyBytes} {
		for _, declared := range []int{zstdWindowMax, 2 * zstdWindowMax} {
			plain := long(Zstd, size).plain
			w, err := zstd.NewWriter(nil, zstd.WithWindowSize(declared), zstd.WithSingleSegment(false))
			if err != nil {
				t.Fatal(err)
			}
			// Stream the input, so that the frame has no content size and declares its window size instead.
			out := &appender{make([]byte, HeaderSize)}
			w.Reset(out)
			for _, part := range [][]byte{plain[:5000], plain[5000:]} {
				if _, err := w.Write(part); err != nil || w.Flush() != nil {
					t.Fatal(err)
				}
			}
			if err := w.Close(); err != nil {
				t.Fatal(err)
			}
			b := assemble(long(Zstd, size).header, out.bytes)
			want := kafka.None
			if declared > zstdWindowMax {
				want = kafka.ErrInvalidRecord
			}
			for _, window := range []int{1000, allAtOnce} {
				r := rules(func(r *Rules) { r.Codecs = &Codecs{window: window} })
				if v := Validate(b, r); v.Error != want {
					t.Errorf("%d bytes, a window of %d asked for, %d used: %v, %s", size, declared, window,
						v.Error, v.Reason)
				}
			}
		}
	}
}

// The time to decode zstd depends on the number of blocks, which ValidationWork cannot see.
func TestManyZstdBlocksAreDeferred(t *testing.T) {
	for _, blocks := range []int{zstdWholeBlocksMax / 2, 2 * zstdWholeBlocksMax} {
		whole := long(Uncompressed, blocks).Build()
		var frames []byte
		var codecs Codecs
		for one := range slices.Chunk(whole.RecordBytes(), 1) {
			frames = codecs.Compress(frames, Zstd, DefaultLevel, one)
		}
		b := packedAs(whole, Zstd, frames)
		v := Validate(b, rules(func(r *Rules) { r.AtOnce = true }))
		if v.Error != kafka.None || v.Deferred != (blocks > zstdWholeBlocksMax) {
			t.Errorf("%d blocks at once: %v, deferred %v", blocks, v.Error, v.Deferred)
		}
		if v := Validate(b, rules()); v.Error != kafka.None || v.Deferred {
			t.Errorf("%d blocks: %v, %s", blocks, v.Error, v.Reason)
		}
	}
}

// Keeping every other record fills the Selection after runsMax records. All records after that
// point are retained.
func TestASelectionIsBounded(t *testing.T) {
	suite.LongOnly(t)
	const count = 2*runsMax + 1000
	b := NewBuilder().Compress(LZ4, DefaultLevel)
	for range count {
		b.Append(casesNow, []byte("k"), nil)
	}
	var codecs Codecs
	var s Selection
	o := b.Build().Outlines(&codecs, DefaultDecompressedMax)
	var block [64]Outline
	for some := o.Next(block[:]); len(some) > 0; some = o.Next(block[:]) {
		for i := range some {
			if some[i].OffsetDelta%2 == 1 || s.Full() {
				s.Keep(&some[i])
			}
		}
	}
	thinned := codecs.Thin(nil, b.Build(), &o, &s, kafka.NoTimestamp)
	left := thinned.Records(Limits{})
	seen := int32(0)
	for left.Next() {
		seen++
	}
	if left.Err() != nil || seen != runsMax+1000 || len(s.runs) != runsMax {
		t.Errorf("%d records are left in %d runs: %v", seen, len(s.runs), left.Err())
	}
}

// The scan result does not depend on how the source splits its reads.
func TestScanIsIndependentOfReadSizes(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var records []byte
		count := rapid.IntRange(1, 5).Draw(t, "records")
		for range count {
			records = append(records, drawRecord(t)...)
		}
		for range rapid.IntRange(0, 2).Draw(t, "changes") {
			records[rapid.IntRange(0, len(records)-1).Draw(t, "at")] = rapid.Byte().Draw(t, "byte")
		}
		step := rapid.IntRange(1, 40).Draw(t, "step")
		b := assemble(header{recordCount: int32(count)}, make([]byte, HeaderSize))
		var whole, parts scanner
		whole.begin(b, records)
		whole.walk(len(records))
		parts.begin(b, nil)
		parts.scanAll(&plain{source: &stepReader{records, step}, bytesMax: 1 << 30})
		if whole.wellFormed() != parts.wellFormed() ||
			whole.wellFormed() && whole.scanResult != parts.scanResult {
			t.Fatalf("whole %v %+v, in parts %v %+v", whole.wellFormed(), whole.scanResult,
				parts.wellFormed(),
				parts.scanResult)
		}
	})
}

// stepReader returns at most step bytes per read.
type stepReader struct {
	rest []byte
	step int
}

func (r *stepReader) Read(p []byte) (int, error) {
	n := copy(p[:min(len(p), r.step)], r.rest)
	if r.rest = r.rest[n:]; n == 0 {
		return 0, io.EOF
	}
	return n, nil
}

func TestDecompressedSizeLimitSetsMessage(t *testing.T) {
	for codec := Gzip; codec <= Zstd; codec++ {
		b := long(codec, manyBytes).Build()
		r := rules(func(r *Rules) { r.DecompressedMax = manyBytes })
		if v := Validate(b, r); v.Error != kafka.ErrMessageTooLarge || v.Message == "" {
			t.Errorf("%v: %v, %q", codec, v.Error, v.Message)
		}
		it := b.Records(Limits{DecompressedMax: manyBytes})
		if it.Next() || !errors.Is(it.Err(), ErrTooLarge) {
			t.Errorf("%v: %v", codec, it.Err())
		}
	}
}
