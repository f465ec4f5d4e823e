package protobuf

import (
	"bytes"
	"encoding/json"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/dynamicpb"

	"odradek/connect/data"
	"odradek/connect/internal/convert"
	"odradek/connect/internal/convert/mapping"
)

const (
	decimalMessage   = "confluent.type.Decimal"
	dateMessage      = "google.type.Date"
	timeMessage      = "google.type.TimeOfDay"
	timestampMessage = "google.protobuf.Timestamp"
)

// layouts has the types of the fields of the well-known messages. A schema can declare others under
// the same names.
var layouts = map[protoreflect.FullName]string{
	decimalMessage: "bytes uint32 int32", dateMessage: "int32 int32 int32",
	timeMessage: "int32 int32 int32 int32", timestampMessage: "int64 int32",
	"google.protobuf.Struct": "repeated", "google.protobuf.ListValue": "repeated",
	"google.protobuf.Value": "enum double string bool message message",
}

func layout(d protoreflect.MessageDescriptor) string {
	kinds := make([]string, d.Fields().Len())
	for i := range kinds {
		f := d.Fields().Get(i)
		if kinds[i] = f.Kind().String(); f.Cardinality() == protoreflect.Repeated {
			kinds[i] = "repeated"
		}
	}
	return strings.Join(kinds, " ")
}

func isWrapper(d protoreflect.MessageDescriptor) bool {
	name, ok := strings.CutPrefix(string(d.FullName()), "google.protobuf.")
	return ok && slices.Contains(wrapperScalars, [2]string{name, layout(d)})
}

// wellKnown converts a message that is the value of a field.
func (c *codec) wellKnown(d protoreflect.MessageDescriptor, params map[string]string) element {
	switch name := d.FullName(); {
	case isWrapper(d) && (c.wrappers || !c.sink):
		return c.wrapper(d, params)
	case layouts[name] == "" || layouts[name] != layout(d):
		return c.structure(d)
	case name == decimalMessage:
		return decimal(d, params)
	case name == dateMessage:
		return date(d)
	case name == timeMessage:
		return c.timeOfDay(d)
	case name == timestampMessage:
		return c.timestamp(d)
	}
	return document(d)
}

// part returns a field of a message by its position.
func part(v value, i int) value { return v.Message().Get(v.Message().Descriptor().Fields().Get(i)) }

// assemble returns the message whose fields have the given values.
func assemble(d protoreflect.MessageDescriptor, parts ...any) value {
	m := dynamicpb.NewMessage(d)
	for i, p := range parts {
		m.Set(d.Fields().Get(i), protoreflect.ValueOf(p))
	}
	return protoreflect.ValueOfMessage(m)
}

func (c *codec) wrapper(d protoreflect.MessageDescriptor, params map[string]string) element {
	content := c.element(d.Fields().Get(0), params)
	return element{content.schema,
		func(v value, s *data.Schema) (any, error) { return content.read(part(v, 0), s) },
		func(v any) (value, error) {
			converted, err := content.write(v)
			if err != nil {
				return value{}, err
			}
			return assemble(d, converted.Interface()), nil
		}}
}

// decimal has a fixed scale only if the field's annotation gives one.
func decimal(d protoreflect.MessageDescriptor, params map[string]string) element {
	write := func(unscaled []byte, scale int32) (value, error) {
		digits := bytes.TrimPrefix(data.AppendDecimal(nil, unscaled, 0), []byte("-"))
		return assemble(d, unscaled, uint32(len(digits)), scale), nil
	}
	scale, err := strconv.ParseInt(params["scale"], 10, 32)
	if err != nil {
		return element{mapping.VariableDecimal(),
			func(v value, s *data.Schema) (any, error) {
				return &data.Struct{Schema: s, Values: []any{int32(part(v, 2).Int()), part(v, 0).Bytes()}}, nil
			},
			func(v any) (value, error) {
				parts := v.(*data.Struct).Values
				return write(parts[1].([]byte), parts[0].(int32))
			}}
	}
	precision, _ := strconv.Atoi(params["precision"]) // 0 if there is none
	return element{mapping.Decimal(int(scale), precision),
		func(v value, _ *data.Schema) (any, error) {
			text := data.AppendDecimal(nil, part(v, 0).Bytes(), int(part(v, 2).Int()))
			return data.ParseDecimal(string(text), int(scale))
		},
		func(v any) (value, error) { return write(v.([]byte), int32(scale)) }}
}

var (
	errYear     = errors.New("the date is incomplete, or not in the years 1 to 9999")
	errTime     = errors.New("the time is out of range")
	errFraction = errors.New("the time is finer than a millisecond; set the converter's " +
		fractionSetting + " to keep or truncate")
)

func inRange(t time.Time) bool { return t.Year() >= 1 && t.Year() <= 9999 }

