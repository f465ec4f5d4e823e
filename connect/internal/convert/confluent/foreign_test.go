package confluent

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"odradek/connect/data"
	"odradek/connect/internal/convert"
	"odradek/connect/internal/exact"
	"odradek/dev/testkit/suite"
	"odradek/schema"
	"odradek/schema/serde"
)

// record returns an Avro record with the fields a, b and so on.
func record(types ...string) string {
	for i, t := range types {
		types[i] = fmt.Sprintf(`{"name":"%c","type":%s}`, 'a'+i, t)
	}
	return `{"type":"record","name":"n.R","fields":[` + strings.Join(types, ",") + `]}`
}

func logical(kind, name string) string {
	return fmt.Sprintf(`{"type":%q,"logicalType":%q}`, kind, name)
}

func message(fields string) string {
	return `syntax = "proto3"; package n; import "google/protobuf/timestamp.proto";
		import "google/protobuf/struct.proto"; import "google/protobuf/wrappers.proto";
		import "google/type/date.proto"; import "google/type/timeofday.proto";
		import "confluent/type/decimal.proto"; message M {` + fields + `}`
}

const (
	avroDecimal = `{"type":"fixed","name":"D","size":4,"logicalType":"decimal",
		"precision":4,"scale":2}`
	avroEnum  = `{"type":"enum","name":"E","symbols":["X","Y"]}`
	avroUnion = `["int","null","string",
		{"type":"record","name":"P","fields":[{"name":"x","type":"long"}]}]`
	protoOneof = `int32 n = 1; oneof o { string s = 2; M m = 3; }`
	protoTimes = `google.protobuf.Timestamp a = 1; google.type.TimeOfDay b = 2;`
	fineTimes  = `{"a":"1969-12-31T23:59:59.000000001Z","b":{"hours":1,"nanos":1000001}}`
	jsonObject = `{"type":"object","properties":{"a":{"type":"integer"}}}`
)

