package convert

import (
	"strings"
	"sync"

	"odradek/connect/data"
	"odradek/connect/internal/jsontext"
)

// AlternativesParameter marks the schema of a string that matches one of several alternatives. Such
// a string is never JSON text, so a destination that stores JSON must quote it.
const AlternativesParameter = "__odradek.alternatives"

var documentDecoders = sync.Pool{New: func() any { return new(decoder) }}

// ParseDocument returns the schemaless value that JSON text stands for, if its schema has
// jsontext.DocumentParameter. It returns any other value unchanged, as it does invalid text.
func ParseDocument(v data.Value) data.Value {
	text, isText := v.Data.(string)
	if !isText || v.Schema == nil || v.Schema.Parameter(jsontext.DocumentParameter) == "" {
		return v
	}
	d := documentDecoders.Get().(*decoder)
	defer documentDecoders.Put(d)
	parsed, err := d.decode(text, nil)
	if err != nil {
		return v
	}
	return parsed
}

// UnquoteDocument is ParseDocument for output as text. It parses only a string and null, because
// the JSON of any other value is its text already.
func UnquoteDocument(v data.Value) data.Value {
	text, _ := v.Data.(string)
	if text == "null" || strings.HasPrefix(text, `"`) {
		return ParseDocument(v)
	}
	return v
}
