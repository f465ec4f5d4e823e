package digest

import (
	"testing"

	"odradek/core/kafka"
)

// A full segment has few spans, and those near its end are short.
func TestSpansAreBounded(t *testing.T) {
	const batchBytes = 16 << 10
	var spans Spans
	for i := range 1 << 30 / batchBytes {
		spans.Add(batchBytes, kafka.Offset(i+1), uint32(i), SpanBytes)
	}
	if spans.Len() > 170 {
		t.Errorf("a segment of 1 GiB has %d spans", spans.Len())
	}
	var at int64
	for i := range spans.Len() {
		span := spans.At(i)
		if span.End-at > min(8<<20, max(SpanBytes, spans.End()-span.End)) {
			t.Errorf("the span from %d ends at %d", at, span.End)
		}
		var want Digest
		for ; at < span.End; at += batchBytes {
			want = want.Plus(Of(at, uint32(at/batchBytes)))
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
		spans.Add(1024, 1, 7, SpanBytes)
	}
}