// foreign has the schemas of other programs, one of their documents, and what a sink receives.
var foreign = []struct {
	kind                           schema.Type
	text, settings, document, want string
}{
	{schema.Avro, `"bytes"`, "", `"\u0001"`, `bytes "AQ=="`},
	{schema.Avro, record(avroEnum, `"null"`, `["long"]`, `{"type":"map","values":["null","float"]}`),
		"",
		`{"a":"Y","b":null,"c":1,"d":{"k":null}}`,
		`{a E, b string?, c int64, d <string float32?>} {"a":"Y","b":null,"c":1,"d":{"k":null}}`},
	{schema.Avro, record(avroDecimal, logical("bytes", "big-decimal")), "",
		`{"a":-0.01,"b":"\u0002\u000f\u0002"}`,
		`{a Decimal, b {scale int32, value bytes}} {"a":-0.01,"b":{"scale":1,"value":"Dw=="}}`},
	{schema.Avro, record(logical("int", "date"), logical("long", "timestamp-micros"),
		logical("long", "local-timestamp-nanos"), logical("long", "time-micros")), "",
		`{"a":"1970-01-02","b":"1970-01-01T00:00:01Z","c":"1970-01-01T00:00:01","d":"00:00:02"}`,
		`{a Date, b MicroTimestamp, c NanoTimestamp, d MicroTime} ` +
			`{"a":1,"b":1000000,"c":1000000000,"d":2000000}`},
	{schema.Avro, `{"type":"fixed","name":"U","size":16,"logicalType":"uuid"}`, "",
		`"a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11"`, `Uuid "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11"`},
	{schema.Avro, `{"type":"fixed","name":"U","size":12,"logicalType":"duration"}`, "",
		`"\u0001\u0000\u0000\u0000ÿÿÿÿ\u0003\u0000\u0000\u0000"`,
		`{months int64, days int64, milliseconds int64} ` +
			`{"months":1,"days":4294967295,"milliseconds":3}`},
	{schema.Avro, avroUnion, "", `"s"`,
		`{int int32?, string string?, P {x int64}?}? {"int":null,"string":"s","P":null}`},
	{schema.Avro, avroUnion, "enhanced.avro.schema.support=true", `{"x":1}`,
		`{int int32?, string string?, P {x int64}?}? {"int":null,"string":null,"P":{"x":1}}`},
	{schema.Avro, `[{"type":"fixed","name":"a.F","size":1},{"type":"fixed","name":"b.F","size":1}]`,
		"",
		`{"b.F":"x"}`, "error: enhanced.avro.schema.support=true"},
	{schema.Avro, record(`"int"`, `["null","R"]`), "", `{"a":1,"b":{"a":2,"b":null}}`,
		`{a int32, b Json?} {"a":1,"b":{"a":2,"b":null}}`},
	{schema.Avro, `{"type":"int","connect.type":"int8"}`, "", `128`, "error: exceeds"},

	{schema.Protobuf, message(`uint32 a = 1; fixed64 b = 2; sint64 c = 3; optional bool d = 4;`), "",
		`{"a":4294967295,"b":"18446744073709551615"}`, `{a int64?, b Decimal?, c int64?, d boolean?} ` +
			`{"a":4294967295,"b":18446744073709551615,"c":0,"d":null}`},
	{schema.Protobuf, message(`enum E { X = 0; Y = 5; } E a = 1; map<string, E> b = 2;`), "",
		`{"a":"Y","b":{"z":"X","k":"Y"}}`, `{a E?, b <string E?>?} {"a":"Y","b":{"k":"Y","z":"X"}}`},
	{schema.Protobuf, message(`enum E { X = 0; Y = 5; } E a = 1;`), "int.for.enums=true",
		`{"a":"Y"}`, `{a E?} {"a":5}`},
	{schema.Protobuf, message(protoOneof), "", `{"n":1,"s":""}`,
		`{o_0 {s string?, m Json?}?, n int32?} {"o_0":{"s":"","m":null},"n":1}`},
	{schema.Protobuf, message(protoOneof), "flatten.unions=true", `{"m":{"n":2}}`,
		`{n int32?, s string?, m Json?} {"n":0,"s":null,"m":{"n":2,"s":null,"m":null}}`},
	{schema.Protobuf, message(protoTimes), "", fineTimes, "error: submillisecond.handling.mode"},
	{schema.Protobuf, message(protoTimes), "submillisecond.handling.mode=keep", fineTimes,
		`{a ZonedTimestamp?, b NanoTime?} {"a":"1969-12-31T23:59:59.000000001Z","b":3600001000001}`},
	{schema.Protobuf, message(protoTimes), "submillisecond.handling.mode=truncate", fineTimes,
		`{a Timestamp?, b Time?} {"a":-1000,"b":3600001}`},
	{schema.Protobuf, message(protoTimes), "", `{"a":"1969-12-31T23:59:59.001Z","b":{"hours":24}}`,
		`{a Timestamp?, b Time?} {"a":-999,"b":86400000}`},
	{schema.Protobuf, message(`google.type.Date a = 1;`), "", `{"a":{"month":2,"day":3}}`,
		"error: incomplete"},
	{schema.Protobuf, message(`google.protobuf.Struct a = 1; confluent.type.Decimal b = 2;
		google.protobuf.UInt32Value c = 3;`), "wrapper.for.nullables=true",
		`{"a":{"k":[1,null]},"b":{"value":"Dw==","scale":1,"precision":2},"c":0}`,
		`{a Json?, b {scale int32, value bytes}?, c int64?} ` +
			`{"a":{"k":[1,null]},"b":{"scale":1,"value":"Dw=="},"c":0}`},
	{schema.Protobuf, `message M { required int32 a = 1; optional int32 b = 2 [default = 5]; }`, "",
		`{"a":1}`, `{a int32?, b int32?} {"a":1,"b":null}`},

	{schema.JSON, `{}`, "", `{"a":[1e400]}`, `any {"a":[1e400]}`},
	{schema.JSON, `{"properties":{"z":{"enum":["x",null]},"b":{"type":["number","null"]},
		"c":{"type":"integer","default":3},"d":{"oneOf":[{"type":"string"},{"type":"boolean"}]}},
		"required":["z"]}`, "", `{"z":"x","b":0.10000000000000001,"d":true}`,
		`{z string?, b float64?, c int64?, d Json?} {"z":"x","b":0.1,"c":3,"d":true}`},
	{schema.JSON, `{"definitions":{"p":` + jsonObject + `},"allOf":[{"$ref":"#/definitions/p"},
		{"properties":{"b":{"type":"array","items":{"$ref":"#"}}},"required":["a"]}]}`, "",
		`{"a":1,"b":[{"a":2,"b":[]}]}`,
		`{a int64, b [{a int64, b Json?}]?} {"a":1,"b":[{"a":2,"b":[]}]}`},
	{schema.JSON, `{"type":"array","items":{"$ref":"#"}}`, "", `[[[]]]`, `[[Json?]] [[[]]]`},
	{schema.JSON, `{"type":"object","additionalProperties":{"type":"string"}}`, "", `{"k":"v"}`,
		`<string string> {"k":"v"}`},
	{schema.JSON, jsonObject, "", `{"a":9223372036854775808}`, "error: cannot hold"},
	{schema.JSON, `{"type":"number"}`, "", `9007199254740993`, "error: cannot hold"},
	{schema.JSON, jsonObject, "", `{"a":1,"b":2}`, "error: preserve.additional.properties=true"},
	{schema.JSON, jsonObject, "preserve.additional.properties=true", `{"a":1,"b":"x"}`,
		`{a int64?, __connect_additional_properties__ <string Json?>?} ` +
			`{"a":1,"__connect_additional_properties__":{"b":"x"}}`},
}

