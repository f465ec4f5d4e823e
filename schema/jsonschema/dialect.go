package jsonschema

import (
	"strings"

	"odradek/schema"
)

// dialect decides which keywords have a meaning.
type dialect struct {
	draft int // 4, 6, 7, 2019 or 2020
	// unversioned marks the URL of the latest draft, which was that of draft 4 for years.
	unversioned bool
	// disabled are the vocabularies that an imported metaschema does not require.
	disabled vocabularies
}

type vocabularies uint8

const (
	core vocabularies = 1 << iota
	applicator
	validation
	unevaluated
)

var drafts = map[string]dialect{
	"draft-04/schema":      {draft: 4},
	"draft-06/schema":      {draft: 6},
	"draft-07/schema":      {draft: 7},
	"draft/2019-09/schema": {draft: 2019},
	"draft/2020-12/schema": {draft: 2020},
	"schema":               {draft: 2020, unversioned: true},
}

// keywords has the first draft and the vocabulary of each keyword that affects validation.
var keywords = map[string]struct {
	since      int
	vocabulary vocabularies
}{
	"$ref": {4, core}, "$recursiveRef": {2019, core}, "$dynamicRef": {2020, core},

	"allOf": {4, applicator}, "anyOf": {4, applicator}, "oneOf": {4, applicator},
	"not": {4, applicator}, "if": {7, applicator}, "then": {7, applicator}, "else": {7, applicator},
	"items": {4, applicator}, "additionalItems": {4, applicator},
	"prefixItems": {2020, applicator}, "contains": {6, applicator},
	"properties": {4, applicator}, "patternProperties": {4, applicator},
	"additionalProperties": {4, applicator}, "propertyNames": {6, applicator},
	"dependencies": {4, applicator}, "dependentSchemas": {2019, applicator},

	"unevaluatedItems": {2019, unevaluated}, "unevaluatedProperties": {2019, unevaluated},

	"type": {4, validation}, "enum": {4, validation}, "const": {6, validation},
	"minimum": {4, validation}, "maximum": {4, validation}, "multipleOf": {4, validation},
	"exclusiveMinimum": {4, validation}, "exclusiveMaximum": {4, validation},
	"minLength": {4, validation}, "maxLength": {4, validation}, "pattern": {4, validation},
	"minItems": {4, validation}, "maxItems": {4, validation}, "uniqueItems": {4, validation},
	"minContains": {2019, validation}, "maxContains": {2019, validation},
	"minProperties": {4, validation}, "maxProperties": {4, validation},
	"required": {4, validation}, "dependentRequired": {2019, validation},
}

func (d dialect) has(keyword string) bool {
	k, known := keywords[keyword]
	return known && k.since <= d.draft && k.vocabulary&d.disabled == 0
}

func (d dialect) idOf(v *Value) string {
	switch {
	case d.unversioned:
		return idOf(v)
	case d.draft == 4:
		return v.Get("id").Text()
	}
	return v.Get("$id").Text()
}

// dialectOf returns the dialect that the $schema of v selects, directly or through imported
// metaschemas. Without a known one, it is that of the outer resource, as in Confluent's registry.
func (l *loader) dialectOf(v *Value, outer *resource) dialect {
	var required *Value
	for depth := range schema.ImportsMax {
		name, _, _ := strings.Cut(v.Get("$schema").Text(), "#")
		if name == "" {
			break
		}
		if d, known := drafts[standardPath(name)]; known {
			return d.with(required)
		}
		v = l.findResource(outer, name)
		if depth == 0 {
			required = v.Get("$vocabulary")
		}
	}
	return outer.dialect
}

// with applies the $vocabulary of a metaschema, which can be nil.
func (d dialect) with(required *Value) dialect {
	if required == nil || d.draft < 2019 {
		return d
	}
	require := func(name string, enabled vocabularies) {
		if !required.Get("https://json-schema.org/draft/" + name).isTrue() {
			d.disabled |= enabled
		}
	}
	if d.draft == 2019 {
		require("2019-09/vocab/applicator", applicator|unevaluated)
		require("2019-09/vocab/validation", validation)
		return d
	}
	require("2020-12/vocab/applicator", applicator)
	require("2020-12/vocab/unevaluated", unevaluated)
	require("2020-12/vocab/validation", validation)
	return d
}

// standardPath returns the path of a URL at json-schema.org, or else "".
func standardPath(at string) string {
	for _, scheme := range []string{"http://", "https://", ""} {
		if path, found := strings.CutPrefix(at, scheme+"json-schema.org/"); found {
			return path
		}
	}
	return ""
}
