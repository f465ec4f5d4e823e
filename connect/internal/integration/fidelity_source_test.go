package integration

import (
	"fmt"
	"strings"
	"time"

	"odradek/connect/data"
)

type sourceType struct {
	*data.Schema
	draw func() (value, meaning any)
}

// sourceGenerator builds values as a source connector does.
type sourceGenerator struct {
	*generator
	converter string
}

func sourceTopic(g *generator, converter string) topic {
	root := sourceGenerator{g, converter}.structure(0)
	t := topic{converter: converter}
	t.schemaless = strings.Contains(converter, "schemas.enable=false")
	for range recordsPerTopic {
		value, meaning := root.draw()
		t.values = append(t.values, data.Value{Schema: root.Schema, Data: value})
		t.meanings = append(t.meanings, meaning.(object))
	}
	return t
}

// scalarTopic uses one of the converters of a single value.
func scalarTopic(g *generator) topic {
	physical := data.TypeInt16 + data.Type(g.IntN(8))
	classes := []string{"Short", "Integer", "Long", "Float", "Double", "Boolean", "String",
		oneOf(g, "ByteArray", "BinaryData", "ByteBuffer")}
	t := topic{converter: classes[physical-data.TypeInt16] + "Converter"}
	t.transforms = []string{"HoistField$Value field=v"}
	scalar := sourceGenerator{generator: g}.primitive(physical)
	for range recordsPerTopic {
		value, meaning := scalar.draw()
		t.values = append(t.values, data.Value{Schema: scalar.Schema, Data: value})
		t.meanings = append(t.meanings, object{"v": meaning})
	}
	return t
}

func (g sourceGenerator) primitive(t data.Type) sourceType {
	return sourceType{&data.Schema{Type: t}, func() (any, any) {
		if t <= data.TypeInt64 {
			n := g.integer(8 << (t - data.TypeInt8))
			return []any{int8(n), int16(n), int32(n), n}[t-data.TypeInt8], whole(n)
		}
		values := []any{g.float32(), g.float(), g.oneIn(2), g.rawText(), g.bytes(g.IntN(5))}
		return values[t-data.TypeFloat32], values[t-data.TypeFloat32]
	}}
}

var sourceTimes = []timeType{
	{data.DateName, "date", day, 32},
	{data.TimeName, "clock", time.Millisecond, 32},
	{data.TimestampName, "instant", time.Millisecond, 64},
	{"io.debezium.time.Date", "date", day, 32},
	{"io.debezium.time.Time", "clock", time.Millisecond, 32},
	{"io.debezium.time.MicroTime", "clock", time.Microsecond, 64},
	{"io.debezium.time.NanoTime", "clock", time.Nanosecond, 64},
	{"io.debezium.time.Timestamp", "local", time.Millisecond, 64},
	{"io.debezium.time.MicroTimestamp", "local", time.Microsecond, 64},
	{"io.debezium.time.NanoTimestamp", "local", time.Nanosecond, 64},
}

