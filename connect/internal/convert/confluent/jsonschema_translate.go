package confluent

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"odradek/connect/data"
	"odradek/connect/internal/convert"
	"odradek/connect/internal/convert/mapping"
	"odradek/schema/jsonschema"
)

// workMax bounds the subschemas and properties that a translation visits.
const workMax = 1 << 20

var jsonScalarTypes = map[string]data.Type{"boolean": data.TypeBoolean, "string": data.TypeString,
	"integer": data.TypeInt64, "number": data.TypeFloat64}

// jsonTranslator derives schemas of the data model from JSON Schemas.
type jsonTranslator struct {
	*jsonCodec
	nodes    map[*jsonschema.Value]*jsonNode
	unions   map[*jsonschema.Value]union
	allowed  map[*jsonschema.Value]valueKinds
	defaults []pendingDefault // to set when all nodes are complete
	work     int
}

type pendingDefault struct {
	field *data.Schema
	text  []byte
}

// translateJSON sets the root of a codec.
func translateJSON(c *jsonCodec, document *jsonschema.Value) error {
	t := jsonTranslator{
		jsonCodec: c,
		nodes:     map[*jsonschema.Value]*jsonNode{},
		unions:    map[*jsonschema.Value]union{},
		allowed:   map[*jsonschema.Value]valueKinds{},
	}
	c.root = t.translate(document)
	budget := mapping.Budget(workMax - t.work)
	c.projector.Budget = &budget
	// A default with an object takes the defaults of that object's fields, so those come first.
	for _, objects := range []bool{false, true} {
		for _, d := range t.defaults {
			hasObject := d.field.Type >= data.TypeArray && bytes.ContainsRune(d.text, '{')
			if hasObject == objects && budget >= 0 {
				t.setDefault(d)
			}
		}
	}
	if budget < 0 {
		return errors.New("the schema is too complex")
	}
	return nil
}

// spend reports whether the work is still within its limit.
func (t *jsonTranslator) spend(work int) bool {
	t.work += work
	return t.work <= workMax
}

// setDefault ignores a default of the wrong type, which JSON Schema allows.
func (t *jsonTranslator) setDefault(d pendingDefault) {
	parsed, malformed := t.projector.ParseJSON(d.text)
	v, err := t.projector.Project(data.Value{Data: parsed}, d.field)
	unfit := errors.Is(err, mapping.ErrInexact) || errors.Is(err, mapping.ErrUnknownField)
	switch {
	case unfit || malformed != nil:
		mapping.SetParameter(d.field, mapping.UnfitDefaultParameter, "true")
	case err == nil:
		d.field.Default = v
	}
}

func items(v *jsonschema.Value) []*jsonschema.Value {
	if v == nil {
		return nil
	}
	return v.Items
}

func members(v *jsonschema.Value) []jsonschema.Member {
	if v == nil {
		return nil
	}
	return v.Members
}

func intKeyword(v *jsonschema.Value) (n int) {
	if v != nil {
		n, _ = strconv.Atoi(fmt.Sprint(v.Scalar))
	}
	return n
}

func (t *jsonTranslator) translate(v *jsonschema.Value) *jsonNode {
	if n := t.nodes[v]; n != nil {
		return n
	}
	h := t.collect(&shape{}, v)
	parameters := len(members(h.get("connect.parameters")))
	if !t.spend(len(items(h.get("type"))) + parameters*(1+parameters/64)) {
		return newDocument()
	}
	kind := h.kind(t.allowedBy(v))
	exact, element := h.get("connect.type").Text(), h.get("items")
	s := jsonAnnotated(h)
	n := &jsonNode{schema: s, nullable: h.nullable}
	t.nodes[v] = n
	entry, values := element.Get("properties"), h.get("additionalProperties")
	switch {
	case jsonScalarTypes[kind] != 0:
		s.Type, n.numeric = scalarType(kind, exact), kind == "number"
		if h.mixed || cmp.Or(h.get("type"), h.get("enum"), h.get("const")) == nil {
			mapping.SetParameter(s, convert.AlternativesParameter, "true")
		}
	case kind == "object" && len(members(h.get("properties"))) > 0:
		t.structure(n, h)
	case kind == "object" && members(values) != nil && h.get("patternProperties") == nil:
		s.Type, s.Key = data.TypeMap, &data.Schema{Type: data.TypeString}
		s.Value = t.child(n, values)
	case kind == "array" && exact == "map" && entry.Get("key") != nil && entry.Get("value") != nil:
		s.Type = data.TypeMap
		s.Key, s.Value = t.child(n, entry.Get("key")), t.child(n, entry.Get("value"))
	case kind == "array" && members(element) != nil && h.get("prefixItems") == nil:
		s.Type = data.TypeArray
		s.Value = t.child(n, element)
	default:
		*n = *newDocument()
		n.nullable = t.allowedBy(v)&nulls != 0
	}
	if _, valid := s.Scale(); s.Name == data.DecimalName && !valid {
		s.Name = ""
	}
	return n
}

