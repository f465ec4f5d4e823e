package jsonschema

import (
	"testing"

	"odradek/dev/testkit/suite"
	"odradek/schema"
)

func TestItemsOfATupleGetTheirOwnDefaults(t *testing.T) {
	s := suite.Must(Parse(schema.Source{Text: `{
		"$schema": "https://json-schema.org/draft/2020-12/schema",
		"prefixItems": [{"required": ["a"], "properties": {"a": {"default": 1}}}],
		"items": {"required": ["b"], "properties": {"b": {"default": 2}}}}`}))
	if got := suite.Must(s.WithDefaults([]byte(`[{},{}]`))); string(got) != `[{"a":1},{"b":2}]` {
		t.Errorf("got %s", got)
	}
}
