package batch_test

import (
	"crypto/sha256"
	"fmt"
	"testing"

	"odradek/core/batch"
)

// Simulated runs depend on the compressed bytes. If an upgrade of a library changes them, the
// recorded seeds must be found again. `make same-hashes` runs this test on other platforms.
func TestCompressedBytesArePinned(t *testing.T) {
	var text []byte
	for i := uint32(0); len(text) < 140_000; i++ {
		text = fmt.Appendf(text, `{"order":%d,"customer":"%x"}`, i, (i*2654435761)>>(i%24))
	}
	var codecs batch.Codecs
	for _, test := range []struct {
		codec  batch.Codec
		levels []int
		want   string
	}{
		{batch.Gzip, []int{batch.DefaultLevel, 1, 2, 3, 4, 6, 7, 8, 9}, "394d6c9b2eb069ee"},
		{batch.Snappy, []int{batch.DefaultLevel}, "545ad55de64f22c4"},
		{batch.LZ4, []int{batch.DefaultLevel, 1, 17}, "dc9624f30a4c2751"},
		{batch.Zstd, []int{batch.DefaultLevel, 1, 7, 22}, "b6f896cc351f6bff"},
	} {
		var all []byte
		for _, level := range test.levels {
			for _, size := range []int{20, 300, 3000, 10_000, len(text)} {
				all = codecs.Compress(all, test.codec, level, text[:size])
			}
		}
		if got := fmt.Sprintf("%.8x", sha256.Sum256(all)); got != test.want {
			t.Errorf("%v: got %s, want %s", test.codec, got, test.want)
		}
	}
}
