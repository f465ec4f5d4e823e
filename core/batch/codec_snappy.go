package batch

import (
	"encoding/binary"
	"fmt"
	"io"
	"math"

	reference "github.com/golang/snappy"
	"github.com/klauspost/compress/snappy"
)

// Kafka's Java client frames snappy as the xerial library does; librdkafka and others send one bare
// snappy block. This package reads both forms, and writes the framed one:
//
//	 0 magic    8 bytes   82 'S' 'N' 'A' 'P' 'P' 'Y' 00
//	 8 version  int32     1
//	12 compat   int32     1, the oldest version that can read it
//	16 blocks:  length    int32, of the compressed bytes that follow
//	            block     one bare snappy block
const (
	xerialMagic      = "\x82SNAPPY\x00"
	xerialHeaderSize = 16
	xerialVersion    = 1
	// xerialBlockSize is the uncompressed size of a block. It is the xerial library's default, so
	// every reader supports it.
	xerialBlockSize = 32 << 10
)

// snappyExpansionMax bounds the compression ratio of a snappy block: a 64-byte copy takes 3 bytes.
// A block that declares a higher ratio is rejected before anything is allocated.
const snappyExpansionMax = 22

// compressSnappy writes the xerial form.
func compressSnappy(dst, src []byte) []byte {
	dst = appendXerialHeader(dst)
	for len(src) > 0 {
		block := src[:min(len(src), xerialBlockSize)]
		src = src[len(block):]
		dst = appendXerialBlock(dst, block)
	}
	return dst
}

func appendXerialHeader(dst []byte) []byte {
	dst = append(dst, xerialMagic...)
	dst = binary.BigEndian.AppendUint32(dst, xerialVersion)
	return binary.BigEndian.AppendUint32(dst, xerialVersion)
}

// appendXerialBlock uses the reference encoder, whose output is the same on every platform. That of
// klauspost/compress differs between assembly and Go, which would change simulated runs.
func appendXerialBlock(dst, block []byte) []byte {
	lengthAt := len(dst)
	dst = grow(append(dst, 0, 0, 0, 0), reference.MaxEncodedLen(len(block)))
	encoded := reference.Encode(dst[lengthAt+4:cap(dst)], block)
	binary.BigEndian.PutUint32(dst[lengthAt:], uint32(len(encoded)))
	return dst[:lengthAt+4+len(encoded)]
}

// snappyWriter compresses its input into the xerial form, one block at a time.
type snappyWriter struct {
	out         *appender
	block       []byte
	wroteHeader bool
}

// Write implements io.Writer. It cannot fail.
func (w *snappyWriter) Write(p []byte) (int, error) {
	for rest := p; len(rest) > 0; {
		n := min(len(rest), xerialBlockSize-len(w.block))
		w.block, rest = append(w.block, rest[:n]...), rest[n:]
		if len(w.block) == xerialBlockSize {
			w.flush()
		}
	}
	return len(p), nil
}

func (w *snappyWriter) flush() {
	if !w.wroteHeader {
		w.wroteHeader, w.out.bytes = true, appendXerialHeader(w.out.bytes)
	}
	if len(w.block) > 0 {
		w.out.bytes, w.block = appendXerialBlock(w.out.bytes, w.block), w.block[:0]
	}
}

// Close writes the last block.
func (w *snappyWriter) Close() error {
	w.flush()
	return nil
}

// isXerial reports whether src has the framed form.
func isXerial(src []byte) bool {
	return len(src) >= xerialHeaderSize && string(src[:len(xerialMagic)]) == xerialMagic
}

// snappyDecoder decodes one bare block.
type snappyDecoder func(dst, src []byte) ([]byte, error)

// snappyDecoder returns the faster decoder, which also accepts S2, unless c is strict.
func (c *Codecs) snappyDecoder() snappyDecoder {
	if c.strict {
		return reference.Decode
	}
	return snappy.Decode
}

// decompress decompresses xerial-framed data or a bare block, and appends it to dst.
func (decode snappyDecoder) decompress(dst, src []byte, maxBytes int) ([]byte, error) {
	if !isXerial(src) {
		return decode.block(dst, src, maxBytes)
	}
	start := len(dst)
	for src = src[xerialHeaderSize:]; len(src) > 0; {
		block, rest, err := cutXerialBlock(src)
		if err == nil {
			dst, err = decode.block(dst, block, maxBytes-(len(dst)-start))
		}
		if err != nil {
			return dst, err
		}
		src = rest
	}
	return dst, nil
}

// cutXerialBlock splits off the first block of the framed form.
func cutXerialBlock(src []byte) (block, rest []byte, err error) {
	if len(src) < 4 {
		return nil, nil, fmt.Errorf("%w: snappy block without a length", ErrCorrupt)
	}
	length := int64(int32(binary.BigEndian.Uint32(src)))
	src = src[4:]
	if length < 0 || length > int64(len(src)) {
		return nil, nil, fmt.Errorf("%w: snappy block length is %d, but %d bytes remain", ErrCorrupt,
			length, len(src))
	}
	return src[:length], src[length:], nil
}

// snappyReader decompresses xerial-framed data or a bare block, one block at a time. A block can
// refer back to any part of itself, so it is held in memory whole: at most snappyExpansionMax times
// its compressed size.
type snappyReader struct {
	decode snappyDecoder
	src    []byte
	framed bool
	// memory holds the current decompressed block, and rest is its unread part.
	memory, rest []byte
}

func newSnappyReader(decode snappyDecoder, src []byte) *snappyReader {
	if isXerial(src) {
		return &snappyReader{decode: decode, src: src[xerialHeaderSize:], framed: true}
	}
	return &snappyReader{decode: decode, src: src}
}

// Read implements io.Reader.
func (r *snappyReader) Read(p []byte) (int, error) {
	for len(r.rest) == 0 {
		if len(r.src) == 0 {
			return 0, io.EOF
		}
		block, rest := r.src, []byte(nil)
		var err error
		if r.framed {
			block, rest, err = cutXerialBlock(r.src)
		}
		if err == nil {
			r.memory, err = r.decode.block(r.memory[:0], block, math.MaxInt)
		}
		if err != nil {
			return 0, err
		}
		r.src, r.rest = rest, r.memory
	}
	n := copy(p, r.rest)
	r.rest = r.rest[n:]
	return n, nil
}

// block decompresses one bare block and appends it to dst.
func (decode snappyDecoder) block(dst, src []byte, maxBytes int) ([]byte, error) {
	size, err := snappy.DecodedLen(src)
	if err != nil {
		return dst, fmt.Errorf("%w: %w", ErrCorrupt, err)
	}
	if size > maxBytes {
		return dst, ErrTooLarge
	}
	if size > snappyExpansionMax*len(src) {
		return dst, fmt.Errorf("%w: snappy block of %d bytes declares a decompressed size of %d",
			ErrCorrupt, len(src), size)
	}
	dst = grow(dst, size)
	decoded, err := decode(dst[len(dst):len(dst)+size:len(dst)+size], src)
	if err != nil {
		return dst, fmt.Errorf("%w: %w", ErrCorrupt, err)
	}
	return dst[:len(dst)+len(decoded)], nil
}

// grow returns dst with capacity for n more bytes. It exceeds plainKeptMax only if it must, because
// a larger buffer is not reused.
func grow(dst []byte, n int) []byte {
	if cap(dst)-len(dst) >= n {
		return dst
	}
	capacity := 2*len(dst) + n
	if len(dst)+n <= plainKeptMax {
		capacity = min(capacity, plainKeptMax)
	}
	grown := make([]byte, len(dst), capacity)
	copy(grown, dst)
	return grown
}
