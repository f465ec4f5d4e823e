package rawfetch

import (
	"bytes"
	"errors"
	"math"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/core/batch"
)

// Decompressor returns kgo's default decompressor, except that it ignores the content checksum of
// an LZ4 frame. Brokers and Java's consumer ignore it too, so a log can contain a wrong one. Like
// the default, it is safe for concurrent use and limits a batch to 2 GiB.
func Decompressor() kgo.Decompressor { return lenient{kgo.DefaultDecompressor()} }

// A zstd frame starts with zstdMagic. kgo copies its whole output for each frame, so that a batch
// of 400 KB can take minutes and 10 GB. The broker's decoder, which allocates once, therefore
// reads a batch that may have more than zstdFramesMax frames. Producers write one.
const (
	zstdMagic     = "\x28\xb5\x2f\xfd"
	zstdFramesMax = 2
)

// lenient retries an LZ4 batch that strict rejects with the broker's decoder.
type lenient struct{ strict kgo.Decompressor }

// Decompress implements kgo.Decompressor.
func (l lenient) Decompress(src []byte, codec kgo.CompressionCodecType) ([]byte, error) {
	if codec == kgo.CodecZstd && bytes.Count(src, []byte(zstdMagic)) > zstdFramesMax {
		return new(batch.Codecs).DecompressAll(batch.Zstd, src, math.MaxInt32)
	}
	plain, err := l.strict.Decompress(src, codec)
	if err == nil || codec != kgo.CodecLz4 || errors.Is(err, kgo.ErrMaxDecompress) {
		return plain, err
	}
	return new(batch.Codecs).DecompressAll(batch.LZ4, src, math.MaxInt32)
}
