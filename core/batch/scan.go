package batch

import (
	"encoding/binary"

	"odradek/core/kafka"
)

// scanResult summarises a batch's records. It is computed without decoding them.
type scanResult struct {
	// minTimestamp and maxTimestamp bound the timestamps of the records that have one. As in Kafka,
	// maxTimestamp is at least kafka.NoTimestamp.
	minTimestamp, maxTimestamp kafka.Timestamp
	// dense is set if the offset deltas are 0, 1, 2 ...
	dense bool
	// keyed is set if every record has a key.
	keyed bool
}

// scanner computes a scanResult incrementally from uncompressed records.
type scanner struct {
	scanResult
	records []byte
	// at is the position of the next record, and seen counts the records before it.
	at   int
	seen int32
	// base and count are the header's base timestamp and record count.
	base  kafka.Timestamp
	count int32
	// stuck is set if the next record is malformed or incomplete.
	stuck bool
}

// begin starts a scan of plain, the uncompressed records of b. The header is not trusted.
func (s *scanner) begin(b Batch, plain []byte) {
	s.records, s.base, s.count = plain, b.BaseTimestamp(), b.RecordCount()
	s.scanResult = scanResult{minTimestamp: noneSeen, maxTimestamp: kafka.NoTimestamp,
		dense: true, keyed: true}
}

// walk scans the remaining records that start before byte position end of s.records. It reads about
// 10 bytes of each record.
func (s *scanner) walk(end int) {
	// Copy the scanner's fields to local variables, which stay in registers, so that reading a record
	// does not wait for a memory store to *s.
	found, rest, seen := s.scanResult, s.records[s.at:], s.seen
	for left := len(s.records) - end; seen < s.count && len(rest) > left; seen++ {
		shape := fastShape(rest)
		if shape.size == 0 {
			shape = slowShape(rest)
		}
		if shape.size == 0 {
			s.stuck = true
			break
		}
		// This is scanner.add, inlined by hand: taking the address of found would force it into memory.
		timestamp := s.base + kafka.Timestamp(shape.timestampDelta)
		if timestamp != kafka.NoTimestamp {
			found.minTimestamp = min(found.minTimestamp, timestamp)
			found.maxTimestamp = max(found.maxTimestamp, timestamp)
		}
		found.dense = found.dense && shape.offsetDelta == seen
		found.keyed = found.keyed && shape.keyed
		rest = rest[shape.size:]
	}
	s.scanResult, s.at, s.seen = found, len(s.records)-len(rest), seen
}

// add includes one record in the result.
func (s *scanner) add(record shape) {
	timestamp := s.base + kafka.Timestamp(record.timestampDelta)
	if timestamp != kafka.NoTimestamp {
		s.minTimestamp = min(s.minTimestamp, timestamp)
		s.maxTimestamp = max(s.maxTimestamp, timestamp)
	}
	s.dense = s.dense && record.offsetDelta == s.seen
	s.keyed = s.keyed && record.keyed
	s.seen++
}

// scanAll scans all records of p. A record that extends beyond p.window, the bytes in memory, is
// read in parts.
func (s *scanner) scanAll(p *plain) {
	for s.seen < s.count && p.ensure(1) {
		s.records, s.at = p.window, 0
		s.walk(len(p.window))
		p.consume(s.at)
		if !s.stuck {
			continue
		}
		record := p.shape()
		if record.size == 0 {
			break
		}
		s.add(record)
		s.stuck = false
	}
	p.ensure(1)
	s.records, s.at = p.window, 0
	s.stuck = s.stuck || p.err != nil
}

// wellFormed finishes the scan. It reports whether all records are well-formed, their number
// matches the header, and no bytes follow them.
func (s *scanner) wellFormed() bool {
	if s.minTimestamp == noneSeen {
		s.minTimestamp = kafka.NoTimestamp
	}
	return !s.stuck && s.seen == s.count && s.at == len(s.records)
}

// noneSeen is the value of minTimestamp until the scan finds a timestamp.
const noneSeen kafka.Timestamp = 1<<63 - 1

// shape holds the fields of a record that a scan needs.
type shape struct {
	// size includes the length prefix. It is 0 for a malformed record.
	size           int
	timestampDelta int64
	offsetDelta    int32
	keyed          bool
}

