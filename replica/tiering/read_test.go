package tiering

import (
	"bytes"
	"testing"

	"pgregory.net/rapid"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/remote"
	_ "odradek/dev/testkit/suite/fixedseed"
)

// A block returns what a scan of all its batches would, whatever their sizes and the gaps between
// them.
func TestBlockReadMatchesScan(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var batches []batch.Batch
		var s remote.Segment
		end := kafka.Offset(10)
		for range rapid.IntRange(1, 60).Draw(t, "batches") {
			end += kafka.Offset(rapid.SampledFrom([]int{0, 0, 0, 1, 5}).Draw(t, "gap"))
			builder := batch.NewBuilder().At(end, 0)
			for range rapid.IntRange(1, 3).Draw(t, "records") {
				builder.Append(1, nil, make([]byte, rapid.SampledFrom([]int{0, 300, 5000}).Draw(t, "size")))
			}
			b := builder.Build()
			batches, s.Batches, end = append(batches, b), append(s.Batches, b...), b.NextOffset()
		}
		b := &block{base: 10, end: end, size: int64(len(s.Batches)), data: s.Batches, index: indexOf(&s)}
		q := Query{Offset: kafka.Offset(rapid.Int64Range(10, int64(end-1)).Draw(t, "offset")),
			BytesMax:   rapid.IntRange(0, 60_000).Draw(t, "bytes"),
			AtLeastOne: rapid.Bool().Draw(t, "at least one")}
		q.UpTo = kafka.Offset(rapid.Int64Range(int64(q.Offset+1), int64(end+5)).Draw(t, "up to"))

		var want []byte
		next, rest := q.Offset, end
		for _, one := range batches {
			if one.NextOffset() <= q.Offset {
				continue
			}
			if one.NextOffset() > q.UpTo ||
				len(want)+len(one) > q.BytesMax && (len(want) > 0 || !q.AtLeastOne) {
				rest = max(one.BaseOffset(), q.Offset)
				break
			}
			want, next = append(want, one...), one.NextOffset()
		}
		got, err := b.read(q)
		if err != nil || !bytes.Equal(got.Copied, want) || got.Length != int64(len(want)) ||
			got.NextOffset < next || got.NextOffset > rest {
			t.Fatalf("%d bytes up to offset %d, want %d bytes up to %d: %v", got.Length, got.NextOffset,
				len(want), next, err)
		}
	})
}
