package transform

import (
	"regexp"
	"strings"

	"odradek/connect"
	"odradek/connect/data"
	"odradek/connect/internal/exact"
)

var extractSettings = []connect.Setting{replaceNull,
	{Name: "field", Required: true, Doc: "The field that replaces the whole value."},
	{Name: "field.syntax.version", Default: "V1", Values: []string{"V1", "V2"},
		Doc: "With V2, dots separate nested fields, and backticks quote a name with dots."},
}

func newExtractField(c connect.Config) (_ valueFunc, _ noteRule, err error) {
	path, defaults := []string{c.String("field")}, c.Bool(replaceNull.Name)
	if c.String("field.syntax.version") == "V2" {
		path, err = splitPath(path[0])
	}
	return func(v data.Value, _ *connect.Record, _ int64) (_ data.Value, err error) {
		for _, name := range path {
			if v.Data != nil {
				if err = requireObject(v); err != nil {
					return v, err
				}
			}
			if v, err = member(v, name, defaults); err != nil {
				return v, err
			}
		}
		return v, nil
	}, extractedNotes(path...), err
}

// pathStep matches a quoted or a plain name, and the dot after it.
var pathStep = regexp.MustCompile("^(?:`(|.*?[^\\\\])`|([^`.][^.]*|))\\.")

func splitPath(text string) (path []string, err error) {
	for text += "."; text != ""; {
		match := pathStep.FindStringSubmatch(text)
		if match == nil {
			return nil, invalid("field", "lacks a closing backtick")
		}
		path = append(path, strings.ReplaceAll(match[1], "\\`.", "`.")+match[2])
		text = text[len(match[0]):]
	}
	return path, nil
}

var valueToKeySettings = []connect.Setting{replaceNull,
	{Name: "fields", Type: connect.List, Required: true, Doc: "The value's fields that form the key."},
}

func newValueToKey(c connect.Config) (Func, error) {
	names, defaults := c.List("fields"), c.Bool(replaceNull.Name)
	keySchema := cached(func(s *data.Schema) (*data.Schema, error) {
		var fields []data.Field
		for _, name := range names {
			schema := exact.WithoutInitial(s.Fields[s.FieldIndex(name)].Schema)
			fields = append(fields, data.Field{Name: name, Schema: schema})
		}
		return withFields(&data.Schema{}, fields)
	})
	return func(r *connect.Record, _ int64) (bool, error) {
		if err := requireObject(r.Value); err != nil {
			return false, err
		}
		values := make([]any, len(names))
		for i, name := range names {
			field, err := member(r.Value, name, defaults)
			if err != nil {
				return false, err
			}
			values[i] = field.Data
		}
		defer copyNotesToKey(r, names)
		if r.Value.Schema != nil {
			schema, err := keySchema(r.Value.Schema)
			r.Key = structValue(schema, values)
			return true, err
		}
		key := make(data.Map, 0, len(names))
		for i, name := range names {
			key = put(key, name, values[i])
		}
		r.Key = data.Value{Data: key}
		return true, nil
	}, nil
}
