package confluent

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/big"
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"odradek/connect/data"
	"odradek/connect/internal/convert"
	"odradek/connect/internal/convert/mapping"
	"odradek/dev/testkit/suite"
	"odradek/schema"
)

// TestPydantic reads records of real models, and writes them back with the same schema.
func TestPydantic(t *testing.T) {
	for line := range bytes.Lines(suite.Must(os.ReadFile("testdata/pydantic.jsonl"))) {
		var c struct {
			Outline string
			Schema  json.RawMessage
			Records []json.RawMessage
		}
		suite.NoError(t, json.Unmarshal(line, &c))
		f := newFixture(t)
		entry := f.register(schema.JSON, string(c.Schema))
		for _, record := range c.Records {
			v, err := f.decode(schema.JSON, "", f.produce(entry, string(record)))
			if (err != nil) != (c.Outline == "error") {
				t.Errorf("%s with %s: got %s", c.Schema, record, show(v, err))
			}
			if err != nil {
				continue
			}
			if got := outline(untitled(v.Schema.Fields[0].Schema)); got != c.Outline {
				t.Errorf("%s: got %s, want %s", c.Schema, got, c.Outline)
			}
			expectSameJSON(t, suite.Must(data.AppendJSON(nil, v)), record)
			written, err := f.encode(schema.JSON, selectLatest, v)
			suite.NoError(t, err)
			expectSameJSON(t, []byte(f.consume(written)), record)
		}
	}
}

// untitled returns a schema without the names that its titles gave it.
func untitled(s *data.Schema) *data.Schema {
	if s == nil || mapping.IsDocument(s) {
		return s
	}
	plain := &data.Schema{Type: s.Type, Optional: s.Optional, Key: s.Key, Value: untitled(s.Value)}
	for _, f := range s.Fields {
		plain.Fields = append(plain.Fields, data.Field{Name: f.Name, Schema: untitled(f.Schema)})
	}
	return plain
}

func expectSameJSON(t *testing.T, got, want []byte) {
	t.Helper()
	parse := func(text []byte) (v any) {
		decoder := json.NewDecoder(bytes.NewReader(text))
		decoder.UseNumber()
		suite.NoError(t, decoder.Decode(&v))
		return v
	}
	exact := cmp.Transformer("exact", func(n json.Number) string {
		value, _ := new(big.Rat).SetString(string(n))
		return value.String()
	})
	if !cmp.Equal(parse(got), parse(want), exact) {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestJSONSchemaDefaults(t *testing.T) {
	const huge = `"a":{"type":"integer","default":18446744073709551617}`
	for _, c := range [][3]string{
		{huge, `{}`, "error: cannot hold its default"},
		{`"a":{"allOf":[{"properties":{"b":{"type":"string"}}},{"properties":{"b":{"default":"x"}}}]}`,
			`{"a":{}}`, `{a {b string?}?} {"a":{"b":"x"}}`},
		{huge, `{"a":1}`, `{a int64?} {"a":1}`},
		{`"a":{"properties":{` + huge + `},"default":{}}`, `{}`, "error: cannot hold its default"},
		{`"a":{"properties":{"b":{}},"default":{"c":1}}`, `{}`, "error: cannot hold its default"},
		{`"a":{"type":"integer","default":""}`, `{}`, `{a int64?} {"a":null}`},
		{`"a":{"type":"array","items":{"$ref":"#"},"default":[{"a":[]}]},"b":{"default":1}`, `{}`,
			`{a [{a Json?, b Json?}]?, b Json?} {"a":[{"a":[],"b":1}],"b":1}`},
	} {
		f := newFixture(t)
		raw := f.produce(f.register(schema.JSON, `{"properties":{`+c[0]+`}}`), c[1])
		if got := show(f.decode(schema.JSON, "", raw)); !matches(got, c[2]) {
			t.Errorf("%s:\ngot  %s\nwant %s", c[0], got, c[2])
		}
	}
}

func TestAlternativesOfStringsAreMarked(t *testing.T) {
	for text, want := range map[string]string{
		`{"anyOf":[{"type":"string"},{"type":"string","format":"uuid"}]}`:           "true",
		`{"oneOf":[{"const":"1"},{"const":"2"},{"type":"null"}]}`:                   "true",
		`{"type":"string","oneOf":[{"type":"string","const":"1"},{"minLength":2}]}`: "true",
		`{"anyOf":[{"type":"string"},{"type":"null"}]}`:                             "",
		`{"enum":["1"]}`: "",
	} {
		f := newFixture(t)
		v, err := f.decode(schema.JSON, "", f.produce(f.register(schema.JSON, text), `"1"`))
		suite.NoError(t, err)
		if v.Data != "1" || v.Schema.Parameter(convert.AlternativesParameter) != want {
			t.Errorf("%s: got %q with %v", text, v.Data, v.Schema.Parameters)
		}
	}
}

func TestNullForAPropertyThatForbidsIt(t *testing.T) {
	null := data.Value{Data: data.Map{{Key: "a"}}}
	f := newFixture(t)
	f.register(schema.JSON, `{"properties":{"a":{"type":["string","number"]}}}`)
	raw, err := f.encode(schema.JSON, selectLatest, null)
	suite.NoError(t, err)
	expectSameJSON(t, []byte(f.consume(raw)), []byte(`{}`))

	f.register(schema.JSON, `{"properties":{"a":{"type":"string","default":"x"}}}`)
	_, err = f.encode(schema.JSON, selectLatest, null)
	if !strings.Contains(fmt.Sprint(err), "would get its default") {
		t.Errorf("got %v", err)
	}
}

// convertWide registers a schema whose properties share a union, and converts a record both ways.
func convertWide(t testing.TB, count int) {
	var properties, constants, members []string
	for i := range count {
		properties = append(properties, fmt.Sprintf(`"p%d":{"$ref":"#/x"}`, i))
		constants = append(constants, fmt.Sprintf(`{"const":"%d"}`, i))
		members = append(members, fmt.Sprintf(`"p%d":"%d"`, i, i))
	}
	f := newFixture(t)
	entry := f.register(schema.JSON, fmt.Sprintf(`{"properties":{%s},"x":{"oneOf":[%s]}}`,
		strings.Join(properties, ","), strings.Join(constants, ",")))
	raw := f.produce(entry, "{"+strings.Join(members, ",")+"}")
	v, err := f.decode(schema.JSON, "", raw)
	suite.NoError(t, err)
	written, err := f.encode(schema.JSON, selectLatest, v)
	if !bytes.Equal(written, raw) {
		t.Errorf("got %.100s, %v", written, err)
	}
}

func TestWideJSONSchema(t *testing.T) { convertWide(t, 1500) }

func BenchmarkWideJSONSchema(b *testing.B) {
	for b.Loop() {
		convertWide(b, 19_000)
	}
}
