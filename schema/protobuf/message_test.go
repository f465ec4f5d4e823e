package protobuf

import (
	"encoding/hex"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protowire"

	"odradek/schema"
)

func message(t failer, s *Schema) *Message {
	t.Helper()
	m, err := s.Message("")
	equal(t, "error", err, nil)
	return m.(*Message)
}

const everything = proto2 + `package p;
	import "google/protobuf/any.proto"; import "google/protobuf/timestamp.proto";
	message M {
		optional int32 small_number = 1; optional uint64 big = 2; optional double real = 3;
		optional string text = 4; optional bytes data = 5; optional E e = 6; optional M next = 7;
		optional google.protobuf.Any any = 8; optional google.protobuf.Timestamp at = 9;
		optional group G = 10 { required int32 r = 1; }
		oneof choice { bool yes = 11; List list = 12; }
		extensions 100 to 199;
	}
	message List { repeated sint32 n = 1 [packed = true]; map<string, M> m = 2; }
	enum E { A = 1; }
	extend M { optional int32 x = 100; }`

var transcodings = []struct{ schema, document, payload, decoded string }{
	{everything, `{"smallNumber": -1}`, "08ffffffffffffffffff01", `{"small_number":-1}`},
	{everything, `{"big": 18446744073709551615}`, "10ffffffffffffffffff01",
		`{"big":"18446744073709551615"}`},
	{everything, `{"real":"-Infinity"}`, "19000000000000f0ff", ""},
	{everything, `{"text":"<é>\n","data":"/w=="}`, "22053cc3a93e0a2a01ff", ""},
	{everything, `{"e": 1, "text": null}`, "3001", `{"e":"A"}`},
	{everything, `{"e":7}`, "3007", ""},
	{everything, `{"at":"1970-01-01T00:00:01Z"}`, "4a020801", ""},
	{everything, `{"G":{"r":0}}`, "53080054", ""},
	{everything, `{"[p.x]":1}`, "a00601", ""},
	{everything, `{"list": {"m": {"b": {}, "a": {}}, "n": [-1, 1]}}`,
		"62120a02010212050a0161120012050a01621200", `{"list":{"n":[-1,1],"m":{"a":{},"b":{}}}}`},
	{everything, `{"any":{}}`, "4200", ""},
	{everything, `{"any":{"@type":"/p.M","yes":true}}`, "420a0a042f702e4d12025801", ""},
	{everything, `{"any":{"@type":"/p.M","any":{"@type":"/q.Q","value":"CAE="}}}`,
		"42140a042f702e4d120c420a0a042f712e5112020801", ""},
	{everything, `{"any":{"@type":"/google.protobuf.BoolValue","value":true}}`,
		"42200a1a" + hex.EncodeToString([]byte("/google.protobuf.BoolValue")) + "12020801", ""},
	{proto3 + `message M { int32 a = 1; optional int32 b = 2; repeated M c = 3; M d = 4; }`,
		`{}`, "", `{"a":0,"c":[]}`},
	{proto3 + `message M { bool a = 1 [json_name = "b"]; bool b = 2 [json_name = "c"]; }`,
		`{"a":false,"b":true}`, "1001", ""},
	{edition + `message M { M m = 1 [features.message_encoding = DELIMITED]; int32 i = 2; }`,
		`{"m":{"i":0}}`, "0b10000c", ""},
}

func TestTranscode(t *testing.T) {
	for _, c := range transcodings {
		m := message(t, parse(t, c.schema))
		if c.decoded == "" {
			c.decoded = c.document
		}
		for _, document := range []string{c.document, c.decoded} {
			out, err := m.Encode([]byte{0xee}, []byte(document))
			equal(t, document, err, nil)
			equal(t, document, hex.EncodeToString(out), "ee"+c.payload)
		}
		payload, _ := hex.DecodeString(c.payload)
		out, err := m.Decode([]byte("> "), payload)
		equal(t, c.payload, err, nil)
		equal(t, c.payload, string(out), "> "+c.decoded)
	}
}

