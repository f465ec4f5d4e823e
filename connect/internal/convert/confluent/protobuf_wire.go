package confluent

import (
	"errors"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"

	"odradek/connect/data"
	"odradek/schema/protobuf"
)

// errIrregular means that a payload is malformed, or has fields that must be merged.
var errIrregular = errors.New("the data does not match the schema")

// raw is one encoded value: a number, or the content of a string, bytes, a message or a group.
type raw struct {
	number  uint64
	content []byte
}

// slot is how the values of a field are framed.
type slot struct {
	number protowire.Number
	wire   protowire.Type
	// implicit is set if a zero is omitted, and a missing value is zero.
	implicit bool
}

func slotOf(f protoreflect.FieldDescriptor) slot {
	always := f.Cardinality() == protoreflect.Repeated || f.ContainingMessage().IsMapEntry()
	return slot{f.Number(), protobuf.WireType(f.Kind()), !always && !f.HasPresence()}
}

func (s slot) packable() bool {
	return s.wire != protowire.BytesType && s.wire != protowire.StartGroupType
}

// consume returns the value at the start of b and its size, which is negative if it is malformed.
func (s slot) consume(b []byte) (r raw, size int) {
	switch s.wire {
	case protowire.VarintType:
		r.number, size = protowire.ConsumeVarint(b)
	case protowire.BytesType:
		r.content, size = protowire.ConsumeBytes(b)
	case protowire.Fixed64Type:
		r.number, size = protowire.ConsumeFixed64(b)
	case protowire.Fixed32Type:
		var bits uint32
		bits, size = protowire.ConsumeFixed32(b)
		r.number = uint64(bits)
	default:
		r.content, size = protowire.ConsumeGroup(s.number, b)
	}
	return r, size
}

// open appends what precedes a value. It reserves one byte for a length.
func (s slot) open(dst []byte) []byte {
	dst = protowire.AppendTag(dst, s.number, s.wire)
	if s.wire == protowire.BytesType {
		dst = append(dst, 0)
	}
	return dst
}

// close completes the field whose tag is at dst[tag] and whose value is dst[start:].
func (s slot) close(dst []byte, tag, start int) []byte {
	switch {
	case s.implicit && s.isZero(dst[start:]):
		return dst[:tag]
	case s.wire == protowire.StartGroupType:
		return protowire.AppendTag(dst, s.number, protowire.EndGroupType)
	case s.wire != protowire.BytesType:
		return dst
	}
	length := uint64(len(dst) - start)
	if extra := protowire.SizeVarint(length) - 1; extra > 0 {
		dst = append(dst, make([]byte, extra)...)
		copy(dst[start+extra:], dst[start:])
	}
	protowire.AppendVarint(dst[:start-1], length)
	return dst
}

func (s slot) isZero(value []byte) bool {
	if s.wire == protowire.BytesType {
		return len(value) == 0
	}
	for _, b := range value {
		if b != 0 {
			return false
		}
	}
	return true
}

// append appends a field with the value that write encodes.
func (s slot) append(dst []byte, write writeFunc, v any) ([]byte, error) {
	tag := len(dst)
	dst = s.open(dst)
	start := len(dst)
	dst, err := write(dst, v)
	if err != nil {
		return nil, err
	}
	return s.close(dst, tag, start), nil
}

// appendRaw appends a field with an encoded value.
func (s slot) appendRaw(dst []byte, r raw) []byte {
	tag := len(dst)
	dst = s.open(dst)
	start := len(dst)
	if s.packable() {
		dst = appendNumber(dst, s.wire, r.number)
	} else {
		dst = append(dst, r.content...)
	}
	return s.close(dst, tag, start)
}

func appendNumber(dst []byte, wire protowire.Type, n uint64) []byte {
	switch wire {
	case protowire.Fixed32Type:
		return protowire.AppendFixed32(dst, uint32(n))
	case protowire.Fixed64Type:
		return protowire.AppendFixed64(dst, n)
	}
	return protowire.AppendVarint(dst, n)
}

// tuple is a well-known message of up to four scalars, which are numbered from 1.
type tuple []slot

// parts are the values of a tuple.
type parts [4]raw

func (p *parts) int32(i int) int64 { return int64(int32(p[i].number)) }

func tupleOf(d protoreflect.MessageDescriptor) (t tuple) {
	for i := range d.Fields().Len() {
		t = append(t, slotOf(d.Fields().Get(i)))
	}
	return t
}

// reader returns a function that splits a message and passes its parts to convert.
func (t tuple) reader(convert func(parts, *data.Schema) (any, error)) readFunc {
	return func(r raw, s *data.Schema) (any, error) {
		var p parts
		last := protowire.Number(0)
		for b := r.content; len(b) > 0; {
			number, wire, n := protowire.ConsumeTag(b)
			if n < 0 || number <= last || int(number) > len(t) || wire != t[number-1].wire {
				return nil, errIrregular
			}
			part, size := t[number-1].consume(b[n:])
			if size < 0 {
				return nil, errIrregular
			}
			p[number-1] = part
			last = number
			b = b[n+size:]
		}
		return convert(p, s)
	}
}

// appendIntegers appends the fields of a tuple of varints.
func (t tuple) appendIntegers(dst []byte, values ...int64) []byte {
	for i, n := range values {
		dst = t[i].appendRaw(dst, raw{number: uint64(n)})
	}
	return dst
}
