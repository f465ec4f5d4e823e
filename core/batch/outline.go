package batch

import (
	"crypto/sha256"
	"fmt"
)

// Outline holds the parts of a record that compaction needs: its position, its key and whether it
// is a tombstone.
type Outline struct {
	// Key aliases the iterator's buffer, and is nil for a null key. A key longer than keyBytesMax is
	// replaced by its prefix and a digest, which preserves equality.
	Key []byte
	// OffsetDelta and TimestampDelta are as in Record.
	TimestampDelta int64
	OffsetDelta    int32
	// Tombstone is set if the value is null.
	Tombstone bool
	// from and to are the record's byte range in the uncompressed records.
	from, to int64
}

// Outlines iterates over the outlines of a batch's records, a block at a time:
//
//	outlines := b.Outlines(codecs, batch.DefaultDecompressedMax)
//	for some := outlines.Next(block[:]); len(some) > 0; some = outlines.Next(block[:]) {
//		use(some)
//	}
//	if err := outlines.Err(); err != nil { ...
//
// It checks the records as it goes, without reading their values. The offsets of the outlines
// ascend, and are within those of the batch. A malformed batch (see trust.go) can yield some
// outlines before its error.
type Outlines struct {
	plain plain
	// at is the number of bytes at the start of plain.window that the last call to Next parsed. The
	// next call consumes them.
	at   int
	left int32
	// previous is the offset delta of the latest outline, and last is the highest of the batch.
	previous, last int32
	err            error
	// all holds the uncompressed records if they fit in memory at once, in plain.window. Otherwise it
	// is nil.
	all []byte
}

// Outlines returns an iterator over the batch's outlines. It decompresses at most decompressedMax
// bytes into codecs, so the iterator and its results are valid only until codecs is next used.
func (b Batch) Outlines(codecs *Codecs, decompressedMax int) Outlines {
	o := Outlines{left: b.RecordCount(), previous: -1, last: b.LastOffsetDelta()}
	if o.left == 0 {
		o.plain.window = b.RecordBytes() // a batch emptied by compaction has nothing to decompress
	} else {
		o.plain = codecs.open(b, false, int64(decompressedMax))
	}
	if o.plain.whole() {
		o.all = o.plain.window
	}
	return o
}

// Next fills block with the next outlines and returns the filled part, which is valid until the
// next call. The result is empty at the end or after an error; see Err.
func (o *Outlines) Next(block []Outline) []Outline {
	if o.err != nil {
		return nil
	}
	block, o.err = o.parse(block)
	for i := range block {
		if o.err = checkOrder(o.previous, block[i].OffsetDelta, o.last); o.err != nil {
			return block[:i]
		}
		o.previous = block[i].OffsetDelta
	}
	return block
}

// parse is like Next, but does not check the offsets.
func (o *Outlines) parse(block []Outline) ([]Outline, error) {
	p := &o.plain
	p.consume(o.at)
	o.at = 0
	if o.left <= 0 {
		if o.left < 0 || p.ensure(1) {
			return nil, fmt.Errorf("%w: bytes after the last record", ErrCorrupt)
		}
		return nil, p.err
	}
	n := 0
	for ; n < len(block) && o.left > 0; n++ {
		size := block[n].read(p.window[o.at:])
		if size == 0 {
			break
		}
		block[n].from = p.consumed + int64(o.at)
		o.at += size
		block[n].to = p.consumed + int64(o.at)
		o.left--
	}
	if n > 0 {
		return block[:n], nil
	}
	// readLong moves the window, so it must not follow outlines whose keys are in it.
	if !block[0].readLong(p) {
		return nil, p.recordError()
	}
	o.left--
	return block[:1], nil
}

// Finish checks the remaining records, and returns Err.
func (o *Outlines) Finish() error {
	var block [16]Outline
	for len(o.Next(block[:])) > 0 {
	}
	return o.err
}

// BeginsKeyless reports whether the first record has no key, which shows that compaction has not
// processed the batch. It is false for a malformed batch, which compaction retains with all its
// records, and for one that decompresses to more than LargeRecordBytes.
func (b Batch) BeginsKeyless() bool {
	var block [1]Outline
	outlines := b.Outlines(new(Codecs), LargeRecordBytes)
	return len(outlines.Next(block[:])) == 1 && block[0].Key == nil && outlines.Finish() == nil
}

// keyBytesMax is the longest key that an outline holds in full, in bytes. A key can be as large as
// the whole decompressed batch, which may not fit in memory.
const keyBytesMax = 64 << 10

// readLong consumes the next record from p and sets o to its outline, with a copy of the key.
// Unlike read, it handles a record that extends beyond p.window. It returns false if the record is
// malformed.
func (o *Outline) readLong(p *plain) bool {
	o.from = p.consumed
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
	ok = c.skipHeaders()
	c.commit()
	o.to = p.consumed
	return ok
}

// longKey reads a key of the given length, which may extend beyond c.b. For a key longer than
// keyBytesMax, it returns the first keyBytesMax bytes followed by the whole key's SHA-256.
func (c *cursor) longKey(length int) []byte {
	key, digest := []byte{}, sha256.New()
	for left := length; left > 0 && !c.bad; {
		if len(c.b) == 0 && c.rest > 0 {
			c.refill()
		}
		chunk := c.b[:min(left, len(c.b))]
		c.bad = c.bad || len(chunk) == 0
		c.b, left = c.b[len(chunk):], left-len(chunk)
		key = append(key, chunk[:min(len(chunk), keyBytesMax-len(key))]...)
		if length > keyBytesMax {
			digest.Write(chunk)
		}
	}
	if length > keyBytesMax {
		return digest.Sum(key)
	}
	return key
}

// Err returns the error that stopped the iteration, if any. It wraps ErrCorrupt, ErrTooLarge or
// ErrCodec.
func (o *Outlines) Err() error { return o.err }

// read parses the first record in b into o and returns the record's size. It returns 0 if the
// record is malformed, extends beyond b, or has a key longer than keyBytesMax.
func (o *Outline) read(b []byte) (size int) {
	length, n := varint32(b)
	end := n + int(length)
	if n == 0 || length < recordMin-1 || end > len(b) {
		return 0
	}
	body := b[n+1 : end] // skip the attributes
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
		return 0 // malformed, or the key is long enough to need readLong
	}
	o.Key, body = nil, body[n:]
	if key >= 0 {
		o.Key, body = body[:key:key], body[key:]
	}
	value, n := varint32(body)
	// a valid record has a header count after the value
	if n == 0 || n+int(max(value, 0)) >= len(body) {
		return 0
	}
	headersAt := end - len(body) + n + int(max(value, 0))
	if endOfHeaders(b, headersAt) != end && slowShape(b).size == 0 {
		return 0
	}
	o.TimestampDelta, o.OffsetDelta, o.Tombstone = timestamp, offset, value < 0
	return end
}
