package confluent

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"unicode/utf8"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"

	"odradek/connect/data"
	"odradek/connect/internal/convert/mapping"
	"odradek/schema/protobuf"
)

// uint64Digits is the precision of the decimal that holds an unsigned 64-bit integer.
const uint64Digits = 20

type (
	// readFunc returns a value of s, which is an element's schema or an annotated copy of it.
	readFunc func(r raw, s *data.Schema) (any, error)
	// writeFunc appends a value without its tag and length.
	writeFunc func(dst []byte, v any) ([]byte, error)
)

// element converts the values of one type, which are not null.
type element struct {
	schema *data.Schema
	read   readFunc
	write  writeFunc
}

var (
	errRange = errors.New("the number is out of the range of its type")
	errUTF8  = errors.New("the string is not valid UTF-8")
)

// element returns the conversion of one value of a field. The reader's field supplies the names.
func (c *protoCodec) element(f, reader protoreflect.FieldDescriptor, params annotation) element {
	kind := f.Kind()
	if reader.Enum() != nil && (kind == protoreflect.EnumKind || kind == protoreflect.Int32Kind) {
		return c.enum(f.Enum(), reader.Enum())
	}
	switch kind {
	case protoreflect.MessageKind, protoreflect.GroupKind:
		if e, ok := c.wellKnown(f.Message(), params); ok {
			return e
		}
		return c.plan(f.Message(), reader.Message()).element()
	case protoreflect.EnumKind:
		if reader.Kind() == protoreflect.StringKind {
			return c.enum(f.Enum(), f.Enum())
		}
		return signed(kind, data.TypeInt32)
	case protoreflect.Int32Kind, protoreflect.Sint32Kind, protoreflect.Sfixed32Kind:
		return signed(kind, params.integerType())
	case protoreflect.Uint32Kind, protoreflect.Fixed32Kind:
		return unsigned32(protobuf.WireType(kind))
	case protoreflect.Uint64Kind, protoreflect.Fixed64Kind:
		return unsigned64(protobuf.WireType(kind))
	case protoreflect.Int64Kind, protoreflect.Sint64Kind, protoreflect.Sfixed64Kind:
		return signed(kind, data.TypeInt64)
	}
	return plainElements[kind]
}

var plainElements = map[protoreflect.Kind]element{
	protoreflect.BoolKind: {&data.Schema{Type: data.TypeBoolean},
		func(r raw, _ *data.Schema) (any, error) { return r.number != 0, nil },
		func(dst []byte, v any) ([]byte, error) {
			return append(dst, byte(protowire.EncodeBool(v.(bool)))), nil
		}},
	protoreflect.FloatKind: {&data.Schema{Type: data.TypeFloat32},
		func(r raw, _ *data.Schema) (any, error) { return math.Float32frombits(uint32(r.number)), nil },
		func(dst []byte, v any) ([]byte, error) {
			return protowire.AppendFixed32(dst, math.Float32bits(v.(float32))), nil
		}},
	protoreflect.DoubleKind: {&data.Schema{Type: data.TypeFloat64},
		func(r raw, _ *data.Schema) (any, error) { return math.Float64frombits(r.number), nil },
		func(dst []byte, v any) ([]byte, error) {
			return protowire.AppendFixed64(dst, math.Float64bits(v.(float64))), nil
		}},
	protoreflect.StringKind: {&data.Schema{Type: data.TypeString},
		func(r raw, _ *data.Schema) (any, error) {
			if !utf8.Valid(r.content) {
				return nil, errUTF8
			}
			return string(r.content), nil
		},
		func(dst []byte, v any) ([]byte, error) {
			if !utf8.ValidString(v.(string)) {
				return nil, errUTF8
			}
			return append(dst, v.(string)...), nil
		}},
	protoreflect.BytesKind: {&data.Schema{Type: data.TypeBytes},
		func(r raw, _ *data.Schema) (any, error) { return r.bytes(), nil },
		func(dst []byte, v any) ([]byte, error) { return append(dst, v.([]byte)...), nil }},
}

