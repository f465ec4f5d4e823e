package batch

import (
	"bytes"
	"errors"
	"fmt"

	"odradek/core/assert"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
)

// Codec is a compression codec, numbered as in the batch attributes.
type Codec int8

// Kafka's compression codecs.
const (
	Uncompressed Codec = 0
	Gzip         Codec = 1
	Snappy       Codec = 2
	LZ4          Codec = 3
	Zstd         Codec = 4 // KIP-110
)

// ErrCodec is wrapped by errors for an unknown codec number or name.
var ErrCodec = errors.New("unknown compression codec")

// Valid reports whether c is a known codec. The attributes can encode eight values.
func (c Codec) Valid() bool { return c >= Uncompressed && c <= Zstd }

// String returns the codec's name in a client's compression.type.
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

// ParseCodec is the inverse of String. It also accepts "uncompressed", the topic setting for
// "none".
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

// DefaultLevel selects the codec's default compression level. No Kafka codec uses 0 for a level of
// its own. Snappy has no levels.
const DefaultLevel = 0

// DefaultDecompressedMax is the default limit on a batch's decompressed size, in bytes: twice the
// largest possible record. Records are decompressed piece by piece (see plain.go), so this bounds
// CPU time, not memory. Without it, 1 MiB of zstd could expand to 32 GiB.
const DefaultDecompressedMax = 4 << 30

// Codecs holds reusable scratch memory for compression and decompression. The zero value is ready
// to use. It belongs to one shard. Results never depend on earlier calls.
type Codecs struct {
	// gzipInput is the source of gzipReader, which decodes a bytes.Buffer without copying it.
	gzipInput  bytes.Buffer
	gzipReader *gzip.Reader
	lz4Writer  *lz4.Writer
	zstdReader *zstd.Decoder
	// Writers are cached by level, with gzip's default at index 0. A new writer costs megabytes, and
	// the topics of a shard may use different levels.
	gzipWriters [gzip.BestCompression + 1]*gzip.Writer
	zstdWriters [zstd.SpeedBestCompression + 1]*zstd.Encoder
	// plain is the decompression buffer of Validate and Outlines. pending buffers the uncompressed
	// records of a new batch until the packer (packer.go) compresses them.
	plain, pending []byte
	// kept is the decompression buffer for records that are then copied for the caller to retain.
	// built is a Builder's compression buffer.
	kept, built []byte
	packed      packer
	// strict is set while openProduced runs.
	strict bool
	// window, if not 0, replaces the constant windowBytes. Only tests set it.
	window int
}

// Compress compresses src in the format that Kafka clients expect, and appends it to dst. codec
// must be valid and not Uncompressed. level is DefaultLevel or a value of Kafka's
// compression.*.level, and is clamped to the codec's range.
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

// DecompressAll decompresses src to at most maxBytes. It fails with ErrTooLarge, with ErrCorrupt,
// or with ErrCodec if codec is Uncompressed or unknown.
func (c *Codecs) DecompressAll(codec Codec, src []byte, maxBytes int) ([]byte, error) {
	return c.decompress(nil, codec, src, maxBytes)
}

// decompress decompresses src and appends it to dst. It returns ErrTooLarge if the output exceeds
// maxBytes, whatever size src declares, ErrCorrupt if src is malformed, and ErrCodec if codec is
// Uncompressed or unknown.
func (c *Codecs) decompress(dst []byte, codec Codec, src []byte, maxBytes int) ([]byte, error) {
	switch codec {
	case Gzip:
		return c.decompressGzip(dst, src, maxBytes)
	case Snappy:
		return c.snappyDecoder().decompress(dst, src, maxBytes)
	case LZ4:
		return c.decompressLZ4(dst, src, maxBytes)
	case Zstd:
		return c.decompressZstd(dst, src, maxBytes)
	}
	return dst, ErrCodec
}
