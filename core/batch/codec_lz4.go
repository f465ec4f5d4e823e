package batch

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"math"

	"odradek/core/assert"

	"github.com/pierrec/lz4/v4"
)

// Kafka's clients send one LZ4 frame of independent blocks, without a dictionary. This package
// calls that a standard frame. Its integers are little-endian, and its checksums are XXH32:
//
//	magic             uint32
//	flags             byte
//	block size        byte     64 KiB to 4 MiB, after decompression
//	content size      uint64   optional
//	header checksum   byte     of the three fields above
//	blocks: length    uint32
//	        data
//	        checksum  uint32   optional, of the data as stored
//	end mark          uint32   0
//	content checksum  uint32   optional, of the decompressed blocks
//
// The content checksum is ignored, as in Kafka. It costs as much as decompression, and the batch's
// CRC covers the frame. The library's reader cannot skip it, so lz4Reader walks the frame, and the
// library only decodes its blocks.
const (
	lz4Magic = 0x184d2204
	// lz4HeaderSize excludes the content size.
	lz4HeaderSize = 7

	lz4Version1        = 0x40
	lz4Independent     = 0x20
	lz4BlockChecksums  = 0x10
	lz4ContentSize     = 0x08
	lz4ContentChecksum = 0x04

	// lz4StoredBlock is set in the length of an uncompressed block.
	lz4StoredBlock = 1 << 31
)

const (
	// lz4ExpansionMax bounds the compression ratio of a block: a byte adds at most 255 to a match.
	lz4ExpansionMax = 255
	// lz4ExpansionUsual is a ratio that few blocks exceed.
	lz4ExpansionUsual = 4
)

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

// decompressLZ4 reads a standard frame or, unless c is strict, any LZ4 frames. A corrupt block that
// is long enough to exceed maxBytes may be reported as ErrTooLarge.
func (c *Codecs) decompressLZ4(dst, src []byte, maxBytes int) ([]byte, error) {
	frame, isStandard := parseLZ4(src)
	if !isStandard {
		if c.strict {
			return dst, fmt.Errorf("%w: not one LZ4 frame of independent blocks", ErrCorrupt)
		}
		return readBounded(dst, lz4.NewReader(bytes.NewReader(src)), maxBytes)
	}
	start := len(dst)
	for {
		var err error
		dst, err = frame.appendBlock(dst, maxBytes-(len(dst)-start))
		switch {
		case err == io.EOF:
			return dst, nil
		case err == ErrTooLarge:
			return dst, err
		case err != nil:
			return dst, fmt.Errorf("%w: %w", ErrCorrupt, err)
		}
	}
}

// streamLZ4 returns a streaming decoder for src.
func streamLZ4(src []byte) io.Reader {
	if frame, isStandard := parseLZ4(src); isStandard {
		return &frame
	}
	return lz4.NewReader(bytes.NewReader(src))
}

// lz4Reader decompresses a standard frame, one block at a time.
type lz4Reader struct {
	// blocks holds the remaining blocks. parseLZ4 has checked their lengths.
	blocks []byte
	// blockBytesMax limits each block, before and after decompression.
	blockBytesMax int
	// checksumSize is the size of a block's checksum, or 0 if it has none.
	checksumSize int
	// contentSize is the declared size, or 0 if it is unknown. decoded is the size so far.
	contentSize, decoded uint64
	// memory holds the current block of Read, and rest is its unread part.
	memory, rest []byte
}

