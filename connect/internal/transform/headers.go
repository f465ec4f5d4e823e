package transform

import (
	"slices"

	"odradek/connect"
	"odradek/connect/data"
	"odradek/connect/internal/convert"
	"odradek/connect/internal/exact"
)

func addHeader(r *connect.Record, key string, value []byte) {
	r.Headers = append(slices.Clip(r.Headers), connect.Header{Key: key, Value: value})
}

func lastHeader(r *connect.Record, key string) ([]byte, bool) {
	for _, h := range slices.Backward(r.Headers) {
		if h.Key == key {
			return h.Value, true
		}
	}
	return nil, false
}

var insertHeaderSettings = []connect.Setting{
	{Name: "header", Required: true, Doc: "The name of the new header."},
	{Name: "value.literal", Required: true, Doc: "The text of the new header."},
}

func newInsertHeader(c connect.Config) (Func, error) {
	key, value := c.String("header"), []byte(c.String("value.literal"))
	return func(r *connect.Record, _ int64) (bool, error) {
		addHeader(r, key, value)
		return true, nil
	}, nil
}

var dropHeadersSettings = []connect.Setting{
	{Name: "headers", Type: connect.List, Required: true, Doc: "The headers to remove."},
}

func newDropHeaders(c connect.Config) (Func, error) {
	keys := c.List("headers")
	dropped := func(h connect.Header) bool { return slices.Contains(keys, h.Key) }
	return func(r *connect.Record, _ int64) (bool, error) {
		r.Headers = slices.DeleteFunc(slices.Clone(r.Headers), dropped)
		followNotes(r, exact.Value, keepNote) // drops the notes of a dropped key header
		return true, nil
	}, nil
}

var headerFromSettings = []connect.Setting{replaceNull,
	{Name: "fields", Type: connect.List, Required: true, Doc: "The fields that become headers."},
	{Name: "headers", Type: connect.List, Required: true, Doc: "The header of each field."},
	{Name: "operation", Required: true, Values: []string{"copy", "move"},
		Doc: "Whether to keep the fields (copy) or remove them (move)."},
}

func newHeaderFrom(c connect.Config) (valueFunc, noteRule, error) {
	fields, headers := c.List("fields"), c.List("headers")
	if len(fields) != len(headers) {
		return nil, nil, invalid("headers", "must name one header for each of fields")
	}
	move, defaults := c.String("operation") == "move", c.Bool(replaceNull.Name)
	rest := selection{defaults: defaults}
	if move {
		rest.exclude = fields
	}
	remove := rest.compile()
	return func(v data.Value, r *connect.Record, _ int64) (data.Value, error) {
		if err := requireObject(v); err != nil {
			return v, err
		}
		for i, name := range fields {
			field, err := member(v, name, defaults)
			if err != nil {
				return v, err
			}
			addHeader(r, headers[i], convert.Header(field))
		}
		if move {
			return remove(v)
		}
		return v, nil
	}, rest.note, nil
}
