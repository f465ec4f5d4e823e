package confluent

import (
	"bytes"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"odradek/connect/data"
	"odradek/connect/internal/convert"
	"odradek/connect/internal/exact"
	"odradek/dev/testkit/suite"
	"odradek/schema"
	"odradek/schema/client"
)

// bare gives the schemas of release 0.4.
const bare = "connect.meta.data=false"

func (f *fixture) expectMatch(got, want string) {
	f.Helper()
	if !matches(got, want) {
		f.Errorf("got  %s\nwant %s", got, want)
	}
}

// sinkJSON returns what a sink reads from a Protobuf record, or else the error.
func (f *fixture) sinkJSON(settings string, raw []byte) string {
	v, err := f.decode(schema.Protobuf, settings, raw)
	return strings.TrimPrefix(show(v, err), outline(v.Schema)+" ")
}

func oneField(t *testing.T, field, value string) data.Value {
	return envelope(t, `{"type":"struct","name":"R","fields":[{"field":"a",`+field+`}]}`,
		`{"a":`+value+`}`)
}

func TestProtobufLatestVersionMatchesByNumber(t *testing.T) {
	const entry = `message P { string key = 1; int32 value = 2; } repeated P a = 1;`
	for _, c := range []struct{ writer, document, reader, want string }{
		{`int32 a = 1;`, `{"a":5}`, `int64 old = 1; int32 a = 2;`, `{"old":5,"a":0}`},
		{`int32 a = 1;`, `{"a":5}`, `int32 a = 2;`, `error: "a = 1": the schema has no such field`},
		{`int64 a = 1;`, `{"a":5000000000}`, `int32 b = 1;`, `error: cannot hold`},
		{`message N { int32 x = 1; int32 y = 2; } map<string, N> a = 1;`, `{"a":{"k":{"x":1,"y":2}}}`,
			`message N { int32 y = 1; int32 x = 2; } map<string, N> b = 1;`, `{"b":{"k":{"y":1,"x":2}}}`},
		{`enum E { Z = 0; A = 1; B = 2; C = 3; } repeated E a = 1;`, `{"a":["A","B","C"]}`,
			`enum E { Z = 0; B = 1; } repeated E a = 1;`, `{"a":["B","2","C"]}`},
		{`enum E { Z = 0; A = 1; } E a = 1; int32 b = 2;`, `{"a":"A","b":1}`,
			`enum E { Z = 0; A = 1; } int32 a = 1; E b = 2;`, `{"a":1,"b":"A"}`},
		{`oneof o { int32 a = 1; } int32 b = 2;`, `{"a":1,"b":2}`,
			`int32 a = 1; oneof p { int32 c = 2; }`, `{"p_0":{"c":2},"a":1}`},
		{`M a = 1; int32 b = 2;`, `{"a":{"b":1}}`, `M b = 1; int32 a = 2;`,
			`{"b":{"b":null,"a":1},"a":0}`},
		{`map<string, int32> a = 1;`, `{"a":{"k":1}}`, entry, `{"a":[{"key":"k","value":1}]}`},
		{entry, `{"a":[{"key":"k"}]}`, `map<string, int32> a = 1;`, `{"a":{"k":0}}`},
		{entry, `{"a":[{"key":"k"},{"key":"k"}]}`, `map<string, int32> a = 1;`, `error: same key`},
	} {
		f := newFixture(t)
		raw := f.produce(f.register(schema.Protobuf, message(c.writer)), c.document)
		f.register(schema.Protobuf, message(c.reader))
		f.expectMatch(f.sinkJSON(selectLatest, raw), c.want)
		f.register(schema.Protobuf, `syntax = "proto3"; message Other { int32 other = 1; }`)
		f.expectMatch(f.sinkJSON(selectLatest, raw), "error: has no message n.M")
	}
}