func TestEncodeErrors(t *testing.T) {
	m := message(t, parse(t, everything))
	for _, c := range [][2]string{
		{`{"next": {"text": "é", "other": 1}}`, `$.next.other: unknown field "other"`},
		{"{\"list\": {\n\"n\": [1,\n 1.5]}}", `$.list.n[1]: invalid value for sint32`},
		{`{"list": {"m": {"a b": {"e": "B"}}}}`, `$.list.m["a b"].e: invalid value for enum`},
		{`{"small_number": 2147483648}`, `$.small_number: invalid value for int32`},
		{`{"text": {}}`, `$.text: invalid value for string`},
		{`{"big": 1, "big": 2}`, `$.big: duplicate field`},
		{`{"yes": true, "list": {}}`, `oneof p.M.choice is already set`},
		{`{"next": {"G": {}}}`, `$.next.G.r: the required field is missing`},
		{`{"any": {"@type": "/q.Q", "i": 1}}`, `$.any.i: unknown field`},
		{`{} {}`, `unexpected token`},
		{``, `unexpected`},
		{strings.Repeat(`{"next":`, 100_000), "nested more than 200 deep"},
	} {
		_, err := m.Encode(nil, []byte(c[0]))
		fails(t, err, c[1])
	}
}

func field(number protowire.Number, content []byte) []byte {
	return protowire.AppendBytes(protowire.AppendTag(nil, number, protowire.BytesType), content)
}

func TestDecodeErrors(t *testing.T) {
	m := message(t, parse(t, everything))
	for _, c := range [][2]string{
		{"08", "the data of p.M is truncated"},
		{"3a05", "the data of p.M is truncated"},
		{"00", "the data of p.M is truncated"},
		{"62030a0180", "the data of p.List.n is truncated"},
		{"3a026801", "field 13, which the schema does not define in p.M"},
		{"620412021801", "field 3, which the schema does not define in p.List.MEntry"},
		{"42060a042f702e4d" + "420412026801", "field 13"}, // an Any in two parts
		{"0a00", "p.M.small_number has wire type 2"},
		{"5354", "$.G.r: the required field is missing"},
		{"2201ff", "invalid UTF-8"},
		{"4a0b10ffffffffffffffffff01", "nanos out of range"},
	} {
		payload, _ := hex.DecodeString(c[0])
		_, err := m.Decode(nil, payload)
		fails(t, err, c[1])
	}
}

func TestRecordNesting(t *testing.T) {
	m := message(t, parse(t, everything))
	var payload, inAny []byte
	for range schema.NestingMax - 1 {
		payload = field(7, payload)
		inAny = field(8, append(field(1, []byte("/p.M")), field(2, inAny)...))
	}
	document, err := m.Decode(nil, payload)
	equal(t, "error at the limit", err, nil)
	again, err := m.Encode(nil, document)
	equal(t, "error at the limit", err, nil)
	equal(t, "payload", again, payload)

	_, err = m.Encode(nil, []byte(`{"next":`+string(document)+`}`))
	fails(t, err, "nested more than 200 deep")
	_, err = m.Unmarshal(field(7, payload))
	fails(t, err, "nested more than 200 deep")
	_, err = m.Decode(nil, inAny)
	fails(t, err, "nested more than 200 deep")
}

func TestRecordSize(t *testing.T) {
	long := strings.Repeat("a", 900)
	m := message(t, parse(t, proto3+`
		message M { repeated M m = 1; repeated E e = 2; bool `+long+` = 3; }
		enum E { `+long+` = 0; }`))
	for _, payload := range [][]byte{
		[]byte(strings.Repeat("\x0a\x00", 100_000)), field(2, make([]byte, 100_000)),
	} {
		_, err := m.Unmarshal(payload)
		fails(t, err, "the decoded record exceeds")
	}
}

func TestRedefinedWellKnownType(t *testing.T) {
	m := message(t, parse(t, proto3+`package google.protobuf; message Timestamp { string s = 1; }`))
	_, err := m.Decode(nil, nil)
	fails(t, err, "unsupported definition")
	_, err = m.Encode(nil, []byte(`"1970-01-01T00:00:01Z"`))
	fails(t, err, "unsupported definition")
}

func FuzzDecode(f *testing.F) {
	m := message(f, parse(f, everything))
	for _, c := range transcodings {
		payload, _ := hex.DecodeString(c.payload)
		f.Add(payload)
	}
	f.Fuzz(func(t *testing.T, payload []byte) {
		document, err := m.Decode(nil, payload)
		if err != nil {
			return
		}
		payload, err = m.Encode(nil, document)
		equal(t, string(document), err, nil)
		again, _ := m.Decode(nil, payload)
		equal(t, "document", string(again), string(document))
	})
}

func FuzzEncode(f *testing.F) {
	m := message(f, parse(f, everything))
	for _, c := range transcodings {
		f.Add(c.document)
	}
	f.Fuzz(func(t *testing.T, document string) {
		payload, err := m.Encode(nil, []byte(document))
		if err == nil {
			_, err = m.Decode(nil, payload)
			equal(t, document, err, nil)
		} else if strings.Contains(err.Error(), "unsupported definition") {
			t.Fatal(err)
		}
	})
}