func TestForeignSchemas(t *testing.T) {
	for _, c := range foreign {
		f := newFixture(t)
		raw := f.produce(f.register(c.kind, c.text), c.document)
		v, err := f.decode(c.kind, c.settings, raw)
		if got := show(v, err); !matches(got, c.want) {
			t.Errorf("%s:\ngot  %s\nwant %s", c.text, got, c.want)
		}
		if err != nil || strings.Contains(c.want, "o_0") {
			continue // a source has the members of a oneof as fields of their message
		}
		written, err := f.encode(c.kind, selectLatest+c.settings, v)
		if err != nil {
			t.Errorf("%s: writing: %v", c.text, err)
		} else if got := show(f.decode(c.kind, c.settings, written)); got != c.want {
			t.Errorf("%s: after writing:\ngot  %s\nwant %s", c.text, got, c.want)
		}
	}
}

func FuzzDecode(z *testing.F) {
	f := newFixture(z)
	var sinks []convert.Remote
	var prefixes [][]byte
	for i, c := range foreign {
		raw := f.produce(f.register(c.kind, c.text), c.document)
		sink := f.open(c.kind, convert.Role{Sink: true}, c.settings)
		sinks, prefixes = append(sinks, sink), append(prefixes, raw[:5:5])
		z.Add(uint8(i), raw[5:])
	}
	z.Fuzz(func(t *testing.T, n uint8, payload []byte) {
		i := int(n) % len(sinks)
		v, err := sinks[i].Decode(t.Context(), append(prefixes[i], payload...), "t", nil)
		if got := show(v, nil); err == nil && strings.HasPrefix(got, "error") {
			t.Fatalf("the value does not match its schema: %s", got)
		}
	})
}

func TestReferences(t *testing.T) {
	for _, c := range []struct {
		kind                 schema.Type
		name, imported, text string
	}{
		{schema.Avro, "n.R", record(`"long"`),
			`{"type":"record","name":"O","fields":[{"name":"r","type":"n.R"}]}`},
		{schema.Protobuf, "m.proto", message(`int64 a = 1;`),
			`syntax = "proto3"; import "m.proto"; message O { n.M r = 1; }`},
		{schema.JSON, "r.json", jsonObject, `{"properties":{"r":{"$ref":"r.json"}}}`},
	} {
		f := newFixture(t)
		f.register(c.kind, c.imported)
		entry := f.register(c.kind, c.text,
			schema.Reference{Name: c.name, Subject: "t-value", Version: 1})
		got := show(f.decode(c.kind, "", f.produce(entry, `{"r":{"a":1}}`)))
		if strings.ReplaceAll(got, "?", "") != `{r {a int64}} {"r":{"a":1}}` {
			t.Errorf("%s: got %s", c.kind, got)
		}
	}
}

