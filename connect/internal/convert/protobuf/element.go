package protobuf

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"strconv"
	"unicode/utf8"

	"google.golang.org/protobuf/reflect/protoreflect"

	"odradek/connect/data"
	"odradek/connect/internal/convert/mapping"
)

// uint64Digits is the precision of the decimal that holds an unsigned 64-bit integer.
const uint64Digits = 20

type value = protoreflect.Value

// element converts the values of one type, which are not null.
type element struct {
	schema *data.Schema
	// read returns a value of s, which is schema or its optional copy.
	read  func(v value, s *data.Schema) (any, error)
	write func(v any) (value, error)
}

// plainTypes has the kinds, other than the signed 64-bit integers, that need no conversion.
var plainTypes = map[protoreflect.Kind]data.Type{protoreflect.BoolKind: data.TypeBoolean,
	protoreflect.FloatKind: data.TypeFloat32, protoreflect.DoubleKind: data.TypeFloat64,
	protoreflect.StringKind: data.TypeString, protoreflect.BytesKind: data.TypeBytes}

var errRange = errors.New("the number is out of the range of its type")

// element returns the conversion of one value of a field, whose annotations are params.
func (c *codec) element(f protoreflect.FieldDescriptor, params map[string]string) element {
	switch f.Kind() {
	case protoreflect.MessageKind, protoreflect.GroupKind:
		c.hasRequired = c.hasRequired || f.Message().RequiredNumbers().Len() > 0
		return c.wellKnown(f.Message(), params)
	case protoreflect.EnumKind:
		return c.enum(f.Enum())
	case protoreflect.Int32Kind, protoreflect.Sint32Kind, protoreflect.Sfixed32Kind:
		return signed32(params["connect.type"])
	case protoreflect.Uint32Kind, protoreflect.Fixed32Kind:
		return unsigned32
	case protoreflect.Uint64Kind, protoreflect.Fixed64Kind:
		return unsigned64
	}
	return element{&data.Schema{Type: cmp.Or(plainTypes[f.Kind()], data.TypeInt64)},
		func(v value, _ *data.Schema) (any, error) {
			if text, ok := v.Interface().(string); ok && !utf8.ValidString(text) {
				return nil, errors.New("the string is not valid UTF-8")
			}
			return v.Interface(), nil
		},
		func(v any) (value, error) { return protoreflect.ValueOf(v), nil }}
}

func signed32(exact string) element {
	s := &data.Schema{Type: data.TypeInt32}
	for _, t := range []data.Type{data.TypeInt8, data.TypeInt16} {
		if exact == t.String() {
			s.Type = t
		}
	}
	return element{s,
		func(v value, s *data.Schema) (any, error) {
			if n, fits := mapping.Narrow(v.Int(), s.Type); fits {
				return n, nil
			}
			return nil, errRange
		},
		func(v any) (value, error) { return protoreflect.ValueOfInt32(int32(mapping.Widen(v))), nil }}
}

var unsigned32 = element{&data.Schema{Type: data.TypeInt64},
	func(v value, _ *data.Schema) (any, error) { return int64(v.Uint()), nil },
	func(v any) (value, error) {
		if uint64(v.(int64)) > math.MaxUint32 {
			return value{}, errRange
		}
		return protoreflect.ValueOfUint32(uint32(v.(int64))), nil
	}}

// unsigned64 is a decimal, because half of its values would be negative as an int64.
var unsigned64 = element{mapping.Decimal(0, uint64Digits),
	func(v value, _ *data.Schema) (any, error) {
		return data.ParseDecimal(strconv.FormatUint(v.Uint(), 10), 0)
	},
	func(v any) (value, error) {
		n, err := strconv.ParseUint(string(data.AppendDecimal(nil, v.([]byte), 0)), 10, 64)
		if err != nil {
			return value{}, errRange
		}
		return protoreflect.ValueOfUint64(n), nil
	}}

// enum maps a number without a name to its digits.
func (c *codec) enum(d protoreflect.EnumDescriptor) element {
	s := &data.Schema{Type: data.TypeString, Name: string(d.FullName())}
	if c.enumNumbers {
		s.Type = data.TypeInt32
	}
	return element{s,
		func(v value, _ *data.Schema) (any, error) {
			if c.enumNumbers {
				return int32(v.Enum()), nil
			} else if named := d.Values().ByNumber(v.Enum()); named != nil {
				return string(named.Name()), nil
			}
			return fmt.Sprint(int32(v.Enum())), nil
		},
		func(v any) (value, error) {
			var named protoreflect.EnumValueDescriptor
			if n, ok := v.(int32); ok {
				named = d.Values().ByNumber(protoreflect.EnumNumber(n))
			} else {
				named = d.Values().ByName(protoreflect.Name(v.(string)))
			}
			if named == nil {
				return value{}, fmt.Errorf("the value is not in enum %s", d.FullName())
			}
			return protoreflect.ValueOfEnum(named.Number()), nil
		}}
}