func TestProtobufEntryLists(t *testing.T) {
	const (
		twice = `{"a":[{"key":"k","value":1},{"key":"k","value":2}]}`
		two   = `{"a":[{"key":"z","value":1},{"key":"k","value":2}]}`
		maps  = "map.for.entry.lists=true"
	)
	f := newFixture(t)
	for _, c := range []struct{ name, settings, document, want string }{
		{"History", "", twice, twice},
		{"HistoryEntry", "", twice, "error: map.for.entry.lists=false"},
		{"HistoryEntry", "map.for.entry.lists=false", twice, twice},
		{"HistoryEntry", maps, two, `{"a":{"z":1,"k":2}}`},
		{"HistoryEntry", maps, twice, "error: same key"},
		{"ConnectDefault2Entry", "", two, `{"a":{"z":1,"k":2}}`},
		{"ConnectDefault2Entry", "", twice, "error: same key"},
	} {
		entry := f.register(schema.Protobuf, message(fmt.Sprintf(
			`repeated %s a = 1; message %[1]s { string key = 1; int32 value = 2; }`, c.name)))
		f.expectMatch(f.sinkJSON(c.settings, f.produce(entry, c.document)), c.want)
	}
	named := oneField(t, `"type":"map","name":"N","keys":{"type":"string"},"values":{"type":"int32"}`,
		`{"z":1,"k":2}`)
	for _, settings := range []string{bare, ""} {
		f.expectMatch(f.sinkJSON("", suite.Must(f.encode(schema.Protobuf, settings, named))),
			`{"a":{"z":1,"k":2}}`)
	}
	list := oneField(t, `"type":"array","items":{"type":"struct","name":"NEntry","fields":[
		{"field":"key","type":"string"},{"field":"value","type":"int32"}]}`, twice[5:len(twice)-1])
	f.expectMatch(f.sinkJSON("", suite.Must(f.encode(schema.Protobuf, "", list))), twice)
	outer := f.register(schema.Protobuf,
		message(`repeated NEntry a = 1;`)+`message NEntry { string key = 1; int32 value = 2; }`)
	f.expectMatch(f.sinkJSON("", f.produce(outer, twice)), twice)
	f.expectMatch(f.sinkJSON(maps, f.produce(outer, two)), `{"a":{"z":1,"k":2}}`)
	numbers := f.register(schema.Protobuf, message(`map<int32, int32> a = 1;`))
	f.expectMatch(f.sinkJSON("", f.produce(numbers, `{"a":{"2":1,"10":1}}`)), `{"a":[[10,1],[2,1]]}`)
}

func TestProtobufNullLists(t *testing.T) {
	f := newFixture(t)
	suite.NoError(f, f.client.SetLevel(t.Context(), "", "FULL_TRANSITIVE"))
	source := f.open(schema.Protobuf, convert.Role{}, "")
	for _, document := range []string{`{"a":[1],"a_is_null":{}}`, `{"a":null,"a_is_null":{}}`,
		`{"a":[],"a_is_null":null}`, `{"a":[],"a_is_null":{}}`} {
		v := envelope(t, `{"type":"struct","fields":[
			{"field":"a","type":"array","optional":true,"items":{"type":"int32"}},
			{"field":"a_is_null","type":"map","optional":true,
				"keys":{"type":"string"},"values":{"type":"int32"}}]}`, document)
		raw := suite.Must(source.Append(t.Context(), []byte{}, "t", v))
		f.expectMatch(f.sinkJSON("", raw), document)
		f.expectMatch(f.sinkJSON(selectLatest, raw), document)
		if again := suite.Must(f.encode(schema.Protobuf, "", v)); !bytes.Equal(again, raw) {
			t.Errorf("%s: %x after a restart, and %x before", document, again, raw)
		}
	}
}

const (
	millisField = `"type":"int64","name":"io.debezium.time.Timestamp"`
	microsField = `"type":"int64","name":"io.debezium.time.MicroTimestamp"`
)

func TestProtobufKeepsNamesParametersAndDefaults(t *testing.T) {
	for _, c := range [][2]string{
		{millisField + `,"version":1,"default":5`, `1`},
		{`"type":"string","optional":true,"default":"\"é\u0001\\",
			"parameters":{"z":"\n","__odradek.initial":""}`, `null`},
		{`"type":"int64","name":"org.apache.kafka.connect.data.Timestamp","default":5`, `1`},
		{`"type":"bytes","name":"org.apache.kafka.connect.data.Decimal","default":"AJY=",
			"parameters":{"scale":"2","x":"y"}`, `"AQ=="`},
		{`"type":"array","default":[1],"parameters":{"x":"y"},"items":{"optional":true,` + microsField +
			`}`, `[2]`},
		{`"type":"struct","optional":true,"name":"io.debezium.data.VariableScaleDecimal","fields":[
			{"field":"scale","type":"int32","optional":true},
			{"field":"value","type":"bytes","optional":true}]`, `{"scale":1,"value":"AQ=="}`},
	} {
		f := newFixture(t)
		v := oneField(t, c[0], c[1])
		got := suite.Must(f.decode(schema.Protobuf, "", suite.Must(f.encode(schema.Protobuf, "", v))))
		f.expectMatch(string(suite.Must(jsonConverter(t).Append(nil, got))),
			string(suite.Must(jsonConverter(t).Append(nil, v))))
	}
}