func TestProjection(t *testing.T) {
	named := func(kind, name string) string { return fmt.Sprintf(`"type":%q,"name":%q`, kind, name) }
	const cents = `"type":"bytes","name":"org.apache.kafka.connect.data.Decimal",
		"parameters":{"scale":"3"}`
	micros := named("int64", "io.debezium.time.MicroTimestamp")
	millis := logical("long", "timestamp-millis")
	// An empty from is schemaless. A mismatch of the schemas is not a bad record.
	for _, c := range []struct{ from, payload, to, want string }{
		{`"type":"int16"`, `1`, record(`"double"`, `"int","default":4`), `{"a":1,"b":4}`},
		{`"type":"int16"`, `1`, record(`"int"`, `["string","null"],"default":"x"`), `{"a":1,"b":"x"}`},
		{`"type":"int16"`, `1`, record(`"int"`, `"int"`), `error: unusable schema: the record does not`},
		{`"type":"int16"`, `1`, `{"type":"record","name":"R","fields":[]}`, "error: unusable"},
		{`"type":"int16"`, `1`, record(`"string"`), "error: unusable"},
		{`"type":"int16","optional":true`, `null`, record(`"int","default":4`), "error: is null"},
		{`"type":"int64"`, `2147483648`, record(`"int"`), "error: cannot hold"},
		{`"type":"int64"`, `16777217`, record(`"float"`), "error: cannot hold"},
		{`"type":"double"`, `0.123456789`, record(`"float"`), "error: cannot hold"},
		{`"type":"double"`, `1.5`, record(`"long"`), "error: cannot hold"},
		{cents, `1.500`, record(avroDecimal), `{"a":1.50}`},
		{cents, `1.501`, record(avroDecimal), "error: decimal places"},
		{cents, `100`, record(avroDecimal), "error: precision 4"},
		{cents, `1.500`, record(`"bytes"`), "error: unusable"},
		{cents, `1.500`, record(logical("bytes", "big-decimal")), `{"a":"\u0004\u0005\u00DC\u0006"}`},
		{micros, `1000`, record(millis), `{"a":"1970-01-01T00:00:00.001Z"}`},
		{micros, `1001`, record(millis), "error: cannot hold"},
		{micros, `1000`, record(logical("int", "time-millis")), "error: unusable"},
		{named("string", "io.debezium.time.ZonedTimestamp"), `"1970-01-01T01:00:00.5+01:00"`,
			record(millis), `{"a":"1970-01-01T00:00:00.5Z"}`},
		{named("string", "io.debezium.data.Json"), `"[1]"`,
			record(`{"type":"array","items":"int"}`), `{"a":[1]}`},
		{`"type":"string"`, `"Z"`, record(avroEnum), "error: not a symbol"},
		{"", `{"x":1}`, record(avroUnion), `{"a":{"x":1}}`},
		{"", `{"y":1}`, record(avroUnion), "error: no branch"},
		{"", `0.1`, record(`"float"`), `{"a":0.1}`},
		{"", `true`, record(`"float"`), "error: requires float32"},
	} {
		from := `{"type":"struct","fields":[{"field":"a",` + c.from + `}]}`
		if c.from == "" {
			from = "null"
		}
		f := newFixture(t)
		f.register(schema.Avro, c.to)
		raw, err := f.encode(schema.Avro, selectLatest, envelope(t, from, `{"a":`+c.payload+`}`))
		got := fmt.Sprint("error: ", err)
		if err == nil {
			got = f.consume(raw)
		}
		if !matches(got, c.want) ||
			errors.Is(err, convert.ErrSchema) != strings.Contains(c.want, "unusable") {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}

func TestSelectedSchemaIsEnforced(t *testing.T) {
	for _, c := range []struct {
		kind                 schema.Type
		text, document, want string
	}{
		{schema.Protobuf, message(protoOneof), `{"s":"","m":{}}`, "another field of oneof"},
		{schema.Protobuf, message(`uint32 a = 1;`), `{"a":-1}`, "out of the range"},
		{schema.Protobuf, message(`uint64 a = 1;`), `{"a":-1}`, "out of the range"},
		{schema.Protobuf, message(`map<string, M> a = 1;`), `{"a":{"k":null}}`, "zero.for.nulls"},
		{schema.Protobuf, message(`google.protobuf.Value a = 1;`), `{"a":9007199254740993}`,
			"cannot hold"},
		{schema.Protobuf, `message M { required int32 a = 1; }`, `{}`, "required"},
		{schema.JSON, `{"properties":{"a":{"type":"integer","maximum":1}}}`, `{"a":2}`, "maximum"},
	} {
		f := newFixture(t)
		id := f.register(c.kind, c.text).ID
		f.register(schema.Avro, `"int"`)
		_, err := f.encode(c.kind, fmt.Sprint("auto.register.schemas=false use.schema.id=", id),
			envelope(t, "null", c.document))
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}

func TestAmbiguousUnionsEndQuickly(t *testing.T) {
	f := newFixture(t)
	f.register(schema.Avro, `{"type":"record","name":"A","fields":[{"name":"a","type":["A",
		{"type":"record","name":"B","fields":[{"name":"a","type":["A","B"]}]}]}]}`)
	v := envelope(t, "null", strings.Repeat(`{"a":`, 100)+"1"+strings.Repeat("}", 100))
	if _, err := f.encode(schema.Avro, selectLatest, v); classOf(err) != "record" {
		t.Error(err)
	}
}

func TestSinkProjectsToLatestVersion(t *testing.T) {
	f := newFixture(t)
	raw := f.produce(f.register(schema.Avro, record(`"int"`)), `{"a":1}`)
	f.register(schema.Avro, record(`"long"`, `"string","default":"x"`))
	got := show(f.decode(schema.Avro, selectLatest, raw))
	if got != `{a int64, b string} {"a":1,"b":"x"}` {
		t.Error(got)
	}
}

func TestSchemaThatExpandsExponentially(t *testing.T) {
	text := `{"type":"record","name":"T0","fields":[]}`
	for i := range 30 {
		text = fmt.Sprintf(`{"type":"record","name":"T%d","fields":[{"name":"a","type":["null",%s]},
			{"name":"b","type":["null","T%d"]}]}`, i+1, text, i)
	}
	f := newFixture(t)
	entry := f.register(schema.Avro, text)
	raw := append(serde.AppendPrefix(nil, entry.ID, entry.Schema.(schema.Message)), 0, 0)
	if got := show(f.decode(schema.Avro, "", raw)); !matches(got, "error: expands to more") {
		t.Error(got)
	}
	if _, err := f.encode(schema.Avro, selectLatest, data.Value{Data: data.Map{}}); err != nil {
		t.Error(err)
	}
}

// The PostgreSQL sink must not write what an omitted TOAST column has become.
func TestOmittedColumnsStayUnchanged(t *testing.T) {
	columns := []string{"text", "blob", "list", "pairs"}
	var notes exact.Notes
	for _, name := range columns {
		notes = append(notes, exact.Note{Path: []string{exact.Value, name}, Unchanged: true})
	}
	for kind, text := range map[schema.Type]string{
		schema.Avro: `{"type":"record","name":"R","fields":[{"name":"id","type":"int"},
			{"name":"text","type":["string","null"],"default":"a"},
			{"name":"blob","type":"bytes","default":"b"},
			{"name":"list","type":[{"type":"array","items":"int"},"null"],"default":[1]},
			{"name":"pairs","type":{"type":"map","values":"int"},"default":{"k":1,"a":2}}]}`,
		schema.Protobuf: `syntax = "proto3"; message R { int32 id = 1; string text = 2; bytes blob = 3;
			repeated int32 list = 4; map<string, string> pairs = 5; }`,
		schema.JSON: `{"type":"object","properties":{"id":{"type":"integer"},
			"text":{"type":"string","default":"a"},"blob":{"default":{"k":1,"a":2}},
			"list":{"type":"array","items":{"type":"integer"},"default":[1]},
			"pairs":{"type":"object","additionalProperties":{"type":"integer"},"default":{"k":1,"a":2}}}}`,
	} {
		f := newFixture(t)
		f.register(kind, text)
		raw, err := f.encode(kind, selectLatest,
			envelope(t, `{"type":"struct","fields":[{"field":"id","type":"int32"}]}`, `{"id":1}`))
		suite.NoError(f, err)
		for _, settings := range []string{"", selectLatest} {
			row, err := f.decode(kind, settings, raw)
			if got := notes.Unchanged(row, exact.Value); len(got) != len(columns) {
				t.Errorf("%s %s: only %q are unchanged in %s", kind, settings, got, show(row, err))
			}
		}
	}
}

func TestProtobufRequiredFields(t *testing.T) {
	const inner = ` message I { required int32 n = 1; }`
	for _, c := range []struct{ fields, document, payload string }{
		{`required int32 a = 1;`, `{}`, ""},
		{`optional I a = 1;`, `{"a":{}}`, "\x0a\x00"},
		{`map<string, I> a = 1;`, `{"a":{"":{}}}`, "\x0a\x00"},
	} {
		f := newFixture(t)
		f.register(schema.Protobuf, `syntax = "proto2"; message R {`+c.fields+`}`+inner)
		_, writeErr := f.encode(schema.Protobuf, selectLatest, envelope(t, "null", c.document))
		_, readErr := f.decode(schema.Protobuf, "", []byte("\x00\x00\x00\x00\x01\x00"+c.payload))
		for _, err := range []error{writeErr, readErr} {
			if !matches(fmt.Sprint("error: ", err), "error: required field") {
				t.Errorf("%s: got %v", c.fields, err)
			}
		}
	}
}
