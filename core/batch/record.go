package batch

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
)

// Header is one of a record's headers: free-form, ordered, keys may repeat.
// Source: KIP-82.
type Header struct {
	Key string
	// Value is nil for a null value.
	Value []byte
}

// Record is a decoded record. Its offset and timestamp are relative to the batch header;
// Batch.Offset and Batch.Timestamp return the absolute values.
//
//	length          varint   of all that follows
//	attributes      int8     none is defined
//	timestampDelta  varlong  from the batch's baseTimestamp
//	offsetDelta     varint   from the batch's baseOffset
//	keyLength       varint   -1: null, then the key
//	valueLength     varint   -1: null, then the value
//	headerCount     varint
//	headers:        keyLength varint, key; valueLength varint (-1: null), value
type Record struct {
	OffsetDelta    int32
	TimestampDelta int64
	// Key and Value alias the decoded buffer. nil means null, which differs from empty.
	Key, Value []byte
	Headers    []Header
	// Attributes is unused: Kafka defines no record flags.
	Attributes int8
}

// headersMax limits the headers of one record. Kafka has no such limit, but a 2-byte header takes
// 40 bytes when decoded, and real records have far fewer.
const headersMax = 1 << 16

// recordMin is the minimum record size, including the length: seven 1-byte fields.
const recordMin = 7

// errRecord reports a record that cannot be parsed.
var errRecord = errors.New("malformed record")

// recordFrame splits off the first record in b. body excludes the length prefix.
func recordFrame(b []byte) (body, rest []byte, err error) {
	length, n := varint32(b)
	if n == 0 || length < recordMin-1 || int64(length) > int64(len(b)-n) {
		return nil, nil, fmt.Errorf("%w: %w: invalid length with %d bytes remaining", ErrCorrupt,
			errRecord, len(b))
	}
	end := n + int(length)
	return b[n:end:end], b[end:], nil
}

// cursor reads a record's body. A failure is sticky, so the caller can read all fields and check
// bad once at the end.
type cursor struct {
	b   []byte
	bad bool
	// If the record's body extends beyond b, from is the reader that supplies the remainder, and rest
	// is the remainder's length in bytes. taken is len(b) just after the last refill.
	from  *plain
	rest  int64
	taken int
}

// refill loads the next part of a record that extends beyond b.
func (c *cursor) refill() {
	left := int64(len(c.b)) + c.rest
	c.commit()
	p := c.from
	for int64(len(p.window)) < min(left, binary.MaxVarintLen64) && p.fill() {
	}
	c.taken = int(min(left, int64(len(p.window))))
	c.b, c.rest = p.window[:c.taken], left-int64(c.taken)
	if c.taken == 0 {
		c.bad, c.rest = true, 0
	}
}

// commit consumes from c.from the bytes that the cursor has read.
func (c *cursor) commit() {
	c.from.consume(c.taken - len(c.b))
	c.b, c.taken = nil, 0
}

// size returns the number of unread bytes.
func (c *cursor) size() int { return len(c.b) + int(c.rest) }

func (c *cursor) int8() int8 {
	if c.rest > 0 && len(c.b) == 0 {
		c.refill()
	}
	if c.bad || len(c.b) == 0 {
		c.bad = true
		return 0
	}
	v := int8(c.b[0])
	c.b = c.b[1:]
	return v
}

func (c *cursor) varint32() int32 {
	if c.rest > 0 && len(c.b) < binary.MaxVarintLen64 {
		c.refill()
	}
	v, n := varint32(c.b)
	c.advance(n)
	return v
}

func (c *cursor) varint64() int64 {
	if c.rest > 0 && len(c.b) < binary.MaxVarintLen64 {
		c.refill()
	}
	v, n := varint64(c.b)
	c.advance(n)
	return v
}

func (c *cursor) advance(n int) {
	if n == 0 {
		c.bad, c.b = true, nil
		return
	}
	c.b = c.b[n:]
}

