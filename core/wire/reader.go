package wire

import (
	"encoding/binary"
	"errors"

	"odradek/core/kafka"
)

// ErrMalformed is returned for a request that does not match its API key and version: it is
// truncated, has an invalid length or count, or has a null where none is allowed. As in Kafka, the
// connection is closed.
var ErrMalformed = errors.New("malformed request")

// ErrTooLarge is returned for a request that exceeds a limit on the number of entries.
var ErrTooLarge = errors.New("request has too many entries")

// reader decodes Kafka's primitive types. A failure is sticky: it moves to the end of the data and
// later reads return zero, so callers check failed once at the end. Looping over the result of
// count is safe, because count fails if the remaining bytes cannot hold the elements.
type reader struct {
	data   []byte
	at     int
	failed bool
}

func (r *reader) fail() {
	r.failed = true
	r.at = len(r.data)
}

func (r *reader) left() int { return len(r.data) - r.at }

func (r *reader) int8() int8 {
	if r.at >= len(r.data) {
		r.fail()
		return 0
	}
	value := r.data[r.at]
	r.at++
	return int8(value)
}

func (r *reader) int16() int16 {
	if r.left() < 2 {
		r.fail()
		return 0
	}
	value := binary.BigEndian.Uint16(r.data[r.at:])
	r.at += 2
	return int16(value)
}

func (r *reader) int32() int32 {
	if r.left() < 4 {
		r.fail()
		return 0
	}
	value := binary.BigEndian.Uint32(r.data[r.at:])
	r.at += 4
	return int32(value)
}

func (r *reader) int64() int64 {
	if r.left() < 8 {
		r.fail()
		return 0
	}
	value := binary.BigEndian.Uint64(r.data[r.at:])
	r.at += 8
	return int64(value)
}

func (r *reader) topicID() (id kafka.TopicID) {
	if r.left() < len(id) {
		r.fail()
		return id
	}
	id = kafka.TopicID(r.data[r.at : r.at+len(id)])
	r.at += len(id)
	return id
}

// uvarint reads an unsigned varint of at most 32 bits.
func (r *reader) uvarint() uint32 {
	if r.at < len(r.data) && r.data[r.at] < 0x80 {
		value := r.data[r.at]
		r.at++
		return uint32(value)
	}
	return r.longUvarint()
}

func (r *reader) longUvarint() uint32 {
	var value uint32
	for shift := 0; shift < 35 && r.at < len(r.data); shift += 7 {
		piece := r.data[r.at]
		r.at++
		if shift == 28 && piece > 0x0f {
			break
		}
		value |= uint32(piece&0x7f) << shift
		if piece < 0x80 {
			return value
		}
	}
	r.fail()
	return 0
}

// span returns the next length bytes without copying, with their capacity clipped.
func (r *reader) span(length int) []byte {
	if length < 0 || length > r.left() {
		r.fail()
		return nil
	}
	from := r.at
	r.at += length
	return r.data[from:r.at:r.at]
}

// nullable is like span, but returns nil for a negative length. An empty value is non-nil.
func (r *reader) nullable(length int) []byte {
	if length < 0 {
		return nil
	}
	return r.span(length)
}

// length reads the length of bytes or of an array: -1 or less is null.
func (r *reader) length(flexible bool) int {
	if flexible {
		return int(r.uvarint()) - 1
	}
	return int(r.int32())
}

// TextBytesMax is the maximum length of a string in a request. It is the most that the int16 length
// of a classic (non-compact) string allows. Kafka applies the same limit to compact strings, since
// a longer string would not fit in a response or a record.
const TextBytesMax = 1<<15 - 1

// textLength reads the length of a string: -1 or less is null.
func (r *reader) textLength(flexible bool) int {
	if !flexible {
		return int(r.int16())
	}
	length := int(r.uvarint()) - 1
	if length > TextBytesMax {
		r.fail()
		return 0
	}
	return length
}

// text reads a string that must not be null: see DecodeText.
func (r *reader) text(flexible bool) []byte { return r.decoded(r.span(r.textLength(flexible))) }

// nullableText reads a string that may be null: see DecodeText.
func (r *reader) nullableText(flexible bool) []byte {
	return r.decoded(r.nullable(r.textLength(flexible)))
}

// decoded converts raw to valid UTF-8, and fails if replacement characters make the result longer
// than TextBytesMax. Kafka accepts such a string, but then cannot encode it in a response or a
// record.
func (r *reader) decoded(raw []byte) []byte {
	if isASCII(raw) {
		return raw
	}
	text := decodeText(raw)
	if len(text) > TextBytesMax {
		r.fail()
		return nil
	}
	return text
}

// topic reads a topic ID if byID is set, and a topic name otherwise.
func (r *reader) topic(byID, flexible bool) (name []byte, id kafka.TopicID) {
	if byID {
		return nil, r.topicID()
	}
	return r.text(flexible), id
}

// count reads the length of a non-null array whose elements take at least elementBytesMin each. It
// fails and returns 0 if the remaining bytes cannot hold them.
func (r *reader) count(flexible bool, elementBytesMin int) int {
	count := r.length(flexible)
	if count < 0 || count > r.left()/elementBytesMin {
		r.fail()
		return 0
	}
	return count
}

// skipTags skips a struct's tagged fields:
//
//	count:uvarint (tag:uvarint size:uvarint bytes[size])*
//
// Source: KIP-482.
func (r *reader) skipTags() {
	if r.at < len(r.data) && r.data[r.at] == 0 {
		r.at++
		return
	}
	r.skipTagsSlow()
}

func (r *reader) skipTagsSlow() {
	for count := r.uvarint(); count > 0 && !r.failed; count-- {
		r.uvarint()
		r.span(int(r.uvarint()))
	}
}
