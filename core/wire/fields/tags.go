package fields

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
)

var errTags = errors.New("tags are out of order, or a tagged field has the wrong length")

// Tagged is an optional field, created by Tag.
type Tagged struct {
	tag     int
	present bool
	field   func(*Coder)
}

// Tag returns a tagged field that is written only if present is true. Pass false if the value is
// the default.
func Tag[T any](tag int, present bool, value *T, field func(*Coder, *T)) Tagged {
	return Tagged{tag, present, func(c *Coder) { field(c, value) }}
}

// Tags reads or writes the tagged fields that end a structure, and does nothing in the classic
// encoding. fields must be in ascending tag order. Unknown tags are skipped, as KIP-482 requires.
func (c *Coder) Tags(fields ...Tagged) {
	switch {
	case !c.Compact:
	case c.writing:
		c.putTags(fields)
	default:
		c.readTags(fields)
	}
}

func (c *Coder) putTags(fields []Tagged) {
	count := 0
	for _, f := range fields {
		if f.present {
			count++
		}
	}
	c.putUvarint(count)
	for _, f := range fields {
		if !f.present {
			continue
		}
		c.putUvarint(f.tag)
		from := len(c.bytes)
		f.field(c)
		var length [binary.MaxVarintLen32]byte // the field's length, to insert in front of it
		n := binary.PutUvarint(length[:], uint64(len(c.bytes)-from))
		c.bytes = slices.Insert(c.bytes, from, length[:n]...)
	}
}

func (c *Coder) readTags(fields []Tagged) {
	last := -1
	for count := c.Uvarint(); count > 0 && c.err == nil; count-- {
		tag, length := int(c.Uvarint()), c.Uvarint()
		if c.err == nil && tag <= last {
			c.fail(errTags)
		}
		if length > uint64(len(c.bytes)) {
			c.fail(errLength)
		}
		last = tag
		body := Coder{bytes: c.take(int(length)), Compact: true}
		i := slices.IndexFunc(fields, func(f Tagged) bool { return f.tag == tag })
		if c.err != nil || i < 0 {
			continue
		}
		fields[i].field(&body)
		if body.err != nil || len(body.bytes) != 0 {
			c.fail(fmt.Errorf("%w: tag %d", errTags, tag))
		}
	}
}

// NullableStruct reads or writes a nullable structure in a tagged field; nil means null. It starts
// with a uvarint: 1 if the structure is present, and 0 for null.
func NullableStruct[T any](c *Coder, value **T, fields func(*Coder, *T)) {
	switch {
	case c.writing && *value == nil:
		c.putUvarint(0)
		return
	case c.writing:
		c.putUvarint(1)
	case c.Uvarint() == 0:
		return
	default:
		*value = new(T)
	}
	fields(c, *value)
}