func date(d protoreflect.MessageDescriptor) element {
	return element{&data.Schema{Type: data.TypeInt32, Name: data.DateName},
		func(v value, _ *data.Schema) (any, error) {
			month, day := time.Month(part(v, 1).Int()), int(part(v, 2).Int())
			t := time.Date(int(part(v, 0).Int()), month, day, 0, 0, 0, 0, time.UTC)
			if !inRange(t) || t.Month() != month || t.Day() != day {
				return nil, errYear
			}
			return int32(t.UnixMilli() / convert.DayMillis), nil
		},
		func(v any) (value, error) {
			t := time.UnixMilli(int64(v.(int32)) * convert.DayMillis).UTC()
			if !inRange(t) {
				return value{}, errYear
			}
			return assemble(d, int32(t.Year()), int32(t.Month()), int32(t.Day())), nil
		}}
}

// checkNanos checks the fraction of a second that is being read.
func (c *codec) checkNanos(nanos int64) error {
	switch {
	case nanos < 0 || nanos >= int64(time.Second):
		return errTime
	case nanos%int64(time.Millisecond) != 0 && c.fractions == "fail":
		return errFraction
	}
	return nil
}

func (c *codec) timeOfDay(d protoreflect.MessageDescriptor) element {
	s := &data.Schema{Type: data.TypeInt64, Name: mapping.DebeziumTime + "NanoTime"}
	if c.sink && c.fractions != "keep" {
		s = &data.Schema{Type: data.TypeInt32, Name: data.TimeName}
	}
	const daySeconds = convert.DayMillis / 1000
	return element{s,
		func(v value, s *data.Schema) (any, error) {
			seconds := part(v, 0).Int()*3600 + part(v, 1).Int()*60 + part(v, 2).Int()
			nanos := part(v, 3).Int()
			if seconds < 0 || seconds > daySeconds {
				return nil, errTime
			} else if s.Type == data.TypeInt32 {
				return int32(seconds*1e3 + nanos/1e6), c.checkNanos(nanos)
			}
			return seconds*1e9 + nanos, c.checkNanos(nanos)
		},
		func(v any) (value, error) {
			seconds, nanos := v.(int64)/1e9, v.(int64)%1e9
			if v.(int64) < 0 || seconds > daySeconds {
				return value{}, errTime
			}
			return assemble(
				d, int32(seconds/3600), int32(seconds/60%60), int32(seconds%60), int32(nanos)), nil
		}}
}

// timestamp is a string if it must be exact, because no integer covers its range in nanoseconds.
func (c *codec) timestamp(d protoreflect.MessageDescriptor) element {
	s := &data.Schema{Type: data.TypeString, Name: mapping.ZonedTimestampName}
	if c.sink && c.fractions != "keep" {
		s = &data.Schema{Type: data.TypeInt64, Name: data.TimestampName}
	}
	return element{s,
		func(v value, s *data.Schema) (any, error) {
			nanos := part(v, 1).Int()
			t := time.Unix(part(v, 0).Int(), nanos).UTC()
			if !inRange(t) {
				return nil, errYear
			} else if s.Type == data.TypeInt64 {
				return t.UnixMilli(), c.checkNanos(nanos)
			}
			return t.Format(time.RFC3339Nano), c.checkNanos(nanos)
		},
		func(v any) (value, error) {
			t, err := time.Parse(time.RFC3339Nano, v.(string))
			if err != nil || !inRange(t.UTC()) {
				return value{}, errors.New("the value is not a timestamp in the years 1 to 9999")
			}
			return assemble(d, t.Unix(), int32(t.Nanosecond())), nil
		}}
}

// document converts a Struct, a Value or a ListValue to the JSON that it stands for.
func document(d protoreflect.MessageDescriptor) element {
	var projector mapping.Projector
	double := &data.Schema{Type: data.TypeFloat64}
	return element{mapping.Document(),
		func(v value, _ *data.Schema) (any, error) {
			text, err := protojson.Marshal(v.Message().Interface())
			if err != nil {
				return nil, err
			}
			var compact bytes.Buffer // protojson adds spaces at random
			err = json.Compact(&compact, text)
			return compact.String(), err
		},
		func(v any) (value, error) {
			tokens := json.NewDecoder(strings.NewReader(v.(string)))
			tokens.UseNumber()
			for token, err := tokens.Token(); err == nil; token, err = tokens.Token() {
				if n, ok := token.(json.Number); ok {
					if _, err := projector.Project(data.Value{Data: data.Number(n)}, double); err != nil {
						return value{}, err
					}
				}
			}
			m := dynamicpb.NewMessage(d)
			return protoreflect.ValueOfMessage(m), protojson.Unmarshal([]byte(v.(string)), m)
		}}
}
