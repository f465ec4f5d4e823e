package schema

import (
	"encoding/binary"
	"errors"
	"slices"

	"odradek/core/assert"
	"odradek/core/wire"
)

// Why bytes are not a record.
var (
	errShort  = errors.New("truncated field")
	errVarint = errors.New("varint too long")
	errLength = errors.New("length exceeds the remaining bytes")
	errNull   = errors.New("non-nullable field is null")
	errBool   = errors.New("a boolean is neither 0 nor 1")
)

// Coder walks through fields, reading them from bytes or appending them to bytes. Its methods
// take the place where the value lives. After the first error of a read the others do nothing,
// so that a function which walks through fields needs no branches.
type Coder struct {
	// Compact chooses the encoding of lengths, and whether structures end with tagged fields.
	Compact bool
	// bytes is what is still to be read, or all that was written.
	bytes   []byte
	writing bool
	err     error
}

// Reader returns a Coder that reads fields from bytes.
func Reader(bytes []byte) Coder { return Coder{bytes: bytes} }

// Writer returns a Coder that appends fields to dst.
func Writer(dst []byte) Coder { return Coder{bytes: dst, writing: true} }

// Writing reports whether fields are written: a reader may have to set defaults first.
func (c *Coder) Writing() bool { return c.writing }

// Bytes is what is still to be read, or dst with all that was appended.
func (c *Coder) Bytes() []byte { return c.bytes }

// Err is the first error of a read.
func (c *Coder) Err() error { return c.err }

func (c *Coder) fail(err error) {
	if c.err == nil {
		c.err = err
	}
	c.bytes = nil
}

// take cuts n bytes off what is to be read.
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

// Bool is a byte, 0 or 1.
func (c *Coder) Bool(value *bool) {
	var raw int8
	if *value {
		raw = 1
	}
	Int8(c, &raw)
	if raw != 0 && raw != 1 {
		c.fail(errBool)
	}
	*value = raw == 1
}

// Int8 is an integer of 8 bits.
func Int8[T ~int8](c *Coder, value *T) {
	if c.writing {
		c.bytes = append(c.bytes, byte(*value))
	} else if raw := c.take(1); raw != nil {
		*value = T(raw[0])
	}
}

// Int16 is an integer of 16 bits.
func Int16[T ~int16 | ~uint16](c *Coder, value *T) {
	if c.writing {
		c.bytes = binary.BigEndian.AppendUint16(c.bytes, uint16(*value))
	} else if raw := c.take(2); raw != nil {
		*value = T(binary.BigEndian.Uint16(raw))
	}
}

// Int32 is an integer of 32 bits.
func Int32[T ~int32](c *Coder, value *T) {
	if c.writing {
		c.bytes = binary.BigEndian.AppendUint32(c.bytes, uint32(*value))
	} else if raw := c.take(4); raw != nil {
		*value = T(binary.BigEndian.Uint32(raw))
	}
}

// Int64 is an integer of 64 bits.
func Int64[T ~int64](c *Coder, value *T) {
	if c.writing {
		c.bytes = binary.BigEndian.AppendUint64(c.bytes, uint64(*value))
	} else if raw := c.take(8); raw != nil {
		*value = T(binary.BigEndian.Uint64(raw))
	}
}

// UUID is 16 bytes as they are.
func UUID[T ~[16]byte](c *Coder, value *T) {
	if c.writing {
		raw := [16]byte(*value)
		c.bytes = append(c.bytes, raw[:]...)
	} else if raw := c.take(16); raw != nil {
		*value = T(raw)
	}
}

// null is the length of what is null.
const null = -1

// textLength reads the length of a string; null is null.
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

// length reads the length of bytes or of an array; null is null.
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

// Text is a string that is not null, of at most wire.TextBytesMax bytes: whoever makes a record
// of what a client sent checks first.
func (c *Coder) Text(value *string) {
	pointer := value
	c.NullableText(&pointer)
	if pointer == nil {
		c.fail(errNull)
		return
	}
	*value = *pointer
}

// NullableText is a Text or null. One that is not UTF-8 is read as package wire reads it in a
// request, and as Kafka does, so that whoever wrote it finds it again.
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

// Blob is bytes that are not null.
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
