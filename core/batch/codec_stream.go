package batch

import (
	"fmt"
	"io"

	"odradek/core/assert"

	"github.com/klauspost/compress/gzip"
	"github.com/pierrec/lz4/v4"
)

// readStep is the number of bytes by which readBounded first grows its buffer. The buffer then
// doubles as data arrives, up to maxBytes+readStep, so a size declared in a header never determines
// an allocation.
const readStep = 16 << 10

// readBounded reads r to the end and appends the data to dst. It returns ErrTooLarge once it has
// read more than maxBytes.
func readBounded(dst []byte, r io.Reader, maxBytes int) ([]byte, error) {
	start := len(dst)
	for {
		if cap(dst)-len(dst) == 0 {
			growth := min(len(dst)+readStep, maxBytes-(len(dst)-start)+readStep)
			grown := make([]byte, len(dst), len(dst)+growth)
			copy(grown, dst)
			dst = grown
		}
		n, err := r.Read(dst[len(dst):cap(dst)])
		dst = dst[:len(dst)+n]
		if len(dst)-start > maxBytes {
			return dst, ErrTooLarge
		}
		if err == io.EOF {
			return dst, nil
		}
		if err != nil {
			return dst, fmt.Errorf("%w: %w", ErrCorrupt, err)
		}
	}
}

// appender is an io.WriteCloser that appends to a slice.
type appender struct{ bytes []byte }

// Write appends p. It cannot fail.
func (a *appender) Write(p []byte) (int, error) {
	a.bytes = append(a.bytes, p...)
	return len(p), nil
}

// Close implements io.Closer.
func (a *appender) Close() error { return nil }

// gzipLevel maps Kafka's levels, -1 for the default and 1 to 9, to the library's.
func gzipLevel(level int) int {
	if level == DefaultLevel || level == gzip.DefaultCompression {
		return gzip.DefaultCompression
	}
	return min(max(level, gzip.BestSpeed), gzip.BestCompression)
}

// compressGzip writes one gzip member, as Java's GZIPOutputStream does.
func (c *Codecs) compressGzip(dst []byte, level int, src []byte) []byte {
	out := &appender{dst}
	w := c.gzipTo(out, level)
	_, err := w.Write(src)
	assert.That(err == nil, "writing gzip to memory cannot fail")
	assert.That(w.Close() == nil, "closing gzip in memory cannot fail")
	return out.bytes
}

// gzipTo returns the cached writer for level, reset to write a new member to out.
func (c *Codecs) gzipTo(out *appender, level int) *gzip.Writer {
	level = gzipLevel(level)
	cached := &c.gzipWriters[max(level, 0)]
	if *cached == nil {
		writer, err := gzip.NewWriterLevel(out, level)
		assert.That(err == nil, "the gzip level is valid")
		*cached = writer
	} else {
		(*cached).Reset(out)
	}
	return *cached
}

// decompressGzip reads one or more concatenated gzip members.
func (c *Codecs) decompressGzip(dst, src []byte, maxBytes int) ([]byte, error) {
	input := &c.input
	input.Reset(src)
	if c.gzipReader == nil {
		c.gzipReader = new(gzip.Reader)
	}
	if err := c.gzipReader.Reset(input); err != nil {
		return dst, fmt.Errorf("%w: %w", ErrCorrupt, err)
	}
	return readBounded(dst, c.gzipReader, maxBytes)
}

// lz4DefaultLevel is Kafka's default for compression.lz4.level. It selects the fast compressor;
// every other level selects the high-compression one (KIP-390).
const lz4DefaultLevel = 9

// compressLZ4 writes one LZ4 frame with independent 64 KiB blocks and no content checksum. Kafka
// writes the same format, and every client can read it.
func (c *Codecs) compressLZ4(dst []byte, level int, src []byte) []byte {
	out := &appender{dst}
	w := c.lz4To(out, level)
	_, err := w.Write(src)
	assert.That(err == nil, "writing LZ4 to memory cannot fail")
	assert.That(w.Close() == nil, "closing LZ4 in memory cannot fail")
	return out.bytes
}

// lz4To returns the cached writer, reset to write a new frame to out.
func (c *Codecs) lz4To(out *appender, level int) *lz4.Writer {
	if c.lz4Writer == nil {
		c.lz4Writer = lz4.NewWriter(out)
	} else {
		c.lz4Writer.Reset(out)
	}
	err := c.lz4Writer.Apply(
		lz4.BlockSizeOption(lz4.Block64Kb),
		lz4.ChecksumOption(false),
		lz4.ConcurrencyOption(1),
		lz4.CompressionLevelOption(lz4Level(level)),
	)
	assert.That(err == nil, "the LZ4 writer options are valid")
	return c.lz4Writer
}

// lz4Level maps Kafka's levels, 1 to 17, to the library's: Fast and Level1 to Level9, which are
// powers of two.
func lz4Level(level int) lz4.CompressionLevel {
	if level == DefaultLevel || level == lz4DefaultLevel {
		return lz4.Fast
	}
	return lz4.Level1 << (min(max(level, 1), 9) - 1)
}

// reserveLZ4 makes room in c.plain for a whole block of the frame in src. The library then decodes
// straight into that buffer, instead of into its own, from which it would copy. Some clients
// declare 4 MiB blocks, so this pays only for a Codecs that is used many times.
func (c *Codecs) reserveLZ4(src []byte) {
	const descriptorAt = 5 // after the magic and the flags
	if len(src) > descriptorAt {
		blockBytes := 1 << (8 + 2*(src[descriptorAt]>>4&7))
		c.plain = grow(c.plain[:0], min(blockBytes, c.windowMax()))
	}
}

// decompressLZ4 reads LZ4 frames, with or without checksums and content size. The library also
// allocates a block buffer of up to 4 MiB, which does not count towards maxBytes.
func (c *Codecs) decompressLZ4(dst, src []byte, maxBytes int) ([]byte, error) {
	input := &c.input
	input.Reset(src)
	if c.lz4Reader == nil {
		c.lz4Reader = lz4.NewReader(input)
	} else {
		c.lz4Reader.Reset(input)
	}
	return readBounded(dst, c.lz4Reader, maxBytes)
}
