package confluent

import (
	"bytes"
	"encoding/json"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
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

// kafkaTimes has the types in milliseconds that the messages for times stand for.
var kafkaTimes = map[protoreflect.FullName]*data.Schema{
	timeMessage:      {Type: data.TypeInt32, Name: data.TimeName},
	timestampMessage: {Type: data.TypeInt64, Name: data.TimestampName},
}

func layout(d protoreflect.MessageDescriptor) string {
	kinds := make([]string, d.Fields().Len())
	for i := range kinds {
		f := d.Fields().Get(i)
		if kinds[i] = f.Kind().String(); f.Cardinality() == protoreflect.Repeated {
			kinds[i] = "repeated"
		}
		if int(f.Number()) != i+1 || f.HasDefault() {
			return ""
		}
	}
	return strings.Join(kinds, " ")
}

func isWrapper(d protoreflect.MessageDescriptor) bool {
	name, ok := strings.CutPrefix(string(d.FullName()), "google.protobuf.")
	return ok && slices.Contains(wrapperScalars, [2]string{name, layout(d)})
}

// wellKnown returns the conversion of a message that stands for a single value.
func (c *protoCodec) wellKnown(
	d protoreflect.MessageDescriptor, params annotation,
) (element, bool) {
	switch name := d.FullName(); {
	case isWrapper(d) && (c.wrappers || !c.sink):
		return c.wrapper(d, params), true
	case layouts[name] == "" || layouts[name] != layout(d):
		return element{}, false
	case name == decimalMessage:
		return decimal(tupleOf(d), params), true
	case name == dateMessage:
		return date(tupleOf(d)), true
	case name == timeMessage:
		return c.timeOfDay(tupleOf(d)), true
	case name == timestampMessage:
		return c.timestamp(tupleOf(d)), true
	}
	return c.document(d), true
}

func (c *protoCodec) wrapper(d protoreflect.MessageDescriptor, params annotation) element {
	fields := tupleOf(d)
	content := c.element(d.Fields().Get(0), d.Fields().Get(0), params)
	return element{content.schema,
		fields.reader(func(p parts, s *data.Schema) (any, error) { return content.read(p[0], s) }),
		func(dst []byte, v any) ([]byte, error) { return fields[0].append(dst, content.write, v) }}
}

// decimal has a fixed scale only if the field's annotation gives one.
func decimal(fields tuple, params annotation) element {
	var digits []byte
	write := func(dst, unscaled []byte, scale int64) ([]byte, error) {
		digits = data.AppendDecimal(digits[:0], unscaled, 0)
		precision := len(bytes.TrimPrefix(digits, []byte("-")))
		dst = fields[0].appendRaw(dst, raw{content: unscaled})
		return fields[1:].appendIntegers(dst, int64(precision), scale), nil
	}
	scale, err := strconv.ParseInt(params[scaleKey], 10, 32)
	if err != nil {
		return element{mapping.VariableDecimal(),
			fields.reader(func(p parts, s *data.Schema) (any, error) {
				return &data.Struct{Schema: s, Values: []any{int32(p.int32(2)), p[0].bytes()}}, nil
			}),
			func(dst []byte, v any) ([]byte, error) {
				members := v.(*data.Struct).Values
				return write(dst, members[1].([]byte), int64(members[0].(int32)))
			}}
	}
	precision, _ := strconv.Atoi(params[precisionKey]) // 0 if there is none
	return element{mapping.Decimal(int(scale), precision),
		fields.reader(func(p parts, _ *data.Schema) (any, error) {
			if p.int32(2) == scale && len(p[0].content) > 0 {
				return p[0].bytes(), nil
			}
			text := data.AppendDecimal(nil, p[0].content, int(p.int32(2)))
			return data.ParseDecimal(string(text), int(scale))
		}),
		func(dst []byte, v any) ([]byte, error) { return write(dst, v.([]byte), scale) }}
}

var (
	errYear     = errors.New("the date is incomplete, or not in the years 1 to 9999")
	errTime     = errors.New("the time is out of range")
	errFraction = errors.New("the time is finer than a millisecond; set the converter's " +
		fractionSetting + " to keep or truncate")
)

// inRange reports whether a Unix time is in the years 1 to 9999.
func inRange(seconds int64) bool { return seconds >= -62_135_596_800 && seconds < 253_402_300_800 }

const daySeconds = convert.DayMillis / 1000

func date(fields tuple) element {
	return element{&data.Schema{Type: data.TypeInt32, Name: data.DateName},
		fields.reader(func(p parts, _ *data.Schema) (any, error) {
			t := time.Date(int(p.int32(0)), time.Month(p.int32(1)), int(p.int32(2)), 0, 0, 0, 0, time.UTC)
			_, month, day := t.Date()
			if !inRange(t.Unix()) || int64(month) != p.int32(1) || int64(day) != p.int32(2) {
				return nil, errYear
			}
			return int32(t.Unix() / daySeconds), nil
		}),
		func(dst []byte, v any) ([]byte, error) {
			seconds := int64(v.(int32)) * daySeconds
			if !inRange(seconds) {
				return nil, errYear
			}
			year, month, day := time.Unix(seconds, 0).UTC().Date()
			return fields.appendIntegers(dst, int64(year), int64(month), int64(day)), nil
		}}
}

// checkNanos checks the fraction of a second that is being read.
func (c *protoCodec) checkNanos(nanos int64) error {
	switch {
	case nanos < 0 || nanos >= int64(time.Second):
		return errTime
	case nanos%int64(time.Millisecond) != 0 && c.fractions == "fail":
		return errFraction
	}
	return nil
}

func (c *protoCodec) timeOfDay(fields tuple) element {
	s := &data.Schema{Type: data.TypeInt64, Name: mapping.DebeziumTime + "NanoTime"}
	if c.sink && c.fractions != "keep" {
		s = kafkaTimes[timeMessage]
	}
	return element{s,
		fields.reader(func(p parts, s *data.Schema) (any, error) {
			seconds := p.int32(0)*3600 + p.int32(1)*60 + p.int32(2)
			nanos := p.int32(3)
			if seconds < 0 || seconds > daySeconds {
				return nil, errTime
			} else if s.Type == data.TypeInt32 {
				return int32(seconds*1e3 + nanos/1e6), c.checkNanos(nanos)
			}
			return seconds*1e9 + nanos, c.checkNanos(nanos)
		}),
		func(dst []byte, v any) ([]byte, error) {
			seconds, nanos := v.(int64)/1e9, v.(int64)%1e9
			if v.(int64) < 0 || seconds > daySeconds {
				return nil, errTime
			}
			return fields.appendIntegers(dst, seconds/3600, seconds/60%60, seconds%60, nanos), nil
		}}
}

// timestamp is a string if it must be exact, because no integer covers its range in nanoseconds.
func (c *protoCodec) timestamp(fields tuple) element {
	s := &data.Schema{Type: data.TypeString, Name: mapping.ZonedTimestampName}
	if c.sink && c.fractions != "keep" {
		s = kafkaTimes[timestampMessage]
	}
	return element{s,
		fields.reader(func(p parts, s *data.Schema) (any, error) {
			seconds, nanos := int64(p[0].number), p.int32(1)
			if !inRange(seconds) {
				return nil, errYear
			} else if s.Type == data.TypeInt64 {
				return seconds*1e3 + nanos/1e6, c.checkNanos(nanos)
			}
			return time.Unix(seconds, nanos).UTC().Format(time.RFC3339Nano), c.checkNanos(nanos)
		}),
		func(dst []byte, v any) ([]byte, error) {
			t, err := time.Parse(time.RFC3339Nano, v.(string))
			if err != nil || !inRange(t.Unix()) {
				return nil, errors.New("the value is not a timestamp in the years 1 to 9999")
			}
			return fields.appendIntegers(dst, t.Unix(), int64(t.Nanosecond())), nil
		}}
}

// document converts a Struct, a Value or a ListValue to the JSON that it stands for.
func (c *protoCodec) document(d protoreflect.MessageDescriptor) element {
	var projector mapping.Projector
	double := &data.Schema{Type: data.TypeFloat64}
	message := c.message.Other(d)
	return element{mapping.Document(),
		func(r raw, _ *data.Schema) (any, error) {
			text, err := message.Decode(nil, r.content)
			return string(text), err
		},
		func(dst []byte, v any) ([]byte, error) {
			tokens := json.NewDecoder(strings.NewReader(v.(string)))
			tokens.UseNumber()
			for token, err := tokens.Token(); err == nil; token, err = tokens.Token() {
				if n, ok := token.(json.Number); ok {
					if _, err := projector.Project(data.Value{Data: data.Number(n)}, double); err != nil {
						return nil, err
					}
				}
			}
			m := dynamicpb.NewMessage(d)
			if err := protojson.Unmarshal([]byte(v.(string)), m); err != nil {
				return nil, err
			}
			return proto.MarshalOptions{Deterministic: true}.MarshalAppend(dst, m)
		}}
}
