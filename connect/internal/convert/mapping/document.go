package mapping

import (
	"fmt"
	"slices"

	"odradek/connect/data"
	"odradek/connect/internal/jsontext"
	"odradek/schema"
)

const (
	jsonName          = DebeziumData + "Json"
	documentParameter = jsontext.DocumentParameter
	// expandedMax bounds the types in a schema, counting each use of a named type. Sinks and
	// transforms visit them all.
	expandedMax = 100_000
)

// Document returns the schema of JSON text that stands for a value which no schema can describe.
func Document() *data.Schema {
	return &data.Schema{Type: data.TypeString, Name: jsonName,
		Parameters: []data.Parameter{{Name: documentParameter, Value: "true"}}}
}

// IsDocument reports whether a schema is from Document.
func IsDocument(s *data.Schema) bool {
	return s.Type == data.TypeString && s.Name == jsonName && s.Parameter(documentParameter) != ""
}

// Acyclic returns s with a Document in place of each nested struct that contains itself. If there
// is none, it returns s.
func Acyclic(s *data.Schema) (*data.Schema, error) {
	c := cutter{open: map[*data.Field]bool{}, recursive: map[*data.Field]bool{}}
	c.search(s)
	result := c.cut(s, 0)
	switch {
	case c.types > expandedMax:
		return nil, fmt.Errorf("the schema expands to more than %d types or %d levels",
			expandedMax, schema.NestingMax)
	case len(c.recursive) == 0:
		return s, nil
	}
	return result, nil
}

// cutter identifies a struct by its first field, which the optional copies share.
type cutter struct {
	open      map[*data.Field]bool // false once the search has left the struct
	recursive map[*data.Field]bool
	types     int
}

func (c *cutter) search(s *data.Schema) {
	if s == nil {
		return
	}
	c.search(s.Key)
	if c.search(s.Value); len(s.Fields) == 0 {
		return
	}
	id := &s.Fields[0]
	if open, seen := c.open[id]; open {
		c.recursive[id] = true
	} else if !seen {
		c.open[id] = true
		for _, f := range s.Fields {
			c.search(f.Schema)
		}
		c.open[id] = false
	}
}

func (c *cutter) cut(s *data.Schema, depth int) *data.Schema {
	if depth > schema.NestingMax {
		c.types += expandedMax
	}
	if s == nil {
		return nil
	} else if c.types++; c.types > expandedMax {
		return nil
	}
	if depth > 0 && len(s.Fields) > 0 && c.recursive[&s.Fields[0]] {
		document := Document()
		document.Optional = s.Optional
		return document
	}
	result := *s
	result.Key, result.Value = c.cut(s.Key, depth+1), c.cut(s.Value, depth+1)
	result.Fields = slices.Clone(s.Fields)
	for i, f := range s.Fields {
		result.Fields[i].Schema = c.cut(f.Schema, depth+1)
	}
	if len(c.recursive) > 0 && s.Type >= data.TypeArray {
		result.Default = nil // it has the former schema
	}
	return &result
}
