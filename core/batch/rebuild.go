package batch

import (
	"encoding/binary"

	"odradek/core/assert"
)

// rebuild makes a batch of the same records, numbered without gaps and
// compressed with target: nil if that is larger than the topic allows. size is
// that of the records without compression, which were surveyed, and s is what was
// found. The batch has memory of its own.
func (c *Codecs) rebuild(b Batch, size int64, s *survey, target Codec, r *Rules) Batch {
	h := b.header()
	h.attributes = h.attributes&knownFlags&^codecMask | Attributes(target)
	h.maxTimestamp = s.maxTimestamp
	level := r.Level
	if r.Compression == ProducerCompression {
		// The topic names no codec, so it has no level for this one either.
		level = DefaultLevel
	}
	room := make([]byte, HeaderSize, HeaderSize+min(size, rebuildAtOnceMax))
	w := c.packer(room, target, level, size, r.MaxMessageBytes)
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

// asNumbered has copyRecord leave a record its offset delta.
const asNumbered = -1

// copyRecord copies the next record to w, with a timestamp that is relative to a base which
// is so much earlier, and with number as its offset delta. All else in it stays byte by byte.
func (p *plain) copyRecord(w *packer, shift int64, number int32) error {
	p.have(recordHeadMax)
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
	if number != asNumbered {
		offset = number
	}
	timestamp += shift
	b := binary.AppendVarint(w.head[:0], int64(1+varintSize(timestamp)+varintSize(int64(offset))+tail))
	b = append(b, attributes)
	b = binary.AppendVarint(b, timestamp)
	b = binary.AppendVarint(b, int64(offset))
	if _, err := w.Write(b); err != nil {
		return err
	}
	p.pass(at + 1 + n + m)
	return p.copyTo(w, int64(tail))
}