// fastShape parses the first record in b in the common case: no varint longer than 3 bytes, and
// enough bytes left for 8-byte loads. Otherwise it returns size 0, and the caller falls back to
// slowShape.
func fastShape(b []byte) shape {
	if len(b) < 24 {
		return shape{}
	}
	length, n := shortVarint(binary.LittleEndian.Uint64(b))
	end := n + length
	if n == 0 || length < recordMin-1 || end > len(b) {
		return shape{}
	}
	word := binary.LittleEndian.Uint64(b[n+1:]) // skip the attributes
	delta, deltaSize := shortVarint(word)
	offset, offsetSize := shortVarint(word >> (8 * deltaSize & 63))
	at := n + 1 + deltaSize + offsetSize
	if deltaSize == 0 || offsetSize == 0 || at+8 > len(b) {
		return shape{}
	}
	key, keySize := shortVarint(binary.LittleEndian.Uint64(b[at:]))
	at += keySize + max(key, 0)
	if keySize == 0 || at+8 > len(b) {
		return shape{}
	}
	value, valueSize := shortVarint(binary.LittleEndian.Uint64(b[at:]))
	at += valueSize + max(value, 0)
	if valueSize == 0 || at >= end {
		return shape{}
	}
	hasNoHeaders := at+1 == end && b[at] == 0
	if !hasNoHeaders && endOfHeaders(b, at) != end {
		return shape{}
	}
	return shape{size: end, timestampDelta: int64(delta), offsetDelta: int32(offset), keyed: key >= 0}
}

// endOfHeaders returns the position after the header count at b[at] and its headers. It returns -1
// if they are malformed, or outside the common case of fastShape.
func endOfHeaders(b []byte, at int) int {
	count := b[at]
	if count&0x81 != 0 { // longer than a byte, or negative
		return -1
	}
	at++
	// A header is a key and a value, so the zigzag encoding of the count is the number of fields.
	for field := range count {
		if at+8 > len(b) {
			return -1
		}
		length, n := shortVarint(binary.LittleEndian.Uint64(b[at:]))
		if isKey := field%2 == 0; n == 0 || length < 0 && isKey {
			return -1
		}
		at += n + max(length, 0)
	}
	return at
}

// shortVarint decodes a zigzag varint of at most 3 bytes from the low end of word. n is the
// varint's size, or 0 if the varint is longer than 3 bytes. Branching is faster here than
// branch-free code: varint sizes repeat from record to record, so the CPU predicts them and can
// start on the next record early.
func shortVarint(word uint64) (v, n int) {
	u := uint32(word)
	switch {
	case u&0x80 == 0:
		u, n = u&0x7f, 1
	case u&0x8000 == 0:
		u, n = u&0x7f|u>>1&0x3f80, 2
	case u&0x800000 == 0:
		u, n = u&0x7f|u>>1&0x3f80|u>>2&0x1fc000, 3
	default:
		return 0, 0
	}
	return int(u>>1) ^ -int(u&1), n
}

// slowShape parses the first record in b in the general case.
func slowShape(b []byte) shape {
	body, rest, err := recordFrame(b)
	if err != nil {
		return shape{}
	}
	c := cursor{b: body}
	s, _, _ := readShape(&c)
	if s.size != 0 {
		s.size = len(b) - len(rest)
	}
	return s
}

// readShape parses a record's body. It also returns the key and value lengths, -1 for null. s.size
// excludes the length prefix.
func readShape(c *cursor) (s shape, keyBytes, valueBytes int32) {
	s.size = c.size()
	c.int8()
	s.timestampDelta, s.offsetDelta = c.varint64(), c.varint32()
	keyBytes, valueBytes = c.skip(), c.skip()
	s.keyed = keyBytes >= 0
	if !c.skipHeaders() {
		return shape{}, 0, 0
	}
	return s, keyBytes, valueBytes
}

// skipHeaders passes a record's headers. It reports whether the record is well-formed, and ends
// with them.
func (c *cursor) skipHeaders() bool {
	headers := c.varint32()
	if c.bad || headers < 0 || int64(headers)*2 > int64(c.size()) {
		return false
	}
	for range headers {
		if c.skip() < 0 { // a header's key cannot be null
			return false
		}
		c.skip()
		if c.bad {
			return false
		}
	}
	return c.size() == 0
}