func TestProtobufSubjectWithoutAnnotationsContinues(t *testing.T) {
	f := newFixture(t)
	millis := oneField(t, millisField, "1")
	old := suite.Must(f.encode(schema.Protobuf, bare, millis))
	lookedUp := suite.Must(f.encode(schema.Protobuf, "auto.register.schemas=false", millis))
	f.expectMatch(string(lookedUp), string(old))

	adopted := suite.Must(f.encode(schema.Protobuf, "", millis))
	v, err := f.decode(schema.Protobuf, "", adopted)
	f.expectMatch(show(v, err), `{a int64?} {"a":1}`)
	f.expectMatch(v.Schema.Fields[0].Schema.Parameter(exact.TypeName), "io.debezium.time.Timestamp")
	f.expectMatch(string(suite.Must(f.encode(schema.Protobuf, "", millis))), string(adopted))
	f.expectMatch(f.sinkJSON(selectLatest, old), `{"a":1}`)

	changed := suite.Must(f.encode(schema.Protobuf, "", oneField(t, microsField, "1000")))
	f.expectMatch(show(f.decode(schema.Protobuf, "", changed)), `{a MicroTimestamp?} {"a":1000}`)
	f.expectMatch(f.sinkJSON(selectLatest, adopted), `{"a":1000}`)
	f.expectMatch(f.sinkJSON(selectLatest, old), "error: no unit of time")
}

func TestProtobufSourceContinuesWithoutANewVersion(t *testing.T) {
	levels := strings.Fields(`NONE BACKWARD FORWARD FULL
		BACKWARD_TRANSITIVE FORWARD_TRANSITIVE FULL_TRANSITIVE`)
	for _, level := range levels {
		f := newFixture(t)
		v := oneField(t, millisField, "1")
		if level == "NONE" { // only the later version is in the way
			v = oneField(t, `"type":"int64"`, "1")
		}
		old := suite.Must(f.encode(schema.Protobuf, bare, v))
		suite.Must(f.encode(schema.Protobuf, bare, oneField(t, `"type":"string"`, `""`)))
		suite.NoError(t, f.client.SetLevel(t.Context(), "", level))
		f.expectMatch(string(suite.Must(f.encode(schema.Protobuf, "", v))), string(old))
	}

	f := newFixture(t)
	mode := func(m string) { suite.NoError(t, f.client.SetMode(t.Context(), "t-value", m, false)) }
	millis := oneField(t, millisField, "1")
	old := suite.Must(f.encode(schema.Protobuf, bare, millis))
	mode("READONLY")
	f.expectMatch(string(suite.Must(f.encode(schema.Protobuf, "", millis))), string(old))
	mode("READWRITE")
	suite.Must(f.encode(schema.Protobuf, "", millis))
	mode("READONLY")
	_, err := f.encode(schema.Protobuf, "", oneField(t, microsField, "1"))
	f.expectMatch(fmt.Sprint("error: ", err), "error: read-only")
}

func TestProtobufNullListWithoutItsVersionIsABadRecord(t *testing.T) {
	f := newFixture(t)
	const list = `"type":"array","optional":true,"items":{"type":"int32"}`
	suite.Must(f.encode(schema.Protobuf, bare, oneField(t, list, "[]")))
	_, err := f.encode(schema.Protobuf, "auto.register.schemas=false", oneField(t, list, "null"))
	if err == nil || errors.Is(err, convert.ErrSchema) {
		t.Error(err)
	}
}

func TestProtobufKeysKeepTheirSchema(t *testing.T) {
	f := newFixture(t)
	key := func(topic, settings, field string) string {
		source := f.open(schema.Protobuf, convert.Role{Key: true}, settings)
		return string(suite.Must(source.Append(t.Context(), []byte{}, topic, oneField(t, field, "1"))))
	}
	old := key("old", bare, millisField)
	f.expectMatch(key("old", "", millisField), old)
	suite.Must(f.client.DeleteSubject(t.Context(), "old-key", false))
	f.expectMatch(key("old", "", millisField), old)
	typed := key("new", "", millisField)
	f.expectMatch(key("new", "", millisField+`,"default":2,"parameters":{"a":"b"}`), typed)
	f.expectMatch(show(f.decode(schema.Protobuf, "", []byte(typed))), `{a Timestamp?} {"a":1}`)
}