// bytes returns the content. It is never nil, which a sink could take for null.
func (r raw) bytes() []byte {
	if r.content == nil {
		return []byte{}
	}
	return slices.Clip(r.content)
}

func signed(kind protoreflect.Kind, t data.Type) element {
	wire := protobuf.WireType(kind)
	zigzag := kind == protoreflect.Sint32Kind || kind == protoreflect.Sint64Kind
	return element{&data.Schema{Type: t},
		func(r raw, _ *data.Schema) (any, error) {
			n := int64(r.number)
			switch {
			case kind == protoreflect.Sint32Kind:
				n = protowire.DecodeZigZag(r.number & math.MaxUint32)
			case zigzag:
				n = protowire.DecodeZigZag(r.number)
			case t != data.TypeInt64:
				n = int64(int32(n))
			}
			if v, fits := mapping.Narrow(n, t); fits {
				return v, nil
			}
			return nil, errRange
		},
		func(dst []byte, v any) ([]byte, error) {
			if zigzag {
				return protowire.AppendVarint(dst, protowire.EncodeZigZag(mapping.Widen(v))), nil
			}
			return appendNumber(dst, wire, uint64(mapping.Widen(v))), nil
		}}
}

func unsigned32(wire protowire.Type) element {
	return element{&data.Schema{Type: data.TypeInt64},
		func(r raw, _ *data.Schema) (any, error) { return int64(uint32(r.number)), nil },
		func(dst []byte, v any) ([]byte, error) {
			n := uint64(v.(int64))
			if n > math.MaxUint32 {
				return nil, errRange
			}
			return appendNumber(dst, wire, n), nil
		}}
}

// unsigned64 is a decimal, because half of its values would be negative as an int64.
func unsigned64(wire protowire.Type) element {
	return element{mapping.Decimal(0, uint64Digits),
		func(r raw, _ *data.Schema) (any, error) {
			return data.ParseDecimal(strconv.FormatUint(r.number, 10), 0)
		},
		func(dst []byte, v any) ([]byte, error) {
			n, err := strconv.ParseUint(string(data.AppendDecimal(nil, v.([]byte), 0)), 10, 64)
			if err != nil {
				return nil, errRange
			}
			return appendNumber(dst, wire, n), nil
		}}
}

// enum converts the values of d. The enum that they were written with can be another, or nil.
func (c *protoCodec) enum(written, d protoreflect.EnumDescriptor) element {
	s := &data.Schema{Type: data.TypeString, Name: string(d.FullName())}
	if c.enumNumbers {
		s.Type = data.TypeInt32
	}
	return element{s,
		func(r raw, _ *data.Schema) (any, error) {
			if c.enumNumbers {
				return int32(r.number), nil
			}
			return enumName(written, d, protoreflect.EnumNumber(r.number)), nil
		},
		func(dst []byte, v any) ([]byte, error) {
			var named protoreflect.EnumValueDescriptor
			if n, ok := v.(int32); ok {
				named = d.Values().ByNumber(protoreflect.EnumNumber(n))
			} else {
				named = d.Values().ByName(protoreflect.Name(v.(string)))
			}
			if named == nil {
				return nil, fmt.Errorf("the value is not in enum %s", d.FullName())
			}
			return protowire.AppendVarint(dst, uint64(named.Number())), nil
		}}
}

// enumName returns the reader's name for a number. A removed value keeps its name unless the reader
// has reused that, and a number without a name becomes its digits.
func enumName(written, reader protoreflect.EnumDescriptor, n protoreflect.EnumNumber) string {
	if named := reader.Values().ByNumber(n); named != nil {
		return string(named.Name())
	}
	if written != nil {
		named := written.Values().ByNumber(n)
		if named != nil && reader.Values().ByName(named.Name()) == nil {
			return string(named.Name())
		}
	}
	return strconv.Itoa(int(n))
}
