package avro

import (
	"encoding/binary"
	"errors"
	"fmt"
	"unicode/utf8"

	"odradek/schema"
)

// A null, an empty record and a fixed of size 0 take no space, so a short payload can stand for any
// number of them. A payload may have valuesMin values, and valuesPerByte more for each byte.
const (
	valuesMin     = 1 << 18
	valuesPerByte = 8
)

var (
	errTruncated = errors.New("the payload ends within the value")
	errValues    = errors.New("the payload has too many values for its size")
)

// Validate checks that a payload is exactly one value of the schema, and that its nesting and
// number of values are within the limits. Decoding it then needs memory in proportion to its size.
func (s *Schema) Validate(payload []byte) error {
	if s.Raw() {
		return nil
	}
	v := validator{reader{rest: payload}, valuesMin + valuesPerByte*int64(len(payload))}
	err := v.value(s.root, 0)
	if err == nil && len(v.rest) > 0 {
		err = fmt.Errorf("the value ends at byte %d of %d", len(payload)-len(v.rest), len(payload))
	}
	if err != nil {
		return fmt.Errorf("invalid Avro payload: %w", err)
	}
	return nil
}

// reader reads Avro's binary encoding. After an error it returns zero values.
type reader struct {
	rest []byte
	err  error
}

func (r *reader) fail(err error) {
	if r.err == nil {
		r.rest, r.err = nil, err
	}
}

func (r *reader) long() int64 {
	n, size := binary.Varint(r.rest)
	switch {
	case size == 0:
		r.fail(errTruncated)
	case size < 0:
		r.fail(errors.New("an integer exceeds 64 bits"))
	default:
		r.rest = r.rest[size:]
	}
	return n
}

func (r *reader) int() int64 {
	before := len(r.rest)
	n := r.long()
	if n != int64(int32(n)) || before-len(r.rest) > binary.MaxVarintLen32 {
		r.fail(errors.New("an integer exceeds 32 bits"))
		return 0
	}
	return n
}

func (r *reader) take(n int64) (data []byte) {
	switch {
	case n < 0:
		r.fail(fmt.Errorf("the length %d is negative", n))
	case n > int64(len(r.rest)):
		r.fail(errTruncated)
	default:
		data, r.rest = r.rest[:n], r.rest[n:]
	}
	return data
}

func (r *reader) bytes() []byte { return r.take(r.long()) }

// block reads the header of a block of items. The size is -1 unless the writer gave it.
func (r *reader) block() (count, size int64) {
	if count = r.long(); count >= 0 {
		return count, -1
	}
	if size = r.long(); size < 0 || -count < 0 {
		r.fail(errors.New("a block has a negative size"))
		return 0, -1
	}
	return -count, size
}

type validator struct {
	reader
	values int64 // how many more are allowed
}

func (v *validator) value(t *Type, depth int) error {
	if v.values--; v.values < 0 {
		return errValues
	}
	switch t.Kind {
	case Boolean:
		if b := v.take(1); v.err == nil && b[0] > 1 {
			return fmt.Errorf("a boolean is %d", b[0])
		}
	case Int:
		v.int()
	case Long:
		v.long()
	case Float, Double:
		v.take(int64(t.bits() / 8))
	case Bytes:
		v.bytes()
	case String:
		v.string()
	case Fixed:
		v.take(int64(t.Size))
	case Enum, Union:
		i := v.int()
		if v.err == nil && (i < 0 || i >= int64(len(t.index))) {
			return fmt.Errorf("%s has no index %d", t, i)
		}
		if v.err == nil && t.Kind == Union {
			return v.value(t.Branches[i], depth)
		}
	case Record, Array, Map:
		if depth == schema.NestingMax {
			return errNesting
		}
		if t.Kind != Record {
			return v.items(t, depth+1)
		}
		for _, f := range t.Fields {
			if err := v.value(f.Type, depth+1); err != nil {
				return at("."+f.Name, err)
			}
		}
	}
	return v.err
}

func (v *validator) string() []byte {
	text := v.bytes()
	if !utf8.Valid(text) {
		v.fail(errors.New("a string is not valid UTF-8"))
	}
	return text
}

func (v *validator) items(t *Type, depth int) error {
	for i := 0; ; {
		count, size := v.block()
		if count == 0 {
			return v.err
		}
		if count > v.values {
			return errValues
		}
		before := len(v.rest)
		for ; count > 0; count, i = count-1, i+1 {
			if t.Kind == Map {
				key := v.string()
				if err := v.value(t.Items, depth); err != nil {
					return atKey(string(key), err)
				}
			} else if err := v.value(t.Items, depth); err != nil {
				return atIndex(i, err)
			}
		}
		if actual := int64(before - len(v.rest)); size >= 0 && size != actual {
			return fmt.Errorf("a block declares %d bytes, but has %d", size, actual)
		}
	}
}
