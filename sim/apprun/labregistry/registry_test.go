package labregistry

import (
	"strings"
	"testing"

	"odradek/core/batch"
	"odradek/dev/testkit/suite"
	"odradek/schema"
	"odradek/schema/serde"
	"odradek/sim/apprun"
)

const (
	order      = `{"id":"r1"}`
	avroOrder  = `{"type":"record","name":"Order","fields":[{"name":"id","type":"string"}]}`
	protoOrder = `syntax = "proto3"; message Order { string id = 1; }`
	// prefix names the first schema of a registry.
	prefix = "\x00\x00\x00\x00\x01"
)

func with(subject string, format schema.Type, text string) *Registry {
	r := New("the remedy")
	suite.MustSucceed(r.Register(subject, schema.Definition{Type: format, Text: text}))
	return r
}

func TestRoundTrip(t *testing.T) {
	for _, c := range []struct {
		name                  string
		format                schema.Type
		schema                string
		input, stored, output string
	}{
		{"Avro", schema.Avro, avroOrder, order, prefix + "\x04r1", order},
		{"Protobuf", schema.Protobuf, protoOrder, order, prefix + "\x00\x0a\x02r1", order},
		{"JSON Schema", schema.JSON, `{"type":"object"}`, order, prefix + order, order},
		{"string", schema.Avro, `"string"`, "r1", prefix + "\x04r1", "r1"},
		{"quoted string", schema.Avro, `"string"`, `"r1"`, prefix + "\x04r1", "r1"},
		{"string of digits", schema.Avro, `"string"`, "12", prefix + "\x0412", "12"},
		{"optional string", schema.Avro, `["null","string"]`, "r1", prefix + "\x02\x04r1", "r1"},
		{"number", schema.Avro, `"long"`, "12", prefix + "\x18", "12"},
		{"framed", schema.Avro, avroOrder, prefix + "\x04r1", prefix + "\x04r1", order},
		{"truncated", schema.Avro, avroOrder, prefix + "\x04r", prefix + "\x04r", prefix + "\x04r"},
	} {
		t.Run(c.name, func(t *testing.T) {
			input := apprun.Record{Key: []byte(c.input), Value: []byte(c.input)}
			r := with("in-key", c.format, c.schema)
			suite.NoError(t, r.Register("in-value", schema.Definition{Type: c.format, Text: c.schema}))
			stored := suite.Must(r.Encode("in", input))
			expect(t, stored, c.stored)
			expect(t, r.Decode("out", stored), c.output)
			expect(t, suite.Must(r.Encode("other", input)), c.input)
		})
	}
}

func expect(t *testing.T, r apprun.Record, want string) {
	t.Helper()
	if string(r.Key) != want || string(r.Value) != want {
		t.Errorf("got the key %q and the value %q, want %q", r.Key, r.Value, want)
	}
}

func TestTombstoneWithPlainKey(t *testing.T) {
	r := with("in-value", schema.Avro, avroOrder)
	stored := suite.Must(r.Encode("in", apprun.Record{Key: []byte("r1")}))
	for _, got := range []apprun.Record{stored, r.Decode("in", stored)} {
		if string(got.Key) != "r1" || got.Value != nil {
			t.Errorf("got %+v", got)
		}
	}
}

func TestSchemaIDInHeader(t *testing.T) {
	r := with("in-value", schema.Avro, avroOrder)
	record := apprun.Record{Value: []byte("\x04r1"),
		Headers: []batch.Header{{Key: serde.ValueHeader, Value: []byte(prefix)}}}
	if got := r.Decode("in", suite.Must(r.Encode("in", record))).Value; string(got) != order {
		t.Errorf("got %q, want %s", got, order)
	}
}

func TestRecordThatDoesNotFit(t *testing.T) {
	r := with("in-value", schema.Avro, avroOrder)
	_, err := r.Encode("in", apprun.Record{Value: []byte(`{"id":7}`)})
	for _, part := range []string{`{"id":7}`, "in-value", "the remedy"} {
		if err == nil || !strings.Contains(err.Error(), part) {
			t.Errorf("got %v, want an error with %s", err, part)
		}
	}
}
