package batch

import (
	"crypto/sha256"
	"fmt"
)

// Outline is what is to be known of a record to decide whether it stays: where it is, its
// key, and whether it has a value.
type Outline struct {
	// Key aliases what the Outlines walk on; nil is null. Of a key beyond keyBytesMax it is
	// the first bytes and a digest of all: equal where the keys are.
	Key []byte
	// OffsetDelta and TimestampDelta are as in Record.
	TimestampDelta int64
	OffsetDelta    int32
	// Tombstone is set if the value is null.
	Tombstone bool
	// from and to say where the record is among the plain bytes.
	from, to int64
}

// Outlines walks the outlines of one batch's records, some at a time:
//
//	outlines := b.Outlines(codecs, batch.DefaultDecompressedMax)
//	for some := outlines.Next(block[:]); len(some) > 0; some = outlines.Next(block[:]) {
//		use(some)
//	}
//	if err := outlines.Err(); err != nil { ...
//
// It reads some ten bytes of a record, and neither its value nor its headers.
type Outlines struct {
	plain plain
	// at is how much of the window belongs to the last block.
	at   int
	left int32
	err  error
	// all are the records if the window has them all, else nil.
	all []byte
}

// Outlines starts a walk. Compressed records are decompressed into the codecs' memory, to
// decompressedMax bytes at the most: the walk, and what it yields, lasts until that is used
// for something else.
func (b Batch) Outlines(codecs *Codecs, decompressedMax int) Outlines {
	o := Outlines{left: b.RecordCount()}
	if o.left == 0 {
		o.plain.window = b.RecordBytes()
		return o
	}
	o.plain = codecs.open(b, false, int64(decompressedMax))
	if o.plain.err != nil {
		return Outlines{err: o.plain.err}
	}
	if o.plain.whole() {
		o.all = o.plain.window
		if o.left < 0 || int64(o.left)*recordMin > int64(len(o.all)) {
			return Outlines{err: fmt.Errorf("%w: %d records in %d bytes", ErrCorrupt, o.left, len(o.all))}
		}
	}
	return o
}

// Next fills block with the outlines of the next records, and returns the part of it that
// it has filled: none at the end, and where something is not a record: see Err. They are
// valid until the next call.
func (o *Outlines) Next(block []Outline) []Outline {
	p := &o.plain
	p.pass(o.at)
	o.at = 0
	n := 0
	for ; n < len(block) && o.left > 0; n++ {
		size := block[n].read(p.window[o.at:])
		if size == 0 {
			if n == 0 && block[0].readLong(p) {
				o.left--
				n++
			} else if n == 0 {
				o.fail("invalid record")
			}
			return block[:n]
		}
		block[n].from = p.passed + int64(o.at)
		o.at += size
		block[n].to = p.passed + int64(o.at)
		o.left--
	}
	if n == 0 && o.err == nil && (o.left < 0 || p.have(1) || p.err != nil) {
		o.fail("trailing bytes")
	}
	return block[:n]
}

// fail ends the walk.
func (o *Outlines) fail(what string) {
	o.left = 0
	if o.err = o.plain.err; o.err == nil {
		o.err = fmt.Errorf("%w: %w: %s at %d", ErrCorrupt, errRecord, what, o.plain.passed)
	}
}

// keyBytesMax is up to which length an outline has the key itself, in bytes. A key may be as
// long as all the records, which need not be in memory at once.
const keyBytesMax = 64 << 10

// readLong reads and passes the next record, of which not all may be in the window. Its key
// has memory of its own.
func (o *Outline) readLong(p *plain) bool {
	o.from = p.passed
	c, ok := p.body()
	if !ok {
		return false
	}
	c.int8()
	o.TimestampDelta, o.OffsetDelta = c.varint64(), c.varint32()
	o.Key = nil
	if length := c.varint32(); length >= 0 {
		o.Key = c.longKey(int(length))
	}
	o.Tombstone = c.skip() < 0
	c.bad = c.bad || c.size() == 0 // the headers' number follows
	c.skipBytes(c.size())
	c.leave()
	o.to = p.passed
	return !c.bad
}

// longKey reads a key of so many bytes, of which not all may be in the window.
func (c *cursor) longKey(length int) []byte {
	key, digest := []byte{}, sha256.New()
	for left := length; left > 0 && !c.bad; {
		if len(c.b) == 0 && c.rest > 0 {
			c.refill()
		}
		some := c.b[:min(left, len(c.b))]
		c.bad = c.bad || len(some) == 0
		c.b, left = c.b[len(some):], left-len(some)
		key = append(key, some[:min(len(some), keyBytesMax-len(key))]...)
		if length > keyBytesMax {
			digest.Write(some)
		}
	}
	if length > keyBytesMax {
		return digest.Sum(key)
	}
	return key
}

// Err says why the walk ended early, or is nil: it wraps ErrCorrupt, ErrTooLarge or ErrCodec.
func (o *Outlines) Err() error { return o.err }

// read reads the outline of the first record of b, and returns the record's size: 0 if that
// is none.
func (o *Outline) read(b []byte) (size int) {
	length, n := varint32(b)
	end := n + int(length)
	if n == 0 || length < recordMin-1 || end > len(b) {
		return 0
	}
	body := b[n+1 : end] // behind the attributes
	timestamp, n := varint64(body)
	if n == 0 {
		return 0
	}
	body = body[n:]
	offset, n := varint32(body)
	if n == 0 {
		return 0
	}
	body = body[n:]
	key, n := varint32(body)
	if n == 0 || int(key) > min(len(body)-n, keyBytesMax) {
		return 0 // or readLong's
	}
	o.Key, body = nil, body[n:]
	if key >= 0 {
		o.Key, body = body[:key:key], body[key:]
	}
	value, n := varint32(body)
	if n == 0 || n+int(max(value, 0)) >= len(body) { // the headers' number follows
		return 0
	}
	o.TimestampDelta, o.OffsetDelta, o.Tombstone = timestamp, offset, value < 0
	return end
}
