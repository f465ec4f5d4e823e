package batch

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"testing"

	"odradek/core/kafka"
)

// eventBatch returns an uncompressed batch of keyed JSON records, about 170 bytes each.
func eventBatch(random *rand.Rand, size int, headers ...Header) Batch {
	builder := NewBuilder()
	for i := 0; builder.Size() < size; i++ {
		key := fmt.Appendf(nil, "u%d", random.IntN(1e6))
		value := fmt.Appendf(nil, `{"id":"%016x","time":%d,"event":%q,"page":"/products/%d",`+
			`"price":%.2f,"agent":"Mozilla/5.0 (X11; Linux x86_64)","country":%q}`,
			random.Uint64(), 1790000000000+7*i, []string{"view", "click", "cart", "buy"}[random.IntN(4)],
			random.IntN(5000), 100*random.Float64(), []string{"DE", "US", "JP", "BR"}[random.IntN(4)])
		builder.Append(casesNow+kafka.Timestamp(i/100), key, value, headers...)
	}
	return builder.Build()
}

// compressedAsClients compresses a batch. Its LZ4 frame has the library's defaults: blocks of up
// to 4 MiB and, like that of franz-go, a content checksum.
func compressedAsClients(b Batch, codec Codec) Batch {
	if codec == Uncompressed {
		return b
	}
	if codec == LZ4 {
		return packedAs(b, codec, lz4Frame(b.RecordBytes()))
	}
	return packedAs(b, codec, Compress(codec, DefaultLevel, b.RecordBytes()))
}

// BenchmarkValidateEvents reports uncompressed bytes, and the ratio of ValidationWork to the time
// in microseconds.
func BenchmarkValidateEvents(b *testing.B) {
	trace := Header{Key: "traceparent", Value: bytes.Repeat([]byte{'0'}, 55)}
	for _, size := range []int{2 << 10, 16 << 10, 900 << 10} {
		b.Run(fmt.Sprintf("headers/%dKiB", size>>10), func(b *testing.B) {
			benchmarkEvents(b, Uncompressed, size, trace)
		})
		for codec := Uncompressed; codec <= Zstd; codec++ {
			b.Run(fmt.Sprintf("%v/%dKiB", codec, size>>10), func(b *testing.B) {
				benchmarkEvents(b, codec, size)
			})
		}
	}
}

func benchmarkEvents(b *testing.B, codec Codec, size int, headers ...Header) {
	random := rand.New(rand.NewPCG(1, 1))
	// Use many batches, so that the CPU cannot learn the branches of one.
	ring := make([]Batch, 1+(1<<20)/size)
	for i := range ring {
		plain := eventBatch(random, size, headers...)
		b.SetBytes(int64(len(plain)))
		ring[i] = compressedAsClients(plain, codec)
	}
	r := rules(func(r *Rules) { r.AtOnce = true })
	b.ReportAllocs()
	for n := 0; b.Loop(); n++ {
		if v := Validate(ring[n%len(ring)], r); v.Error != kafka.None {
			b.Fatal(v.Error, v.Reason)
		}
	}
	micros := float64(b.Elapsed().Microseconds()) / float64(b.N)
	b.ReportMetric(float64(ring[0].ValidationWork())/micros, "work/µs")
}
