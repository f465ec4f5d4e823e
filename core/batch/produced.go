package batch

import (
	"encoding/binary"
	"fmt"
)

// Our LZ4 and snappy decoders accept extensions that Kafka's Java client cannot read. One such
// batch would stop every Java consumer of its partition, so Produce rejects them, as Kafka does.
// Stored batches are still read with those extensions.

// openProduced is like open, for a batch from a producer.
func (c *Codecs) openProduced(b Batch, bytesMax int64) plain {
	if b.Codec() == LZ4 && !isStandardLZ4(b.RecordBytes()) {
		return plain{err: fmt.Errorf("%w: not one LZ4 frame of independent blocks", ErrCorrupt)}
	}
	c.strict = true
	p := c.open(b, false, bytesMax)
	c.strict = false
	return p
}

// The fields of an LZ4 frame. The flags are in the byte after the magic.
const (
	lz4Magic           = 0x184d2204
	lz4HeaderSize      = 7
	lz4Version1        = 0x40
	lz4Independent     = 0x20
	lz4BlockChecksums  = 0x10
	lz4ContentSize     = 0x08
	lz4ContentChecksum = 0x04
	// lz4StoredBlock is set in the size of an uncompressed block.
	lz4StoredBlock = 1 << 31
)

// isStandardLZ4 reports whether src is exactly one frame, with independent blocks and without a
// dictionary. The decoder checks the rest.
func isStandardLZ4(src []byte) bool {
	if len(src) < lz4HeaderSize || binary.LittleEndian.Uint32(src) != lz4Magic {
		return false
	}
	flags := src[4]
	if flags&^(lz4BlockChecksums|lz4ContentSize|lz4ContentChecksum) != lz4Version1|lz4Independent {
		return false
	}
	optional := func(flag byte, size int64) int64 {
		if flags&flag == 0 {
			return 0
		}
		return size
	}
	end := int64(len(src)) - optional(lz4ContentChecksum, 4)
	for at := lz4HeaderSize + optional(lz4ContentSize, 8); at+4 <= end; {
		size := binary.LittleEndian.Uint32(src[at:]) &^ lz4StoredBlock
		at += 4
		if size == 0 {
			return at == end
		}
		at += int64(size) + optional(lz4BlockChecksums, 4)
	}
	return false
}
