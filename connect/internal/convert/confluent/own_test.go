package confluent

import (
	"fmt"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"odradek/connect/data"
	"odradek/connect/internal/convert"
	"odradek/connect/internal/convert/mapping"
	"odradek/dev/testkit/suite"
	_ "odradek/dev/testkit/suite/fixedseed"
	"odradek/schema"
)

const (
	rowSchema = `{"type":"struct","optional":true,"name":"db.t.Value","field":"%s","fields":[
		{"field":"id","type":"int16","default":0},
		{"field":"note","type":"string","optional":true},
		{"field":"price","type":"bytes","name":"org.apache.kafka.connect.data.Decimal","version":1,
			"parameters":{"scale":"2","connect.decimal.precision":"6"},"default":"/w=="},
		{"field":"at","type":"int64","optional":true,"name":"io.debezium.time.MicroTimestamp",
			"version":1},
		{"field":"day","type":"int32","name":"org.apache.kafka.connect.data.Date"},
		{"field":"tags","type":"map","keys":{"type":"int32"},"values":{"type":"boolean"}}]}`
	row = `{"id":7,"note":null,"price":"AJY=","at":1,"day":-1,"tags":[[1,true]]}`
)

func changeEvent(t testing.TB) data.Value {
	return envelope(t, `{"type":"struct","name":"db.t.Envelope","version":2,"fields":[`+
		fmt.Sprintf(rowSchema+","+rowSchema, "before", "after")+`,
		{"field":"source","type":"struct","fields":[
			{"field":"snapshot","type":"string","optional":true,"default":"false"}]}]}`,
		`{"before":null,"after":`+row+`,"source":{"snapshot":"true"}}`)
}

func TestChangeEventsHaveConfluentsSchemas(t *testing.T) {
	for kind, want := range map[schema.Type]string{
		schema.Avro: `{"type":"record","name":"Envelope","namespace":"db.t","fields":[
		{"name":"before","type":["null",{"type":"record","name":"Value","fields":[
			{"name":"id","type":{"type":"int","connect.default":0,"connect.type":"int16"},"default":0},
			{"name":"note","type":["null","string"],"default":null},
			{"name":"price","type":{"type":"bytes","scale":2,"precision":6,"connect.version":1,
				"connect.parameters":{"scale":"2","connect.decimal.precision":"6"},"connect.default":"ÿ",
				"connect.name":"org.apache.kafka.connect.data.Decimal","logicalType":"decimal"},"default":"ÿ"},
			{"name":"at","type":["null",{"type":"long","connect.version":1,
				"connect.name":"io.debezium.time.MicroTimestamp"}],"default":null},
			{"name":"day","type":{"type":"int","connect.name":"org.apache.kafka.connect.data.Date",
				"logicalType":"date"}},
			{"name":"tags","type":{"type":"array","items":{"type":"record","name":"MapEntry",
				"namespace":"io.confluent.connect.avro",
				"fields":[{"name":"key","type":"int"},{"name":"value","type":"boolean"}]}}}],
			"connect.name":"db.t.Value"}],"default":null},
		{"name":"after","type":["null","Value"],"default":null},
		{"name":"source","type":{"type":"record","name":"ConnectDefault",
			"namespace":"io.confluent.connect.avro","fields":[{"name":"snapshot",
			"type":[{"type":"string","connect.default":"false"},"null"],"default":"false"}]}}],
		"connect.version":2,"connect.name":"db.t.Envelope"}`,
		schema.Protobuf: `syntax = "proto3"; package db.t; import "confluent/meta.proto";
		import "confluent/type/decimal.proto"; import "google/type/date.proto";
		message Envelope {
			optional Value before = 1; optional Value after = 2; ConnectDefault2 source = 3;
			message Value {
				int32 id = 1 [(confluent.field_meta) = {params: [{key: "connect.type", value: "int16"}]}];
				optional string note = 2;
				confluent.type.Decimal price = 3 [(confluent.field_meta) = {
					params: [{key: "precision", value: "6"}, {key: "scale", value: "2"}]}];
				optional int64 at = 4; google.type.Date day = 5; repeated ConnectDefault1Entry tags = 6;
				message ConnectDefault1Entry { int32 key = 1; bool value = 2; }
			}
			message ConnectDefault2 { optional string snapshot = 1; }
		}`,
	} {
		f := newFixture(t)
		_, err := f.encode(kind, fmt.Sprint("connect.meta.data=", kind == schema.Avro), changeEvent(t))
		suite.NoError(f, err)
		f.expectSchema(kind, want)
	}
}

