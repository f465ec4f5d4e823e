package confluent

import (
	"cmp"
	"errors"
	"fmt"

	"odradek/connect/data"
	"odradek/connect/internal/convert/mapping"
	"odradek/connect/internal/jsontext"
)

var jsonTypeNames = map[data.Type]string{
	data.TypeInt8: "integer", data.TypeInt16: "integer", data.TypeInt32: "integer",
	data.TypeInt64: "integer", data.TypeFloat32: "number", data.TypeFloat64: "number",
	data.TypeBoolean: "boolean", data.TypeString: "string", data.TypeBytes: "string",
	data.TypeArray: "array", data.TypeMap: "object", data.TypeStruct: "object",
}

// Define implements mapping.Format.
func (f jsonFormat) Define(s *data.Schema) (text, name string, err error) {
	d := jsonDefiner{jsonFormat: f}
	o, _ := d.schema(s)
	return o.String(), s.Name, d.err
}

type jsonDefiner struct {
	jsonFormat
	err error
}

// schema returns the JSON Schema for s, and the node that writes its default.
func (d *jsonDefiner) schema(s *data.Schema) (jsontext.Object, *jsonNode) {
	n := &jsonNode{schema: s, nullable: true}
	if s == nil {
		d.err = errors.New("a member of the schema has no schema")
		return nil, n
	}
	o := d.structure(n)
	if o.AddString("title", s.Name).AddString("description", s.Doc); s.Version != 0 {
		o.Add("connect.version", fmt.Sprint(s.Version))
	}
	if len(s.Parameters) > 0 {
		o.Add("connect.parameters", mapping.ParametersJSON(s))
	}
	if s.Default != nil && d.err == nil {
		var text []byte
		v, err := new(mapping.Projector).Project(data.Value{Schema: s, Data: s.Default}, s)
		if err == nil {
			text, err = n.append(nil, v)
		}
		o.Add("default", string(text))
		d.err = cmp.Or(d.err, err)
	}
	if s.Optional {
		return *new(jsontext.Object).Add("oneOf", `[{"type":"null"},`+o.String()+`]`), n
	}
	return o, n
}

// structure returns the keywords that describe the values of a node, and adds its children.
func (d *jsonDefiner) structure(n *jsonNode) (o jsontext.Object) {
	s := n.schema
	child := func(s *data.Schema) *jsontext.Object {
		o, added := d.schema(s)
		n.children = append(n.children, added)
		return &o
	}
	object := func(fields ...data.Field) *jsontext.Object {
		var properties jsontext.Object
		for i, f := range fields {
			properties.Add(f.Name, child(f.Schema).Add("connect.index", fmt.Sprint(i)).String())
		}
		return new(jsontext.Object).Add("type", `"object"`).Add("properties", properties.String())
	}
	_, isDecimal := s.Scale()
	switch n.numeric = isDecimal && d.numeric; {
	case s.Type == data.TypeStruct && d.open:
		return *object(s.Fields...)
	case s.Type == data.TypeStruct:
		return *object(s.Fields...).Add("additionalProperties", "false")
	case s.Type == data.TypeArray:
		return *o.Add("type", `"array"`).Add("items", child(s.Value).String())
	case s.Type == data.TypeMap && s.Key != nil && s.Key.Type == data.TypeString && !s.Key.Optional:
		o.Add("type", `"object"`).Add("additionalProperties", child(s.Value).String())
	case s.Type == data.TypeMap:
		entry := object(
			data.Field{Name: "key", Schema: s.Key}, data.Field{Name: "value", Schema: s.Value})
		o.Add("type", `"array"`).Add("items", entry.String())
	case n.numeric:
		o.Add("type", `"number"`)
	case s.Type == data.TypeBoolean || s.Type == data.TypeString:
		return *o.AddString("type", jsonTypeNames[s.Type])
	default:
		o.AddString("type", jsonTypeNames[s.Type])
	}
	return *o.AddString("connect.type", s.Type.String())
}
