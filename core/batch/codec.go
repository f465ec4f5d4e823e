package batch

import (
	"errors"
	"fmt"

	"odradek/core/assert"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
)

// Codec is how a batch's records are compressed, as the attributes number it.
type Codec int8

// The codecs, under Kafka's numbers.
const (
	Uncompressed Codec = 0
	Gzip         Codec = 1
	Snappy       Codec = 2
	LZ4          Codec = 3
	Zstd         Codec = 4 // KIP-110
)

// ErrCodec is wrapped where a codec's number or name is not one of Kafka's.
var ErrCodec = errors.New("unknown compression codec")

// Valid reports whether c is a codec: the attributes have room for eight.
func (c Codec) Valid() bool { return c >= Uncompressed && c <= Zstd }

// String returns Kafka's name of the codec, as clients configure it.
func (c Codec) String() string {
	switch c {
	case Uncompressed:
		return "none"
	case Gzip:
		return "gzip"
	case Snappy:
		return "snappy"
	case LZ4:
		return "lz4"
	case Zstd:
		return "zstd"
	}
	return fmt.Sprintf("codec-%d", int8(c))
}

// ParseCodec reads what String writes; a topic's "uncompressed" is "none".
func ParseCodec(name string) (Codec, error) {
	switch name {
	case "none", "uncompressed":
		return Uncompressed, nil
	case "gzip":
		return Gzip, nil
	case "snappy":
		return Snappy, nil
	case "lz4":
		return LZ4, nil
	case "zstd":
		return Zstd, nil
	}
	return 0, fmt.Errorf("%w: %q; use none, gzip, snappy, lz4 or zstd", ErrCodec, name)
}

// DefaultLevel stands for each codec's own default level. No codec of Kafka's
// has a level 0 that means anything else. Snappy has no levels.
const DefaultLevel = 0

// DefaultDecompressedMax bounds what a batch may decompress to where the caller knows no
// better, in bytes: twice the longest record. It is no bound of memory, of which a window is
// enough, but of time: a mebibyte of zstd can become eight times as much.
const DefaultDecompressedMax = 4 << 30

// Codecs is the working memory of the codecs: what they would otherwise
// allocate each time. The zero value is ready. It belongs to one shard, and
// never affects what comes out: each call stands for itself.
type Codecs struct {
	gzipReader *gzip.Reader
	lz4Reader  *lz4.Reader
	lz4Writer  *lz4.Writer
	zstdReader *zstd.Decoder
	// The writers are by level, the default of gzip at 0. A new one costs megabytes, and the topics
	// of a shard have different levels.
	gzipWriters [gzip.BestCompression + 1]*gzip.Writer
	zstdWriters [zstd.SpeedBestCompression + 1]*zstd.Encoder
	// plain is where Validate and Outlines decompress to, chosen where a packer gathers what
	// it compresses.
	plain, chosen []byte
	// kept is where records are decompressed to that get memory of their own then, and built
	// where a Builder compresses to.
	kept, built []byte
	packed      packer
	// window is windowBytes if it is 0: tests have others.
	window int
}

// Compress appends src to dst, compressed as Kafka's clients expect it, by a valid codec that
// compresses. level is the codec's own, as Kafka's compression.*.level
// number it, or DefaultLevel; levels beyond the codec's range become the
// nearest one.
func (c *Codecs) Compress(dst []byte, codec Codec, level int, src []byte) []byte {
	switch codec {
	case Gzip:
		return c.compressGzip(dst, level, src)
	case Snappy:
		return compressSnappy(dst, src)
	case LZ4:
		return c.compressLZ4(dst, level, src)
	case Zstd:
		return c.compressZstd(dst, level, src)
	}
	assert.Unreachable("the compression codec is valid")
	return nil
}

// DecompressAll returns what src decompresses to, at most maxBytes. Errors: ErrTooLarge,
// ErrCorrupt, and ErrCodec for a codec that does not compress.
func (c *Codecs) DecompressAll(codec Codec, src []byte, maxBytes int) ([]byte, error) {
	return c.decompress(nil, codec, src, maxBytes)
}

// decompress appends what src decompresses to to dst. It never makes more than
// maxBytes of it, whatever src claims: ErrTooLarge. ErrCorrupt means that src is
// not what the codec writes, ErrCodec that no codec has that number.
func (c *Codecs) decompress(dst []byte, codec Codec, src []byte, maxBytes int) ([]byte, error) {
	switch codec {
	case Gzip:
		return c.decompressGzip(dst, src, maxBytes)
	case Snappy:
		return decompressSnappy(dst, src, maxBytes)
	case LZ4:
		return c.decompressLZ4(dst, src, maxBytes)
	case Zstd:
		return c.decompressZstd(dst, src, maxBytes)
	}
	return dst, ErrCodec
}