func TestNullAndDefault(t *testing.T) {
	v := envelope(t, `{"type":"struct","fields":[
		{"field":"a","type":"int32","optional":true,"default":5}]}`, `{"a":null}`)
	f := newFixture(t)
	for _, kind := range kinds {
		for ignore, want := range map[bool]string{
			false: `{a int32?} {"a":5}`, true: `{a int32?} {"a":null}`} {
			raw, err := f.encode(kind, fmt.Sprint("ignore.default.for.nullables=", ignore), v)
			if suite.NoError(f, err); show(f.decode(kind, "", raw)) != want {
				t.Errorf("%s: got %s, want %s", kind, show(f.decode(kind, "", raw)), want)
			}
		}
	}
}

// The registry checks each default against its type.
func TestAvroDefaultsAreValid(t *testing.T) {
	const pair = `"type":"struct","fields":[{"field":"b","type":"int32","default":3},
		{"field":"c","type":"float","optional":true}]`
	f := newFixture(t)
	for _, c := range []struct {
		kind, literal string
		kept          bool
	}{
		{`"type":"double"`, `1`, true},
		{`"type":"string"`, `"NaN"`, true},
		{`"type":"double"`, `"NaN"`, false},
		{`"type":"float","optional":true`, `"-Infinity"`, false},
		{`"type":"array","items":{"type":"double"}`, `["Infinity",1]`, false},
		{`"type":"map","keys":{"type":"string"},"values":{"type":"float"}`, `{"k":"NaN"}`, false},
		{`"type":"array","items":{"type":"int32","optional":true}`, `[null,1]`, true},
		{pair, `{"b":1,"c":"NaN"}`, false},
		{pair, `{"b":1,"c":2}`, true},
	} {
		v := envelope(t, `{"type":"struct","fields":[{"field":"a",`+c.kind+`,"default":`+c.literal+
			`}]}`, `{"a":`+c.literal+`}`)
		if s, ok := v.Schema.Fields[0].Schema.Default.(*data.Struct); ok {
			s.Values[0] = nil // it stands for the member's own default
		}
		raw, err := f.encode(schema.Avro, "", v)
		suite.NoError(f, err)
		got, err := f.decode(schema.Avro, "", raw)
		suite.NoError(f, err)
		if show(got, nil) != show(v, nil) || (got.Schema.Fields[0].Schema.Default != nil) != c.kept {
			t.Errorf("%+v: got %s, default %v", c, show(got, nil), got.Schema.Fields[0].Schema.Default)
		}
	}
}