func TestProtobufKeyWithAOneof(t *testing.T) {
	f := newFixture(t)
	f.register(schema.Protobuf, message(`oneof who { int64 user = 1; } string tenant = 3;`))
	const prefix = "\x00\x00\x00\x00\x01\x00"
	const python, goLibrary = prefix + "\x08\x07\x1a\x01a", prefix + "\x1a\x01a\x08\x07"
	const either = prefix + "\x08\x07"
	for _, c := range []struct {
		settings, existing string
		err                error
		want               string
	}{
		{"", either, nil, python},
		{"", python, nil, python},
		{"", goLibrary + " " + either, nil, goLibrary},
		{"", goLibrary + " " + python, nil, "error: has both"},
		{"", either, convert.ErrUnsearched, "error: oneof.fields.last"},
		{"", "", convert.ErrUnreadable, "error: oneof.fields.last"},
		{"oneof.fields.last=true", "", convert.ErrUnreadable, goLibrary},
		{"oneof.fields.last=false", goLibrary, nil, python},
	} {
		source := f.open(schema.Protobuf, convert.Role{Key: true},
			"auto.register.schemas=false use.schema.id=1 "+c.settings)
		source.UseTail(func(_ string, _ bool, wanted func([]byte) bool) ([][]byte, error) {
			for key := range strings.FieldsSeq(c.existing) {
				if wanted([]byte(key)) == (key == either) {
					t.Errorf("the key %q is misjudged", key)
				}
			}
			return nil, c.err
		})
		neutral := envelope(t, "null", `{"user":7}`)
		f.expectMatch(string(suite.Must(source.Append(t.Context(), []byte{}, "t", neutral))), either)
		raw, err := source.Append(t.Context(), []byte{}, "t",
			envelope(t, "null", `{"user":7,"tenant":"a"}`))
		if err != nil {
			raw = fmt.Append(nil, "error: ", err)
		}
		f.expectMatch(string(raw), c.want)
	}
}

func TestProtobufSourceDoesNotRenumberAfterALoss(t *testing.T) {
	f := newFixture(t)
	suite.Must(f.encode(schema.Protobuf, "", rowOf(t, "abc")))
	newest := suite.Must(f.encode(schema.Protobuf, "", rowOf(t, "ac")))
	var tailErr error
	restart := func(settings string) string {
		source := f.open(schema.Protobuf, convert.Role{}, settings)
		source.UseTail(func(string, bool, func([]byte) bool) ([][]byte, error) {
			return [][]byte{[]byte("{}"), newest}, tailErr
		})
		raw, err := source.Append(t.Context(), []byte{}, "t", rowOf(t, "acd"))
		if err != nil {
			return fmt.Sprint("error: ", err)
		}
		return f.numbersOf(raw, nil)
	}
	f.loseRegistry()
	f.expectMatch(restart(""), "error: has lost the schema")
	for _, text := range []string{`"int"`, `"long"`} { // the IDs now belong to other subjects
		suite.Must(f.client.Register(t.Context(), text[1:2], schema.Definition{Text: text}, false))
	}
	f.expectMatch(restart(""), "error: is of another subject")
	tailErr = convert.ErrUnreadable
	f.expectMatch(restart(""), "error: grant Read")
	f.expectMatch(restart("ignore.lost.schemas=true"), "a1 c2 d3")
	f.intercept = nil
	f.expectMatch(restart(""), "a1 c3 d4")
}

func TestProtobufSourcesThatRaceTakeDifferentNumbers(t *testing.T) {
	f := newFixture(t)
	suite.Must(f.encode(schema.Protobuf, "", rowOf(t, "a")))
	var overtaken atomic.Bool
	f.intercept = func(_ http.ResponseWriter, r *http.Request) bool {
		registers := r.Method == http.MethodPost && strings.HasSuffix(r.URL.Path, "/versions")
		if registers && !overtaken.Swap(true) {
			f.expectMatch(f.numbersOf(f.encode(schema.Protobuf, "", rowOf(t, "ab"))), "a1 b2")
		}
		return true
	}
	f.expectMatch(f.numbersOf(f.encode(schema.Protobuf, "", rowOf(t, "ac"))), "a1 c3")
}

func TestProtobufSourceRegistersADeletedVersionAgain(t *testing.T) {
	f := newFixture(t)
	source := f.open(schema.Protobuf, convert.Role{}, "")
	suite.Must(source.Append(t.Context(), []byte{}, "t", rowOf(t, "a")))
	suite.Must(f.encode(schema.Protobuf, "", rowOf(t, "ab")))
	path := client.Path("subjects", "t-value")
	suite.NoError(f, f.client.Do(t.Context(), http.MethodDelete, path, nil, nil, new([]int)))
	source.(*converter).lookups("t").Expire()
	suite.Must(source.Append(t.Context(), []byte{}, "t", rowOf(t, "a")))
	suite.Must(f.client.ByVersion(t.Context(), "t-value", schema.Latest))
}
