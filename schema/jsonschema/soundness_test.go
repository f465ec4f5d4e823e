package jsonschema

import (
	"encoding/json"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	library "github.com/santhosh-tekuri/jsonschema/v6"
	"pgregory.net/rapid"

	"odradek/dev/testkit/suite"
	_ "odradek/dev/testkit/suite/fixedseed"
)

// generator draws from few names and values, so that schemas and documents often interact.
type generator struct{ *rand.Rand }

type tree = map[string]any

var (
	someNames   = []any{"a", "b", "ab"}
	someScalars = []any{nil, true, false, -1, 0, 1, 2, 0.5, 1.5, "", "a", "b", "ab"}
	someTypes   = []any{"null", "boolean", "integer", "number", "string", "array", "object"}
	// someKeywords has a group for each type, and one for all types.
	someKeywords = [][]any{
		{"minimum", "maximum", "exclusiveMinimum", "exclusiveMaximum", "multipleOf"},
		{"minLength", "maxLength", "pattern"},
		{"items", "prefixItems", "additionalItems", "unevaluatedItems", "minItems", "maxItems",
			"uniqueItems", "contains", "minContains", "maxContains"},
		{"properties", "properties", "required", "additionalProperties", "patternProperties",
			"unevaluatedProperties", "propertyNames", "minProperties", "maxProperties",
			"dependencies", "dependentRequired", "dependentSchemas"},
		{"type", "type", "enum", "const", "allOf", "anyOf", "oneOf", "not", "if", "then", "else",
			"$ref"},
	}
)

func (g generator) pick(list ...any) any { return list[g.IntN(len(list))] }

func (g generator) some(list []any) (chosen []any) {
	for _, i := range g.Perm(len(list))[:1+g.IntN(2)] {
		chosen = append(chosen, list[i])
	}
	return chosen
}

func (g generator) keyed(keys []any, value func() any) tree {
	object := tree{}
	for _, key := range g.some(keys) {
		object[key.(string)] = value()
	}
	return object
}

func (g generator) document(depth int) any {
	inner := func() any { return g.document(depth - 1) }
	switch n := g.IntN(8); {
	case depth == 0 || n < 3:
		return g.pick(someScalars...)
	case n < 5:
		return []any{inner(), inner(), inner()}[:g.IntN(4)]
	}
	return g.pick(tree{}, g.keyed(someNames, inner), g.keyed([]any{"a", "b", "ac", "c"}, inner))
}

func (g generator) schema(depth, group int) any {
	if g.IntN(8) == 0 || depth == 0 {
		return g.pick(true, false, tree{"type": g.pick(someTypes...)}, tree{"type": g.some(someTypes)})
	}
	s := tree{}
	for range 1 + g.IntN(3) {
		g.setKeyword(s, depth, group)
	}
	return s
}

func (g generator) setKeyword(s tree, depth, group int) {
	same := func() any { return g.schema(depth-1, group) }
	inner := func() any { return g.schema(depth-1, g.IntN(4)) }
	switch keyword := g.pick(someKeywords[g.pick(group, group, 4).(int)]...).(string); keyword {
	case "type":
		s[keyword] = g.pick(g.some(someTypes), someTypes[3+group])
	case "enum":
		s[keyword] = g.some(someScalars)
	case "const":
		s[keyword] = g.document(1)
	case "minimum", "maximum", "exclusiveMinimum", "exclusiveMaximum":
		s[keyword] = g.pick(-1, 0, 0.5, 1, 2)
	case "multipleOf":
		s[keyword] = g.pick(0.5, 1, 1.5, 2)
	case "pattern":
		s[keyword] = g.pick("^a", "b")
	case "uniqueItems":
		s[keyword] = true
	case "required":
		s[keyword] = g.some(someNames)
	case "properties":
		s[keyword] = g.keyed(someNames, inner)
	case "patternProperties":
		s[keyword] = g.keyed([]any{"^a", "^c", "c"}, inner)
	case "dependencies", "dependentSchemas":
		s[keyword] = g.keyed(someNames, same)
	case "dependentRequired":
		s[keyword] = g.keyed(someNames, func() any { return g.some(someNames) })
	case "allOf", "anyOf", "oneOf":
		s[keyword] = []any{same(), same(), inner()}[:1+g.IntN(3)]
	case "prefixItems":
		s[g.pick("items", keyword).(string)] = []any{inner(), inner()}[:1+g.IntN(2)]
	case "if", "then", "else":
		s["if"], s[g.pick("then", "else").(string)] = same(), same()
	case "not":
		s[keyword] = same()
	case "$ref":
		s[keyword] = g.pick("#", "#/definitions/d")
	case "propertyNames":
		s[keyword] = g.schema(depth-1, 1)
	case "items", "additionalItems", "unevaluatedItems", "contains", "additionalProperties",
		"unevaluatedProperties":
		s[keyword] = g.pick(false, inner(), inner())
	default:
		s[keyword] = g.IntN(3)
	}
}