// parseLZ4 returns a reader if src is exactly one standard frame, with a valid header.
func parseLZ4(src []byte) (r lz4Reader, isStandard bool) {
	if len(src) < lz4HeaderSize || binary.LittleEndian.Uint32(src) != lz4Magic {
		return r, false
	}
	flags := src[4]
	if flags&^(lz4BlockChecksums|lz4ContentSize|lz4ContentChecksum) != lz4Version1|lz4Independent {
		return r, false
	}
	switch blockSize := src[5]; blockSize {
	case 0x40, 0x50, 0x60, 0x70:
		r.blockBytesMax = 1 << (8 + 2*(blockSize>>4))
	default:
		return r, false
	}
	optional := func(flag byte, size int) int {
		if flags&flag == 0 {
			return 0
		}
		return size
	}
	blocksAt := lz4HeaderSize + optional(lz4ContentSize, 8)
	endMarkAt := len(src) - optional(lz4ContentChecksum, 4) - 4
	if endMarkAt < blocksAt || binary.LittleEndian.Uint32(src[endMarkAt:]) != 0 {
		return r, false
	}
	if checksumAt := blocksAt - 1; src[checksumAt] != byte(xxh32(src[4:checksumAt])>>8) {
		return r, false
	}
	if flags&lz4ContentSize != 0 {
		r.contentSize = binary.LittleEndian.Uint64(src[6:])
	}
	r.checksumSize = optional(lz4BlockChecksums, 4)
	r.blocks = src[blocksAt:endMarkAt]
	return r, r.hasValidLengths()
}

// hasValidLengths reports whether r.blocks consists of whole blocks, none empty or too large.
func (r *lz4Reader) hasValidLengths() bool {
	rest := r.blocks
	for len(rest) >= 4 {
		length := int(binary.LittleEndian.Uint32(rest) &^ lz4StoredBlock)
		if length == 0 || length > r.blockBytesMax || 4+length+r.checksumSize > len(rest) {
			return false
		}
		rest = rest[4+length+r.checksumSize:]
	}
	return len(rest) == 0
}

// Read implements io.Reader.
func (r *lz4Reader) Read(p []byte) (int, error) {
	for len(r.rest) == 0 {
		var err error
		r.memory, err = r.appendBlock(r.memory[:0], math.MaxInt)
		if err != nil {
			return 0, err
		}
		r.rest = r.memory
	}
	n := copy(p, r.rest)
	r.rest = r.rest[n:]
	return n, nil
}

// appendBlock decompresses the next block and appends it to dst. It returns io.EOF after the last
// block, and ErrTooLarge if the block needs more than maxBytes.
func (r *lz4Reader) appendBlock(dst []byte, maxBytes int) (out []byte, err error) {
	if len(r.blocks) == 0 {
		if r.contentSize != 0 && r.contentSize != r.decoded {
			return dst, lz4.ErrInvalidContentSize
		}
		return dst, io.EOF
	}
	length := binary.LittleEndian.Uint32(r.blocks)
	end := 4 + int(length&^lz4StoredBlock)
	data := r.blocks[4:end]
	if r.checksumSize > 0 && xxh32(data) != binary.LittleEndian.Uint32(r.blocks[end:]) {
		return dst, lz4.ErrInvalidBlockChecksum
	}
	r.blocks = r.blocks[end+r.checksumSize:]
	if length&lz4StoredBlock != 0 {
		if len(data) > maxBytes {
			return dst, ErrTooLarge
		}
		out = append(grow(dst, len(data)), data...)
	} else {
		bound := min(r.blockBytesMax, lz4ExpansionMax*len(data))
		out, err = decodeLZ4Block(dst, data, min(bound, maxBytes))
		if err != nil && bound > maxBytes {
			return dst, ErrTooLarge // the library does not distinguish this from corruption
		}
	}
	r.decoded += uint64(len(out) - len(dst))
	return out, err
}

// decodeLZ4Block decompresses a block to at most maxBytes, and appends it to dst.
//
// A block does not record its decompressed size, and some clients declare 4 MiB blocks for every
// batch. So it is decoded into the free capacity of dst, and again into a larger buffer if that
// fails.
func decodeLZ4Block(dst, block []byte, maxBytes int) ([]byte, error) {
	wanted := lz4ExpansionUsual * len(block)
	for {
		dst = grow(dst, min(wanted, maxBytes))
		free := min(cap(dst)-len(dst), maxBytes)
		n, err := lz4.UncompressBlock(block, dst[len(dst):len(dst)+free])
		if err == nil {
			return dst[:len(dst)+n], nil
		}
		if free == maxBytes {
			return dst, err
		}
		wanted = 4 * free
	}
}
