package fields

import (
	"encoding/binary"
	"errors"
	"slices"

	"odradek/core/assert"
	"odradek/core/wire"
)

// Decoding errors.
var (
	errShort  = errors.New("truncated field")
	errVarint = errors.New("varint too long")
	errLength = errors.New("length exceeds the remaining bytes")
	errNull   = errors.New("non-nullable field is null")
	errBool   = errors.New("a boolean is neither 0 nor 1")
)

// Coder reads or writes a sequence of fields. Its methods take a pointer to each value. A read
// error is sticky, so the caller can process all fields and check Err once at the end. A writer
// never stores through those pointers, so other goroutines may read the values meanwhile.
type Coder struct {
	// Compact selects compact lengths and tagged fields (KIP-482).
	Compact bool
	// bytes holds the unread input or the output so far.
	bytes   []byte
	writing bool
	err     error
}

// Reader returns a Coder that reads fields from bytes.
func Reader(bytes []byte) Coder { return Coder{bytes: bytes} }

// Writer returns a Coder that appends fields to dst.
func Writer(dst []byte) Coder { return Coder{bytes: dst, writing: true} }

// Writing reports whether c is a writer. When reading, a record may need to set defaults first.
func (c *Coder) Writing() bool { return c.writing }

// Bytes returns a reader's unread input, or a writer's dst with the output appended.
func (c *Coder) Bytes() []byte { return c.bytes }

// Err returns the first read error.
func (c *Coder) Err() error { return c.err }

func (c *Coder) fail(err error) {
	if c.err == nil {
		c.err = err
	}
	c.bytes = nil
}

// take consumes n bytes of input.
func (c *Coder) take(n int) []byte {
	if c.err != nil || n < 0 || len(c.bytes) < n {
		c.fail(errShort)
		return nil
	}
	taken := c.bytes[:n]
	c.bytes = c.bytes[n:]
	return taken
}

// Uvarint reads an unsigned varint of at most 32 bits.
func (c *Coder) Uvarint() uint64 {
	if c.err != nil {
		return 0
	}
	value, n := binary.Uvarint(c.bytes)
	if n == 0 {
		c.fail(errShort)
		return 0
	}
	if n < 0 || value > 1<<32-1 {
		c.fail(errVarint)
		return 0
	}
	c.bytes = c.bytes[n:]
	return value
}

func (c *Coder) putUvarint(value int) { c.bytes = binary.AppendUvarint(c.bytes, uint64(value)) }

// Bool reads or writes a boolean as one byte, 0 or 1.
func (c *Coder) Bool(value *bool) {
	var raw int8
	if *value {
		raw = 1
	}
	Int8(c, &raw)
	if c.writing {
		return
	}
	if raw != 0 && raw != 1 {
		c.fail(errBool)
	}
	*value = raw == 1
}

// Int8 reads or writes an 8-bit integer.
func Int8[T ~int8](c *Coder, value *T) {
	if c.writing {
		c.bytes = append(c.bytes, byte(*value))
	} else if raw := c.take(1); raw != nil {
		*value = T(raw[0])
	}
}

// Int16 reads or writes a 16-bit integer.
func Int16[T ~int16 | ~uint16](c *Coder, value *T) {
	if c.writing {
		c.bytes = binary.BigEndian.AppendUint16(c.bytes, uint16(*value))
	} else if raw := c.take(2); raw != nil {
		*value = T(binary.BigEndian.Uint16(raw))
	}
}

// Int32 reads or writes a 32-bit integer.
func Int32[T ~int32](c *Coder, value *T) {
	if c.writing {
		c.bytes = binary.BigEndian.AppendUint32(c.bytes, uint32(*value))
	} else if raw := c.take(4); raw != nil {
		*value = T(binary.BigEndian.Uint32(raw))
	}
}

// Int64 reads or writes a 64-bit integer.
func Int64[T ~int64](c *Coder, value *T) {
	if c.writing {
		c.bytes = binary.BigEndian.AppendUint64(c.bytes, uint64(*value))
	} else if raw := c.take(8); raw != nil {
		*value = T(binary.BigEndian.Uint64(raw))
	}
}

// UUID reads or writes 16 raw bytes.
func UUID[T ~[16]byte](c *Coder, value *T) {
	if c.writing {
		raw := [16]byte(*value)
		c.bytes = append(c.bytes, raw[:]...)
	} else if raw := c.take(16); raw != nil {
		*value = T(raw)
	}
}

// null is the length that denotes a null value.
const null = -1

// textLength reads the length of a string, which may be null.
func (c *Coder) textLength() int {
	if c.Compact {
		return int(c.Uvarint()) - 1
	}
	var length int16
	Int16(c, &length)
	return max(int(length), null)
}

func (c *Coder) putTextLength(length int) {
	assert.That(length <= wire.TextBytesMax, "a string's length fits its length field")
	if c.Compact {
		c.putUvarint(length + 1)
		return
	}
	raw := int16(length)
	Int16(c, &raw)
}

// length reads the length of a byte string or an array, which may be null.
func (c *Coder) length() int {
	if c.Compact {
		return int(c.Uvarint()) - 1
	}
	var length int32
	Int32(c, &length)
	return max(int(length), null)
}

func (c *Coder) putLength(length int) {
	if c.Compact {
		c.putUvarint(length + 1)
		return
	}
	raw := int32(length)
	Int32(c, &raw)
}

// Text reads or writes a non-null string of at most wire.TextBytesMax bytes. Writing a longer one
// fails an assertion, so callers must check client input first.
func (c *Coder) Text(value *string) {
	pointer := value
	c.NullableText(&pointer)
	if c.writing {
		return
	}
	if pointer == nil {
		c.fail(errNull)
		return
	}
	*value = *pointer
}

// NullableText is like Text, but nil means null. As in Kafka, invalid UTF-8 is decoded the same way
// as in a request (wire.DecodeText), so a stored name still matches the client's.
func (c *Coder) NullableText(value **string) {
	if c.writing {
		if *value == nil {
			c.putTextLength(null)
			return
		}
		c.putTextLength(len(**value))
		c.bytes = append(c.bytes, **value...)
		return
	}
	length := c.textLength()
	if c.err != nil || length == null {
		*value = nil
		return
	}
	if length > wire.TextBytesMax {
		c.fail(errLength)
		return
	}
	text := string(wire.DecodeText(c.take(length)))
	*value = &text
}

// Blob reads or writes a non-null byte string.
func (c *Coder) Blob(value *[]byte) {
	if c.writing {
		c.putLength(len(*value))
		c.bytes = append(c.bytes, *value...)
		return
	}
	length := c.length()
	if c.err == nil && length == null {
		c.fail(errNull)
		return
	}
	*value = slices.Clone(c.take(length))
}
