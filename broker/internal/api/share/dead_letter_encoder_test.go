package share

import (
	"bytes"
	"slices"
	"strconv"
	"testing"

	"pgregory.net/rapid"

	"odradek/core/batch"
	"odradek/core/kafka"
	_ "odradek/dev/testkit/suite/fixedseed"
)

// Every requested offset gets one dead letter, in order and within the size limit. It has a copy
// unless the record is missing or too large even with its codec.
func TestEveryOffsetGetsADeadLetter(t *testing.T) {
	const bytesMax, missing, large = 1000, 0, 3000
	rapid.Check(t, func(t *rapid.T) {
		codec := rapid.SampledFrom([]batch.Codec{batch.Uncompressed, batch.Snappy}).Draw(t, "codec")
		source := batch.NewBuilder().Compress(codec, batch.DefaultLevel).At(2, 0).Span(9)
		values := map[kafka.Offset][]byte{}
		for delta := range int32(10) {
			size := rapid.SampledFrom([]int{1, 400, large, missing}).Draw(t, "size")
			value := bytes.Repeat([]byte{byte(delta)}, size)
			if size != missing {
				source.AppendAt(delta, 1, batch.Record{Value: value})
			}
			if size != large || codec != batch.Uncompressed {
				values[kafka.Offset(2+delta)] = value
			}
		}
		want := rapid.SliceOfNDistinct(rapid.IntRange(0, 13), 1, 14, rapid.ID).Draw(t, "offsets")
		slices.Sort(want)
		at := rangeCursor{next: kafka.Offset(want[0])}
		for _, o := range want {
			at.ranges = append(at.ranges, DeadLetterRange{First: kafka.Offset(o), Last: kafka.Offset(o)})
		}
		var got []int
		for !at.done() {
			e := &deadLetterEncoder{rangeCursor: at, builder: batch.NewBuilder(),
				bytesGoal: bytesMax, bytesMax: bytesMax}
			e.addBatch(source.Build(), new(batch.Codecs))
			e.addUncopied(endOfLog)
			if at = e.rangeCursor; len(e.build()) > bytesMax {
				t.Fatalf("a batch has %d bytes", len(e.build()))
			}
			for records := e.build().Records(batch.Limits{}); records.Next(); {
				r := records.Record()
				offset, _ := strconv.Atoi(string(r.Headers[2].Value))
				if got = append(got, offset); !bytes.Equal(r.Value, values[kafka.Offset(offset)]) {
					t.Fatalf("offset %d has a wrong value of %d bytes", offset, len(r.Value))
				}
			}
		}
		if !slices.Equal(got, want) {
			t.Fatalf("got offsets %v, want %v", got, want)
		}
	})
}

func TestAMalformedBatchGivesDeadLettersOnlyForItsOwnOffsets(t *testing.T) {
	source := batch.NewBuilder().Compress(batch.Gzip, batch.DefaultLevel).Span(1)
	source.AppendAt(0, 1, batch.Record{Value: []byte("first")})
	source.AppendAt(5, 1, batch.Record{Value: []byte("of a later batch")})
	e := &deadLetterEncoder{rangeCursor: rangeCursor{ranges: []DeadLetterRange{{Last: 9}}},
		builder: batch.NewBuilder(), bytesGoal: 1 << 20, bytesMax: 1 << 20}
	e.addBatch(source.Build(), new(batch.Codecs))
	if e.next != 2 || e.uncopied != 1 {
		t.Errorf("the next offset is %d, after %d dead letters without a copy", e.next, e.uncopied)
	}
}