// alternative returns a branch of a union with the tag "a".
func (g generator) alternative() tree {
	properties := g.keyed([]any{"b", "ab", "c"}, func() any { return g.schema(1, g.IntN(4)) })
	properties["a"] = tree{"const": g.pick(0, 1, "a", "b")}
	return tree{"type": "object", "properties": properties, "additionalProperties": g.IntN(4) == 0,
		"required": g.pick([]any{}, []any{}, []any{"a"}, []any{"b"})}
}

// mutate returns a copy of a schema with one change, which can make it invalid.
func (g generator) mutate(v any, group int) any {
	if list, ok := v.([]any); ok && len(list) > 0 {
		list, i := slices.Clone(list), g.IntN(len(list))
		list[i] = g.mutate(list[i], group)
		return g.pick(list, list, append(slices.Clone(v.([]any)), list[i]))
	}
	s, ok := v.(tree)
	if !ok || len(s) == 0 {
		return g.schema(1, group)
	}
	s = maps.Clone(s)
	switch key := slices.Sorted(maps.Keys(s))[g.IntN(len(s))]; g.IntN(5) {
	case 0:
		delete(s, key)
	case 1:
		g.setKeyword(s, 2, group)
	default:
		if _, number := s[key].(int); number {
			s[key] = g.IntN(3)
		} else {
			s[key] = g.mutate(s[key], group)
		}
	}
	return s
}

func marshal(v any) []byte {
	text, _ := json.Marshal(v)
	return text
}

// TestCompatibleSchemasAcceptTheWritersDocuments runs without the two exceptions that CanRead
// lists: required properties with defaults, and object alternatives of oneOf.
//
//soak:random
func TestCompatibleSchemasAcceptTheWritersDocuments(t *testing.T) {
	suite.QuickChecks(t, 5)
	proofs := 0
	rapid.Check(t, func(t *rapid.T) {
		g := generator{rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 0))}
		var documents []any
		for range 150 {
			documents = append(documents, g.document(3))
		}
		for range 10 {
			proofs += g.checkFamily(t, documents)
		}
	})
	if proofs < 40 {
		t.Errorf("only %d pairs were compatible", proofs)
	}
}

// checkFamily checks all pairs of some related schemas, and returns how many were compatible.
func (g generator) checkFamily(t *rapid.T, documents []any) (proofs int) {
	group := g.pick(0, 1, 2, 2, 3, 3, 3).(int)
	draft := g.pick("draft-07", "draft/2019-09", "draft/2020-12").(string)
	root, shared := g.schema(3, group), g.schema(2, group)
	switch g.IntN(5) {
	case 0:
		root = tree{"not": root}
	case 1:
		root = tree{"oneOf": []any{g.alternative(), g.alternative(), g.alternative()}}
	}
	var family []*Schema
	var valid [][]bool
	for range 6 {
		s, err := parse(string(marshal(tree{"$schema": "https://json-schema.org/" + draft + "/schema",
			"allOf": []any{root}, "definitions": tree{"d": shared}})))
		if err == nil {
			err = s.CheckNew()
		}
		if err == nil {
			family = append(family, s)
			valid = append(valid, verdicts(t, s, documents))
		}
		if next := g.mutate(root, group); g.IntN(5) == 0 {
			shared = g.mutate(shared, group)
		} else if root = next; err != nil {
			root = g.schema(2, group)
		}
	}
	for r, reader := range family {
		for w, writer := range family {
			if reader.text == writer.text || reader.canRead(writer, true) != nil {
				continue
			}
			proofs++
			for i, d := range documents {
				if valid[w][i] && !valid[r][i] {
					t.Fatalf("reader %s\nwriter %s\ndocument %s", reader.text, writer.text, marshal(d))
				}
			}
		}
	}
	return proofs
}

// verdicts returns which documents are valid. An independent validator must agree, if it accepts
// the schema.
func verdicts(t *rapid.T, s *Schema, documents []any) (valid []bool) {
	compiler := library.NewCompiler()
	compiler.UseLoader(nil)
	source, _ := library.UnmarshalJSON(strings.NewReader(s.text))
	if strings.Contains(s.text, "draft-07") {
		removeSiblings(source)
	}
	_ = compiler.AddResource("urn:test", source) // the URL is valid and new
	other, _ := compiler.Compile("urn:test")
	for _, d := range documents {
		err := s.graph.validate(marshal(d), false)
		if other != nil && (other.Validate(d) == nil) != (err == nil) {
			t.Fatalf("schema %s\ndocument %s\ngot %v, want %v", s.text, marshal(d), err, other.Validate(d))
		}
		valid = append(valid, err == nil)
	}
	return valid
}

// removeSiblings removes each const beside a $ref, which the library fails to ignore in draft 7.
func removeSiblings(v any) {
	list, _ := v.([]any)
	object, _ := v.(tree)
	if _, refers := object["$ref"].(string); refers {
		delete(object, "const")
	}
	for _, inner := range slices.AppendSeq(list, maps.Values(object)) {
		removeSiblings(inner)
	}
}
