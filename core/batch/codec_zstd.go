package batch

import (
	"bytes"
	"fmt"
	"io"

	"odradek/core/assert"

	"github.com/klauspost/compress/zstd"
)

// zstdWindowMax is the largest window that a frame may declare, in bytes. It is libzstd's default
// limit. A Java producer at level 22 declares a window this large even for a small batch. Only the
// streaming decoder allocates the window; decompressZstd does not.
const zstdWindowMax = 128 << 20

// zstdDefaultLevel is Kafka's default for compression.zstd.level. Source: KIP-390.
const zstdDefaultLevel = 3

// zstdBlockMax is the maximum decompressed size of a block, in bytes (RFC 8878, 3.1.1.2.4).
const zstdBlockMax = 128 << 10

// zstdWholeBlocksMax is the most blocks of a produced batch that are decompressed all at once. A
// block of 16 bytes can take 5 µs, because it has its own tables. Encoders write far fewer blocks.
const zstdWholeBlocksMax = 1024

// zstdSlack is spare capacity after the output, which lets the library copy in whole words.
const zstdSlack = 64

// compressZstd writes one zstd frame without a checksum: the batch has its own.
func (c *Codecs) compressZstd(dst []byte, level int, src []byte) []byte {
	return c.zstdEncoder(level).EncodeAll(src, dst)
}

// zstdEncoder returns the cached encoder for level.
func (c *Codecs) zstdEncoder(level int) *zstd.Encoder {
	if level == DefaultLevel {
		level = zstdDefaultLevel
	}
	// The library's higher efforts are too slow for a shard.
	effort := min(zstd.EncoderLevelFromZstd(level), zstd.SpeedBestCompression)
	if c.zstdWriters[effort] == nil {
		writer, err := zstd.NewWriter(nil,
			zstd.WithEncoderConcurrency(1), // start no goroutines
			zstd.WithEncoderLevel(effort),
			zstd.WithEncoderCRC(false),
			zstd.WithLowerEncoderMem(true),
			zstd.WithZeroFrames(true))
		assert.That(err == nil, "the zstd writer options are valid")
		c.zstdWriters[effort] = writer
	}
	return c.zstdWriters[effort]
}

// streamZstd returns a streaming decoder for src. The decoder allocates the frame's window, up to
// zstdWindowMax, so it is not cached.
func streamZstd(src []byte) io.Reader {
	reader, err := zstd.NewReader(bytes.NewReader(src),
		zstd.WithDecoderConcurrency(1), // start no goroutines
		zstd.WithDecoderLowmem(true),
		zstd.WithDecoderMaxWindow(zstdWindowMax))
	assert.That(err == nil, "the zstd reader options are valid")
	return reader
}

// decompressZstd decompresses zstd frames, with or without a declared content size. It allocates
// the output buffer in advance, for the smaller of zstdSizeBound and maxBytes, and longer
// output is an error. If zstdSizeBound exceeds maxBytes, any decoding failure is reported
// as ErrTooLarge. So are more than zstdWholeBlocksMax blocks if c is strict, which makes Validate
// stream or defer the batch.
func (c *Codecs) decompressZstd(dst, src []byte, maxBytes int) ([]byte, error) {
	if c.zstdReader == nil {
		reader, err := zstd.NewReader(nil,
			zstd.WithDecoderConcurrency(1), // start no goroutines
			zstd.WithDecoderLowmem(true),
			zstd.WithDecoderMaxWindow(zstdWindowMax),
			zstd.WithDecodeAllCapLimit(true))
		assert.That(err == nil, "the zstd reader options are valid")
		c.zstdReader = reader
	}
	bound, blocks, err := zstdSizeBound(src)
	if err != nil {
		return dst, err
	}
	if c.strict && blocks > zstdWholeBlocksMax {
		return dst, ErrTooLarge
	}
	capacity := min(bound, maxBytes)
	dst = grow(dst, capacity+zstdSlack)
	start := len(dst)
	out, err := c.zstdReader.DecodeAll(src, dst[start:start:start+capacity+zstdSlack])
	switch {
	case err == nil && len(out) <= capacity:
		if len(out) > 0 && &out[0] != &dst[:start+1][start] {
			// The library decoded into a buffer of its own instead of dst.
			copy(dst[start:start+len(out)], out)
		}
		return dst[:start+len(out)], nil
	case bound > maxBytes:
		return dst, ErrTooLarge
	case err == nil:
		return dst, fmt.Errorf("%w: zstd frames decompress to more than their declared size", ErrCorrupt)
	}
	return dst, fmt.Errorf("%w: %w", ErrCorrupt, err)
}

// zstdSizeBound returns an upper bound on the decompressed size of src, and the number of blocks.
// It reads only the block headers:
//
//	23                3 2     1    0
//	+------------------+------+------+
//	|       size       | type | last |   3 bytes, little-endian
//	+------------------+------+------+
//
//	type          stored bytes  decompressed bytes
//	0 raw         size          size
//	1 RLE         1             size
//	2 compressed  size          at most 128 KiB
//	3 reserved
func zstdSizeBound(src []byte) (total, blocks int, err error) {
	for len(src) > 0 {
		var frame zstd.Header
		rest, err := frame.DecodeAndStrip(src)
		if err != nil {
			return 0, 0, fmt.Errorf("%w: %w", ErrCorrupt, err)
		}
		if frame.Skippable {
			if uint64(frame.SkippableSize) > uint64(len(rest)) {
				return 0, 0, fmt.Errorf("%w: skippable zstd frame is truncated", ErrCorrupt)
			}
			src = rest[frame.SkippableSize:]
			continue
		}
		size, count, rest, ok := zstdBlocks(src[frame.HeaderSize:])
		if frame.HasCheckSum {
			ok = ok && len(rest) >= 4
			rest = rest[min(4, len(rest)):]
		}
		if !ok || frame.HasFCS && frame.FrameContentSize > uint64(size) {
			return 0, 0, fmt.Errorf("%w: zstd frame is truncated or declares an invalid content size",
				ErrCorrupt)
		}
		if frame.HasFCS {
			size = int(frame.FrameContentSize)
		}
		total += size
		blocks += count
		src = rest
	}
	return total, blocks, nil
}

// zstdBlocks returns the size bound and the count of one frame's blocks, and the bytes after them.
func zstdBlocks(b []byte) (size, count int, rest []byte, ok bool) {
	for last := false; !last; {
		if len(b) < 3 {
			return 0, 0, nil, false
		}
		head := int(b[0]) | int(b[1])<<8 | int(b[2])<<16
		b = b[3:]
		last = head&1 != 0
		kind, stored := head>>1&3, head>>3
		decoded := stored
		switch kind {
		case 1:
			stored = 1
		case 2:
			decoded = zstdBlockMax
		case 3:
			return 0, 0, nil, false
		}
		if decoded > zstdBlockMax || stored > len(b) {
			return 0, 0, nil, false
		}
		b = b[stored:]
		size += decoded
		count++
	}
	return size, count, b, true
}
