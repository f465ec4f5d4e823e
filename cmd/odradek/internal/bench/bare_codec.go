package bench

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/snappy"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"

	"odradek/core/batch"
)

// plainBytesMax is the most that a batch may hold after decompression.
const plainBytesMax = 16 << 20

var errFrame = errors.New("truncated or unsupported frame")

// decompressionCost returns the CPU seconds that it takes to decompress all the batches once.
func decompressionCost(batches []batch.Batch) (float64, error) {
	d, err := newDecoders()
	if err != nil {
		return 0, err
	}
	defer d.zstd.Close()
	return cpuSeconds(func() error {
		for _, b := range batches {
			codec := b.Attributes().Codec()
			if _, err := d.decode(codec, b[batch.HeaderSize:]); err != nil {
				return fmt.Errorf("decompress the %v batch at offset %d: %w", codec, b.BaseOffset(), err)
			}
		}
		return nil
	})
}

// decoders holds the state that the libraries reuse. Each method returns a part of plain.
type decoders struct {
	plain  []byte
	source bytes.Reader
	gzip   gzip.Reader
	zstd   *zstd.Decoder
}

func newDecoders() (*decoders, error) {
	decoder, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1))
	return &decoders{plain: make([]byte, plainBytesMax), zstd: decoder}, err
}

func (d *decoders) decode(codec batch.Codec, src []byte) ([]byte, error) {
	switch codec {
	case batch.Uncompressed: // a client does not compress a batch that would grow
		return src, nil
	case batch.Gzip:
		return d.decodeGzip(src)
	case batch.Snappy:
		return d.decodeSnappy(src)
	case batch.LZ4:
		return d.decodeLZ4(src)
	case batch.Zstd:
		return d.decodeZstd(src)
	}
	return nil, batch.ErrCodec
}

func (d *decoders) decodeGzip(src []byte) ([]byte, error) {
	d.source.Reset(src)
	if err := d.gzip.Reset(&d.source); err != nil {
		return nil, err
	}
	for size := 0; size < len(d.plain); {
		n, err := d.gzip.Read(d.plain[size:])
		size += n
		if err == io.EOF {
			return d.plain[:size], nil
		}
		if err != nil {
			return nil, err
		}
	}
	return nil, io.ErrShortBuffer
}

func (d *decoders) decodeZstd(src []byte) ([]byte, error) {
	return d.zstd.DecodeAll(src, d.plain[:0])
}

// decodeSnappy decodes a single block, or the framing of Java's library:
//
//	"\x82SNAPPY\x00" | versions, 8 bytes | { length uint32, big-endian | block }
func (d *decoders) decodeSnappy(src []byte) ([]byte, error) {
	const headerBytes = 16
	if len(src) < headerBytes || string(src[:8]) != "\x82SNAPPY\x00" {
		return snappy.Decode(d.plain, src)
	}
	plain := d.plain[:0]
	for src = src[headerBytes:]; len(src) >= 4; {
		end := 4 + int(binary.BigEndian.Uint32(src))
		if end > len(src) {
			break
		}
		block, err := snappy.Decode(d.plain[len(plain):], src[4:end])
		if err != nil || len(plain)+len(block) > len(d.plain) {
			return nil, errors.Join(errFrame, err)
		}
		plain = plain[:len(plain)+len(block)]
		src = src[end:]
	}
	if len(src) > 0 {
		return nil, errFrame
	}
	return plain, nil
}

// decodeLZ4 decodes the blocks of a frame as franz-go writes it: they are independent and have no
// checksums. It does not verify the frame's own checksum.
//
//	magic, 4 bytes | flags | block size | header checksum | { length uint32 | block } | 0 uint32
func (d *decoders) decodeLZ4(src []byte) ([]byte, error) {
	const (
		headerBytes     = 7
		wantedFlags     = 0x60 // version 1, independent blocks
		contentChecksum = 0x04
		stored          = 1 << 31 // in a length: the block is not compressed
	)
	if len(src) < headerBytes || src[4]&^contentChecksum != wantedFlags {
		return nil, errFrame
	}
	size := 0
	for src = src[headerBytes:]; len(src) >= 4; {
		length := binary.LittleEndian.Uint32(src)
		end := 4 + int(length&^stored)
		switch {
		case length == 0:
			return d.plain[:size], nil
		case end > len(src):
			return nil, errFrame
		case length&stored != 0:
			size += copy(d.plain[size:], src[4:end])
		default:
			n, err := lz4.UncompressBlock(src[4:end], d.plain[size:])
			if err != nil {
				return nil, err
			}
			size += n
		}
		src = src[end:]
	}
	return nil, errFrame
}