func TestOptions(t *testing.T) {
	const (
		text = `{"field":"a","type":"string","optional":true}`
		list = `{"field":"a","type":"array","optional":true,"items":{"type":"int8","optional":true}}`
		odd  = `{"field":"1 é","type":"boolean"}`
		cost = `{"field":"a","type":"bytes","name":"org.apache.kafka.connect.data.Decimal",
			"parameters":{"scale":"2"}}`
	)
	f := newFixture(t)
	for _, c := range []struct {
		kind                           schema.Type
		settings, field, payload, want string
	}{
		{schema.Avro, "", odd, `{"1 é":true}`, "error: scrub.invalid.names=true"},
		{schema.Avro, "scrub.invalid.names=true", odd, `{"1 é":true}`, `{"x1__C3_A9":true}`},
		{schema.Avro, "scrub.invalid.names=true", `{"field":"a-","type":"boolean"},
			{"field":"a.","type":"boolean"}`, `{"a-":true,"a.":false}`, "error: no valid form"},
		{schema.Protobuf, "", odd, `{"1 é":true}`, "error: scrub.invalid.names=true"},
		{schema.Protobuf, "scrub.invalid.names=true", odd, `{"1 é":true}`, `{"x1__C3_A9":true}`},
		{schema.Protobuf, "", text, `{"a":""}`, `{"a":""}`},
		{schema.Protobuf, "", text, `{"a":null}`, `{}`},
		{schema.Protobuf, "wrapper.for.nullables=true", text, `{"a":null}`, `{}`},
		{schema.Protobuf, "wrapper.for.nullables=true", text, `{"a":""}`, `{"a":""}`},
		{schema.Protobuf, "optional.for.nullables=false", text, `{"a":null}`, "error: zero.for.nulls"},
		{schema.Protobuf, "optional.for.nullables=false zero.for.nulls=true", text, `{}`, `{"a":""}`},
		{schema.Protobuf, "", list, `{"a":null}`, `{"a":[],"a_is_null":true}`},
		{schema.Protobuf, "zero.for.nulls=true", list, `{"a":null}`, `{"a":[]}`},
		{schema.Protobuf, "zero.for.nulls=true", list, `{"a":[null]}`, "error: cannot contain null"},
		{schema.JSON, "", cost, `{"a":"AJY="}`, `{"a":"AJY="}`},
		{schema.JSON, "decimal.format=NUMERIC", cost, `{"a":"AJY="}`, `{"a":1.50}`},
	} {
		raw, err := f.encode(c.kind, c.settings,
			envelope(t, `{"type":"struct","fields":[`+c.field+`]}`, c.payload))
		got := fmt.Sprint("error: ", err)
		if err == nil {
			got = f.consume(raw)
		}
		if !matches(got, c.want) {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}

// Two columns can have one struct type, but different parameters and defaults.
func TestRepeatedRecordKeepsItsOwnParameters(t *testing.T) {
	const point = `"type":"struct","name":"Point","fields":[{"field":"x","type":"int32"}]`
	v := envelope(t, `{"type":"struct","fields":[
		{"field":"a",`+point+`,"parameters":{"initial":"1"},"default":{"x":1}},
		{"field":"b",`+point+`},{"field":"c",`+point+`,"parameters":{"other":"2"}}]}`,
		`{"a":{"x":1},"b":{"x":2},"c":{"x":3}}`)
	f := newFixture(t)
	raw, err := f.encode(schema.Avro, "", v)
	suite.NoError(f, err)
	got, err := f.decode(schema.Avro, "", raw)
	if suite.NoError(f, err); !got.Schema.Equal(v.Schema) {
		text, _ := jsonConverter(t).Append(nil, got)
		t.Errorf("got %s", text)
	}
}

// generator draws schemas and values that a format can represent.
type generator struct {
	*rapid.T
	protobuf bool
	names    int
}

func (g *generator) schema(depth int, inList bool) *data.Schema {
	last := data.TypeStruct
	if depth == 3 {
		last = data.TypeBytes
	}
	s := &data.Schema{Type: data.Type(rapid.IntRange(1, int(last)).Draw(g.T, "type")),
		Optional: rapid.Bool().Draw(g.T, "optional")}
	list := s.Type == data.TypeArray || s.Type == data.TypeMap
	if g.protobuf && (list && inList || depth == 0) {
		s.Type, list = data.TypeStruct, false
	}
	if g.protobuf && (list || inList) {
		s.Optional = false
	}
	switch s.Type {
	case data.TypeBytes:
		if rapid.Bool().Draw(g.T, "decimal") {
			s = mapping.Decimal(rapid.IntRange(-2, 70).Draw(g.T, "scale"), 0)
		}
	case data.TypeArray:
		s.Value = g.schema(depth+1, true)
	case data.TypeMap:
		g.names++
		s.Name, s.Value = fmt.Sprint("M", g.names), g.schema(depth+1, false)
		s.Key = &data.Schema{Type: rapid.SampledFrom(
			[]data.Type{data.TypeString, data.TypeInt64}).Draw(g.T, "key")}
	case data.TypeStruct:
		for i := range rapid.IntRange(1, 4).Draw(g.T, "fields") {
			s.Fields = append(s.Fields,
				data.Field{Name: fmt.Sprint("f", 9-i), Schema: g.schema(depth+1, false)})
		}
	}
	return s
}

func (g *generator) value(s *data.Schema) any {
	if s.Optional && rapid.Bool().Draw(g.T, "null") {
		return nil
	}
	switch s.Type {
	case data.TypeArray:
		elements := []any{}
		for range rapid.IntRange(0, 2).Draw(g.T, "length") {
			elements = append(elements, g.value(s.Value))
		}
		return elements
	case data.TypeMap:
		if rapid.Bool().Draw(g.T, "empty") {
			return data.Map{}
		}
		return data.Map{{Key: g.value(s.Key), Value: g.value(s.Value)}}
	case data.TypeStruct:
		v := &data.Struct{Schema: s}
		for _, f := range s.Fields {
			v.Values = append(v.Values, g.value(f.Schema))
		}
		return v
	}
	return []*rapid.Generator[any]{nil, rapid.Int8().AsAny(), rapid.Int16().AsAny(),
		rapid.Int32().AsAny(), rapid.Int64().AsAny(), rapid.Float32().AsAny(), rapid.Float64().AsAny(),
		rapid.Bool().AsAny(), rapid.String().AsAny(), rapid.SliceOfN(rapid.Byte(), 1, 12).AsAny(),
	}[s.Type].Draw(g.T, "scalar")
}

func TestRoundTrip(t *testing.T) {
	suite.QuickChecks(t, 3)
	f := newFixture(t)
	for _, kind := range kinds {
		source, sink := f.open(kind, convert.Role{}, ""), f.open(kind, convert.Role{Sink: true}, "")
		rapid.Check(t, func(r *rapid.T) {
			g := &generator{T: r, protobuf: kind == schema.Protobuf}
			v := data.Value{Schema: g.schema(0, false)}
			if v.Data = g.value(v.Schema); v.Data == nil {
				return
			}
			raw, err := source.Append(t.Context(), []byte{}, "t", v)
			if err != nil {
				r.Fatal(kind, err)
			}
			f.consume(raw)
			decoded, err := sink.Decode(t.Context(), raw, "t", nil)
			got, want := show(decoded, err), show(v, nil)
			if g.protobuf { // everything is optional
				got, want = strings.ReplaceAll(got, "?", ""), strings.ReplaceAll(want, "?", "")
			}
			if got != want || !g.protobuf && !decoded.Schema.Equal(v.Schema) {
				r.Fatalf("%s: got %s, want %s", kind, got, want)
			}
		})
	}
}

// BenchmarkChangeEvent compares the converters with Kafka's JSON converter.
func BenchmarkChangeEvent(b *testing.B) {
	f, v := newFixture(b), changeEvent(b)
	measure := func(name string, encode func([]byte) ([]byte, error), decode func([]byte) error) {
		raw, err := encode([]byte{})
		b.Run(name+"/encode", func(b *testing.B) {
			for b.Loop() && err == nil {
				raw, err = encode(raw[:0])
			}
			b.ReportMetric(float64(len(raw)), "bytes/record")
		})
		b.Run(name+"/decode", func(b *testing.B) {
			for b.Loop() && err == nil {
				err = decode(raw)
			}
		})
		suite.NoError(f, err)
	}
	plain := jsonConverter(b)
	measure("JsonConverter", func(dst []byte) ([]byte, error) { return plain.Append(dst, v) },
		func(raw []byte) error { _, err := plain.Decode(raw); return err })
	for _, kind := range kinds {
		source, sink := f.open(kind, convert.Role{}, ""), f.open(kind, convert.Role{Sink: true}, "")
		measure(string(kind),
			func(dst []byte) ([]byte, error) { return source.Append(b.Context(), dst, "t", v) },
			func(raw []byte) error { _, err := sink.Decode(b.Context(), raw, "t", nil); return err })
	}
}
