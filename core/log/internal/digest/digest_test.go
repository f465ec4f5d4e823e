package digest

import (
	"testing"

	"odradek/core/kafka"
	"odradek/core/log/internal/batchfile"
)

// A full segment has few spans, and those near its end are short.
func TestSpansAreBounded(t *testing.T) {
	const batchBytes = 16 << 10
	header := func(i int64) batchfile.Header {
		return batchfile.Header{Base: kafka.Offset(i), Next: kafka.Offset(i + 1), CRC: uint32(i),
			Size: batchBytes}
	}
	var spans Spans
	for i := range int64(1 << 30 / batchBytes) {
		spans.Add(header(i), SpanBytes)
	}
	if spans.Len() > 180 {
		t.Errorf("a segment of 1 GiB has %d spans", spans.Len())
	}
	var at int64
	for i := range spans.Len() {
		span := spans.At(i)
		if span.End-at > min(8<<20, max(SpanBytes, (spans.End()-span.End)/8)) {
			t.Errorf("the span from %d ends at %d", at, span.End)
		}
		var want Digest
		for ; at < span.End; at += batchBytes {
			want = want.Plus(Of(at, header(at/batchBytes)))
		}
		if span.Digest != want {
			t.Errorf("span %d has the digest %v, want %v", i, span.Digest, want)
		}
	}
}

func BenchmarkAdd(b *testing.B) {
	var spans Spans
	for b.Loop() {
		if spans.End() >= 1<<30 {
			spans = Spans{}
		}
		spans.Add(batchfile.Header{Next: 1, CRC: 7, Size: 1024}, SpanBytes)
	}
}
