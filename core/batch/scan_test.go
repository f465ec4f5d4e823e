package batch

import (
	"bytes"
	"fmt"
	"testing"

	"pgregory.net/rapid"
)

// drawRecord encodes a random record with arbitrary deltas.
func drawRecord(t *rapid.T) []byte {
	r := Record{
		Attributes:     int8(rapid.IntRange(0, 127).Draw(t, "attributes")),
		OffsetDelta:    rapid.Int32().Draw(t, "offset") >> rapid.IntRange(0, 31).Draw(t, "shift"),
		TimestampDelta: rapid.Int64().Draw(t, "timestamp") >> rapid.IntRange(0, 63).Draw(t, "shift"),
	}
	for _, field := range []*[]byte{&r.Key, &r.Value} {
		switch rapid.IntRange(0, 3).Draw(t, "kind") {
		case 0:
		case 1:
			*field = make([]byte, rapid.IntRange(0, 20000).Draw(t, "length"))
		default:
			*field = rapid.SliceOfN(rapid.Byte(), 0, 20).Draw(t, "bytes")
		}
	}
	for range rapid.IntRange(0, 2).Draw(t, "headers") {
		r.Headers = append(r.Headers, Header{Key: "h", Value: r.Value})
	}
	return appendRecord(nil, r)
}

// For any input, fastShape either returns size 0 or agrees with slowShape.
func TestFastShapeAgreesWithSlowShape(t *testing.T) {
	quick, withHeaders := 0, 0
	rapid.Check(t, func(t *rapid.T) {
		b := drawRecord(t)
		b = append(b, rapid.SliceOfN(rapid.Byte(), 0, 30).Draw(t, "behind")...)
		for range rapid.IntRange(0, 3).Draw(t, "changes") {
			at := rapid.IntRange(0, min(len(b)-1, 40)).Draw(t, "position")
			b[at] = rapid.Byte().Draw(t, "byte")
		}
		got, want := fastShape(b), slowShape(b)
		if got.size == 0 {
			return
		}
		quick++
		if got != want {
			t.Fatalf("quick %+v, careful %+v of %x", got, want, b)
		}
		body, _, _ := recordFrame(b)
		if r, _ := decodeRecord(body); len(r.Headers) > 0 {
			withHeaders++
		}
	})
	if quick == 0 || withHeaders == 0 {
		t.Fatalf("fastShape parsed %d records, %d of them with headers", quick, withHeaders)
	}
}

// fastShape accepts no record that any change to one byte has made malformed.
func TestFastShapeRejectsCorruptHeaders(t *testing.T) {
	original := appendRecord(nil, Record{Key: []byte("key"), Value: []byte("value"),
		Headers: []Header{{Key: "a", Value: []byte("bc")}, {Key: ""}, {Key: "d", Value: []byte{}}}})
	size := len(original)
	original = append(original, make([]byte, 16)...)
	if got := fastShape(original); got.size != size {
		t.Fatalf("fastShape returns %+v for a record of %d bytes", got, size)
	}
	for at := range size {
		for value := range 256 {
			b := bytes.Clone(original)
			b[at] = byte(value)
			if got, want := fastShape(b), slowShape(b); got.size != 0 && got != want {
				t.Fatalf("fastShape returns %+v for %x, and slowShape %+v", got, b, want)
			}
		}
	}
}

// batchOfSize returns a batch of about 1 MiB before compression.
func batchOfSize(codec Codec, valueBytes int) Batch {
	builder := NewBuilder().Compress(codec, DefaultLevel)
	value := make([]byte, valueBytes)
	for i := range value {
		value[i] = byte(i * i >> 3)
	}
	for builder.Size()+valueBytes+32 < DefaultMaxMessageBytes {
		builder.Append(1_700_000_000_000, nil, value)
	}
	return builder.Build()
}

func BenchmarkScan(b *testing.B) {
	for _, size := range []int{100, 1000} {
		b.Run(fmt.Sprintf("%dB", size), func(b *testing.B) {
			batch := batchOfSize(Uncompressed, size)
			count := batch.RecordCount()
			for range b.N {
				var s scanner
				s.begin(batch, batch.RecordBytes())
				if s.walk(len(s.records)); !s.wellFormed() {
					b.Fatal("sound records were found unsound")
				}
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N)/float64(count),
				"ns/record")
		})
	}
}
