package confluent

import (
	"bytes"
	"encoding/json"
	"errors"
	"unicode/utf8"

	"odradek/connect/data"
	"odradek/connect/internal/convert/mapping"
	"odradek/connect/internal/jsontext"
)

// jsonNode is a schema, with what decides how its values are written.
type jsonNode struct {
	schema *data.Schema
	// children are the fields of a struct, the items of an array, the values of a map that is an
	// object, or the keys and the values of a map that is an array of entries.
	children []*jsonNode
	numeric  bool // a decimal is a number instead of base64
	nullable bool // null is allowed, as opposed to a missing property only
}

var errNullWithDefault = errors.New("the schema does not allow null, and without the property a " +
	"reader would get its default; register a version that allows null")

func (n *jsonNode) hasDefault() bool {
	return n.schema.Default != nil || n.schema.Parameter(mapping.UnfitDefaultParameter) != ""
}

func (n *jsonNode) append(dst []byte, v any) (_ []byte, err error) {
	switch v := v.(type) {
	case *data.Struct:
		return n.appendFields(dst, v.Values)
	case data.Map:
		if len(n.children) == 2 {
			return n.appendEntries(dst, v)
		}
		dst, err = n.appendMembers(append(dst, '{'), v)
		return closeWith(dst, '}'), err
	case []any:
		dst = append(dst, '[')
		for i := 0; i < len(v) && err == nil; i++ {
			dst, err = n.children[0].append(dst, v[i])
			dst = append(dst, ',')
		}
		return closeWith(dst, ']'), err
	case string:
		if !utf8.ValidString(v) {
			return nil, errors.New("the string is not valid UTF-8")
		} else if mapping.IsDocument(n.schema) {
			buffer := bytes.NewBuffer(dst)
			err = json.Compact(buffer, []byte(v))
			return buffer.Bytes(), err
		}
	}
	format := data.JSONFormat{NumericDecimals: n.numeric}
	return format.Append(dst, data.Value{Schema: n.schema, Data: v})
}

// closeWith ends an array or an object, each of whose members is followed by a comma.
func closeWith(dst []byte, bracket byte) []byte {
	return append(bytes.TrimSuffix(dst, []byte(",")), bracket)
}

func (n *jsonNode) appendMember(dst []byte, name string, v any) (_ []byte, err error) {
	if dst, err = n.append(append(jsontext.AppendString(dst, name), ':'), v); err != nil {
		return nil, mapping.InField(name, err)
	}
	return append(dst, ','), nil
}

func (n *jsonNode) appendFields(dst []byte, values []any) (_ []byte, err error) {
	dst = append(dst, '{')
	for i := 0; i < len(values) && err == nil; i++ {
		name, child := n.schema.Fields[i].Name, n.children[i]
		if extras, ok := values[i].(data.Map); ok && name == mapping.ExtrasField {
			dst, err = child.appendMembers(dst, extras)
		} else if values[i] != nil || child.nullable {
			dst, err = child.appendMember(dst, name, values[i])
		} else if child.hasDefault() {
			err = mapping.InField(name, errNullWithDefault)
		}
	}
	return closeWith(dst, '}'), err
}

func (n *jsonNode) appendMembers(dst []byte, m data.Map) (_ []byte, err error) {
	for i := 0; i < len(m) && err == nil; i++ {
		dst, err = n.children[0].appendMember(dst, m[i].Key.(string), m[i].Value)
	}
	return dst, err
}

func (n *jsonNode) appendEntries(dst []byte, m data.Map) (_ []byte, err error) {
	dst = append(dst, '[')
	for i := 0; i < len(m) && err == nil; i++ {
		if dst, err = n.children[0].appendMember(append(dst, '{'), "key", m[i].Key); err == nil {
			dst, err = n.children[1].appendMember(dst, "value", m[i].Value)
		}
		dst = append(closeWith(dst, '}'), ',')
	}
	return closeWith(dst, ']'), err
}