func newDocument() *jsonNode {
	return &jsonNode{schema: mapping.Optional(mapping.Document()), nullable: true}
}

// child adds the items or values of n. Any that are under construction become JSON text, so that
// only structs contain themselves.
func (t *jsonTranslator) child(n *jsonNode, v *jsonschema.Value) *data.Schema {
	child := t.translate(v)
	if child.incomplete() {
		child = newDocument()
	}
	n.children = append(n.children, child)
	return child.schema
}

func (n *jsonNode) incomplete() bool {
	return (n.schema.Type == data.TypeArray || n.schema.Type == data.TypeMap) && n.schema.Value == nil
}

func scalarType(kind, exact string) data.Type {
	for t := data.TypeInt8; t <= data.TypeBytes; t++ {
		if exact == t.String() && (jsonTypeNames[t] == kind || kind == "number" && t == data.TypeBytes) {
			return t
		}
	}
	return jsonScalarTypes[kind]
}

// jsonAnnotated returns the schema of h without its type.
func jsonAnnotated(h *shape) *data.Schema {
	s := &data.Schema{Name: h.get("title").Text(), Doc: h.get("description").Text(),
		Version: intKeyword(h.get("connect.version")), Optional: h.nullable}
	for _, m := range members(h.get("connect.parameters")) {
		mapping.SetParameter(s, m.Key, m.Value.Text())
	}
	return s
}

// structure adds the properties of all parts of h as fields.
func (t *jsonTranslator) structure(n *jsonNode, h *shape) {
	var properties []jsonschema.Member
	seen, required := map[string]bool{mapping.ExtrasField: true}, map[string]bool{}
	defaults := map[string]*jsonschema.Value{} // a later part can add one to a property
	for _, part := range h.parts {
		t.spend(2*len(members(part.Get("properties"))) + len(items(part.Get("required")))/8)
		for _, m := range members(part.Get("properties")) {
			if !seen[m.Key] {
				seen[m.Key], properties = true, append(properties, m)
			}
			if defaults[m.Key] == nil {
				defaults[m.Key] = t.collect(&shape{}, m.Value).get("default")
			}
		}
		for _, name := range items(part.Get("required")) {
			required[name.Text()] = true
		}
	}
	slices.SortStableFunc(properties, func(a, b jsonschema.Member) int {
		return cmp.Compare(intKeyword(a.Value.Get("connect.index")),
			intKeyword(b.Value.Get("connect.index")))
	})
	count, others := len(properties), h.get("additionalProperties")
	if h.get("patternProperties") != nil || len(members(others)) > 0 ||
		t.extras && (others == nil || others.Scalar != false) {
		count++
	}
	// A recursive field shares these arrays before they are filled.
	s := n.schema
	s.Type, s.Fields, n.children = data.TypeStruct, make([]data.Field, count), make([]*jsonNode, count)
	for i, m := range properties {
		// A converter lists no required properties, and marks its optional ones as nullable.
		mayLack := !required[m.Key] && (t.allOptional || m.Value.Get("connect.index") == nil)
		n.children[i] = t.field(m.Value, defaults[m.Key], mayLack)
		s.Fields[i] = data.Field{Name: m.Key, Schema: n.children[i].schema}
	}
	if last := count - 1; count > len(properties) {
		value := newDocument()
		n.children[last] = &jsonNode{children: []*jsonNode{value},
			schema: &data.Schema{Type: data.TypeMap, Optional: true,
				Key: &data.Schema{Type: data.TypeString}, Value: value.schema}}
		s.Fields[last] = data.Field{Name: mapping.ExtrasField, Schema: n.children[last].schema}
	}
}

func (t *jsonTranslator) field(v, defaultValue *jsonschema.Value, mayLack bool) *jsonNode {
	n := new(*t.translate(v))
	if n.incomplete() {
		n = newDocument()
	}
	s := new(*n.schema)
	n.schema, s.Optional = s, s.Optional || mayLack
	if defaultValue != nil {
		text, _ := defaultValue.MarshalJSON() // cannot fail
		t.spend(len(text) / 8)
		t.defaults = append(t.defaults, pendingDefault{s, text})
	}
	return n
}
