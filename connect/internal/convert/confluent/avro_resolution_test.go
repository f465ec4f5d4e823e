package confluent

import (
	"fmt"
	"strings"
	"testing"

	"odradek/dev/testkit/suite"
	"odradek/schema"
)

func TestAvroResolution(t *testing.T) {
	event := func(name string) string {
		return `{"type":"record","name":` + name + `,"fields":[{"name":"x","type":"int"}]}`
	}
	both := "[" + event(`"Created"`) + "," + event(`"Deleted"`) + "]"
	const deleted = `{"a":{"n.Deleted":{"x":1}}}`
	reused := []string{`"int","default":0`, `"int","aliases":["a"]`}
	for _, c := range []struct{ writer, document, reader, want string }{
		{record(`"int"`), `{"a":1}`, record(reused[0], reused[1]), `{"a":0,"b":1}`},
		{record(reused[0], reused[1]), `{"a":1,"b":2}`, record(`"long"`, reused[1]), `{"a":1,"b":2}`},
		{record(`"int"`, `"int"`), `{"a":1,"b":2}`, record(`"int","aliases":["b"]`, reused[1]),
			`{"a":2,"b":1}`},
		{record(`"int"`, `"int"`), `{"a":1,"b":2}`, record(`"int","aliases":["b"]`), "or alias"},
		{record(`["null","R"]`), `{"a":{"a":null}}`, record(reused[0], `["null","R"],"aliases":["a"]`),
			`{"a":0,"b":{"a":0,"b":null}}`},
		{record(`"bytes"`), `{"a":"x"}`, record(`"string"`), `{"a":"x"}`},
		{record(`"bytes"`), `{"a":"ÿ"}`, record(`"string"`), "not UTF-8"},
		{record(`["int","float"]`), `{"a":{"int":1}}`, record(`"double"`), `{"a":1.0}`},
		{record(`"int"`), `{"a":123456790}`, record(`"float"`), "cannot hold"},
		{record(`["int","string"]`), `{"a":"x"}`, record(`[` + avroEnum + `,"bytes"]`), `"bytes":"eA=="`},
		{record(both), deleted, record(event(`"Created"`)), "the value is n.Deleted"},
		{record(event(`"Moved"`)), `{"a":{"x":1}}`, record(both), "no branch"},
		{record(event(`"old.Deleted"`)), `{"a":{"x":1}}`, record(both), `"Deleted":{"x":1}`},
	} {
		f := newFixture(t)
		raw := f.produce(f.register(schema.Avro, c.writer), c.document)
		f.register(schema.Avro, c.reader)
		if got := show(f.decode(schema.Avro, selectLatest, raw)); !strings.Contains(got, c.want) {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}

func TestSourceFollowsAvroAliases(t *testing.T) {
	f := newFixture(t)
	id := f.register(schema.Avro, record(`"int","default":0,"aliases":["old"]`)).ID
	settings := fmt.Sprint("auto.register.schemas=false use.schema.id=", id)
	for _, s := range []string{"null", `{"type":"struct","fields":[{"field":"old","type":"int8"}]}`} {
		raw := suite.Must(f.encode(schema.Avro, settings, envelope(t, s, `{"old":1}`)))
		if got := f.consume(raw); got != `{"a":1}` {
			t.Errorf("%s: got %s", s, got)
		}
	}
}

func TestAvroMapsWithDifferentEntries(t *testing.T) {
	f := newFixture(t)
	v := envelope(t, `{"type":"map","keys":{"type":"int32"},
		"values":{"type":"map","keys":{"type":"int32"},"values":{"type":"string"}}}`, `[[1,[[2,"x"]]]]`)
	got := show(f.decode(schema.Avro, "", suite.Must(f.encode(schema.Avro, "", v))))
	if got != show(v, nil) {
		t.Error(got)
	}
}