func (g sourceGenerator) logical() sourceType {
	size, precision, scale := g.decimalType()
	switch g.IntN(8) {
	case 0, 1:
		if g.dares() {
			scale = oneOf(g.generator, -3, 1001)
		}
		s := &data.Schema{Type: data.TypeBytes, Name: data.DecimalName, Parameters: []data.Parameter{
			{Name: "scale", Value: fmt.Sprint(scale)},
			{Name: "connect.decimal.precision", Value: fmt.Sprint(precision)}}}
		return sourceType{s, func() (any, any) {
			raw := g.bytes(size)
			return raw, scaled{raw, scale}.value()
		}}
	case 2:
		s := &data.Schema{Type: data.TypeStruct, Name: "io.debezium.data.VariableScaleDecimal",
			Fields: []data.Field{{Name: "scale", Schema: &data.Schema{Type: data.TypeInt32}},
				{Name: "value", Schema: &data.Schema{Type: data.TypeBytes}}}}
		return sourceType{s, func() (any, any) {
			d := scaled{g.bytes(size), g.IntN(40) - 10}
			return &data.Struct{Schema: s, Values: []any{int32(d.scale), d.unscaled}}, d
		}}
	case 3:
		s := &data.Schema{Type: data.TypeString, Name: "io.debezium.time.ZonedTimestamp"}
		return sourceType{s, func() (any, any) {
			text := oneOf(g.generator, "0000-01-01T00:00:00Z", "2026-07-01T23:59:59.999999-09:30")
			if g.dares() {
				text = "1969-12-31T23:59:59.999999999Z"
			}
			return text, zoned(text)
		}}
	}
	t := oneOf(g.generator, sourceTimes...)
	s := &data.Schema{Type: data.TypeInt64, Name: t.name, Version: 1}
	if t.bits == 32 {
		s.Type = data.TypeInt32
	}
	return sourceType{s, func() (any, any) {
		n, meaning := g.moment(t)
		if t.bits == 32 {
			return int32(n), meaning
		}
		return n, meaning
	}}
}

// member returns the type of a field, or of an item of a collection.
func (g sourceGenerator) member(depth int, isItem bool) sourceType {
	// Protobuf's lists hold neither lists nor nulls.
	plain := isItem && strings.HasPrefix(g.converter, "Protobuf") && !g.dares()
	var t sourceType
	switch choice := g.IntN(10); {
	case choice == 0 && depth < depthMax:
		t = g.structure(depth)
	case choice < 3 && depth < depthMax && !plain:
		t = g.collection(depth)
	case choice < 6:
		t = g.logical()
	default:
		t = g.primitive(data.TypeInt8 + data.Type(g.IntN(9)))
	}
	if g.oneIn(2) && (t.Type < data.TypeArray || g.dares()) {
		t.Default, _ = t.draw()
	}
	t.Optional = !plain && g.oneIn(2)
	return sourceType{t.Schema, func() (any, any) {
		if t.Optional && g.oneIn(3) {
			return nil, nil
		}
		return t.draw()
	}}
}

func (g sourceGenerator) collection(depth int) sourceType {
	item := g.member(depth+1, true)
	s := &data.Schema{Type: data.TypeArray, Value: item.Schema}
	if g.oneIn(2) {
		s.Type = data.TypeMap
		s.Key = &data.Schema{Type: oneOf(g.generator, data.TypeString, data.TypeInt32)}
	}
	return sourceType{s, func() (any, any) {
		elements, members := []any{}, data.Map{}
		var list []any
		var pairs entries
		for i, key := range g.keys() {
			value, meaning := item.draw()
			elements = append(elements, value)
			list = append(list, meaning)
			members = append(members, data.Entry{Key: key, Value: value})
			pairs = append(pairs, [2]any{key, meaning})
			if s.Key != nil && s.Key.Type == data.TypeInt32 {
				members[i].Key = int32(-i)
				pairs[i][0] = whole(int64(-i))
			}
		}
		if s.Type == data.TypeArray {
			return elements, list
		}
		return members, pairs
	}}
}

func (g sourceGenerator) structure(depth int) sourceType {
	s := &data.Schema{Type: data.TypeStruct, Name: oneOf(g.generator, "", "shop."+g.typeName())}
	var types []sourceType
	for _, name := range g.fieldNames(strings.HasPrefix(g.converter, "Json") || g.dares()) {
		t := g.member(depth+1, false)
		types = append(types, t)
		s.Fields = append(s.Fields, data.Field{Name: name, Schema: t.Schema})
	}
	return sourceType{s, func() (any, any) {
		values, meaning := make([]any, len(types)), object{}
		for i, t := range types {
			values[i], meaning[s.Fields[i].Name] = t.draw()
		}
		return &data.Struct{Schema: s, Values: values}, meaning
	}}
}
