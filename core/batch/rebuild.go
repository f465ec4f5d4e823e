package batch

import (
	"encoding/binary"

	"odradek/core/assert"
)

// rebuild copies b into a new batch with consecutive offsets, compressed with target. It returns
// nil if the result exceeds max.message.bytes. size is the uncompressed size of the records, and s
// is the result of scanning them.
func (c *Codecs) rebuild(b Batch, size int64, s *scanResult, target Codec, r *Rules) Batch {
	h := b.header()
	h.attributes = h.attributes&knownFlags&^codecMask | Attributes(target)
	h.maxTimestamp = s.maxTimestamp
	level := r.Level
	if r.Compression == ProducerCompression {
		// The topic sets no codec, so the topic's compression level does not apply.
		level = DefaultLevel
	}
	buf := make([]byte, HeaderSize, HeaderSize+min(size, rebuildAtOnceMax))
	w := c.packer(buf, target, level, size, r.MaxMessageBytes)
	records := c.open(b, false, r.DecompressedMax)
	var err error
	if s.dense {
		err = records.copyTo(w, size)
	} else {
		for i := int32(0); i < h.recordCount && err == nil; i++ {
			err = records.copyRecord(w, 0, i)
		}
	}
	packed := w.finish()
	if err != nil || packed == nil {
		assert.That(packed == nil, "validated records can be copied")
		return nil
	}
	return assemble(h, packed)
}

// keepOffsetDelta makes copyRecord leave the offset delta unchanged.
const keepOffsetDelta = -1

// copyRecord copies the next record to w. It adds shift to the timestamp delta and sets the offset
// delta to offsetDelta. The other fields are copied unchanged.
func (p *plain) copyRecord(w *packer, shift int64, offsetDelta int32) error {
	p.ensure(recordHeadMax)
	length, at := varint32(p.window)
	if at == 0 || int(length) < recordMin-1 || at == len(p.window) {
		return ErrCorrupt
	}
	attributes := p.window[at]
	timestamp, n := varint64(p.window[at+1:])
	offset, m := varint32(p.window[at+1+n:])
	if n == 0 || m == 0 {
		return ErrCorrupt
	}
	tail := int(length) - 1 - n - m
	if offsetDelta != keepOffsetDelta {
		offset = offsetDelta
	}
	timestamp += shift
	b := binary.AppendVarint(w.head[:0], int64(1+varintSize(timestamp)+varintSize(int64(offset))+tail))
	b = append(b, attributes)
	b = binary.AppendVarint(b, timestamp)
	b = binary.AppendVarint(b, int64(offset))
	if _, err := w.Write(b); err != nil {
		return err
	}
	p.consume(at + 1 + n + m)
	return p.copyTo(w, int64(tail))
}