// skip reads a length and skips that many bytes. As in Kafka, any negative length means null; skip
// returns -1 for it.
func (c *cursor) skip() (length int32) {
	length = max(c.varint32(), -1)
	c.skipBytes(int(length))
	return length
}

func (c *cursor) skipBytes(n int) {
	for n > len(c.b) {
		n -= len(c.b)
		c.b = c.b[len(c.b):]
		if c.rest == 0 || c.bad {
			c.bad = true
			return
		}
		c.refill()
	}
	c.b = c.b[max(n, 0):]
}

// bytes reads a length and that many bytes. As in Kafka, any negative length means null.
func (c *cursor) bytes() []byte {
	length := c.varint32()
	if length < 0 {
		return nil
	}
	if int64(length) > int64(len(c.b)) {
		c.bad, c.b = true, nil
		return nil
	}
	v := c.b[:length:length]
	c.b = c.b[length:]
	return v
}

// headerKey reads a header's key, which cannot be null.
func (c *cursor) headerKey() []byte {
	key := c.bytes()
	if key == nil {
		c.bad = true
	}
	return key
}

// decodeRecord reads a record's body. The result aliases it.
func decodeRecord(body []byte) (Record, error) {
	c := cursor{b: body}
	r := Record{
		Attributes:     c.int8(),
		TimestampDelta: c.varint64(),
		OffsetDelta:    c.varint32(),
		Key:            c.bytes(),
		Value:          c.bytes(),
	}
	count := c.varint32()
	// Reject a header count that cannot fit in the remaining bytes: a header takes at least 2.
	if c.bad || count < 0 || int64(count)*2 > int64(len(c.b)) {
		return Record{}, fmt.Errorf("%w: %w: invalid field before the headers", ErrCorrupt, errRecord)
	}
	if count > headersMax {
		return Record{}, fmt.Errorf("%w: %d headers in a record", ErrTooLarge, count)
	}
	if count > 0 {
		r.Headers = make([]Header, count)
	}
	for i := range r.Headers {
		r.Headers[i] = Header{Key: string(c.headerKey()), Value: c.bytes()}
	}
	if c.bad || len(c.b) != 0 {
		return Record{}, fmt.Errorf("%w: %w: invalid headers or trailing bytes", ErrCorrupt, errRecord)
	}
	return r, nil
}

// appendRecord appends r, including its length prefix.
func appendRecord(dst []byte, r Record) []byte {
	dst = binary.AppendVarint(dst, int64(recordBodySize(r)))
	dst = append(dst, byte(r.Attributes))
	dst = binary.AppendVarint(dst, r.TimestampDelta)
	dst = binary.AppendVarint(dst, int64(r.OffsetDelta))
	dst = appendNullable(dst, r.Key)
	dst = appendNullable(dst, r.Value)
	dst = binary.AppendVarint(dst, int64(len(r.Headers)))
	for _, h := range r.Headers {
		dst = binary.AppendVarint(dst, int64(len(h.Key)))
		dst = append(dst, h.Key...)
		dst = appendNullable(dst, h.Value)
	}
	return dst
}

func appendNullable(dst, v []byte) []byte {
	if v == nil {
		return binary.AppendVarint(dst, -1)
	}
	dst = binary.AppendVarint(dst, int64(len(v)))
	return append(dst, v...)
}

// recordBodySize returns the encoded size of r without its length prefix.
func recordBodySize(r Record) int {
	size := 1 + varintSize(r.TimestampDelta) + varintSize(int64(r.OffsetDelta)) +
		nullableSize(r.Key) + nullableSize(r.Value) + varintSize(int64(len(r.Headers)))
	for _, h := range r.Headers {
		size += varintSize(int64(len(h.Key))) + len(h.Key) + nullableSize(h.Value)
	}
	return size
}

func nullableSize(v []byte) int {
	if v == nil {
		return varintSize(-1)
	}
	return varintSize(int64(len(v))) + len(v)
}

// recordsMax is the maximum size of a batch's records, in bytes. The batch's length field is an
// int32, and also counts the header.
const recordsMax = math.MaxInt32 - HeaderSize
