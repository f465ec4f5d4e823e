package jsonschema

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"odradek/connect/data"
	"odradek/connect/internal/convert/mapping"
	"odradek/internal/schema/jsonschema"
)

// workMax bounds the subschemas and properties that a translation visits.
const workMax = 1 << 20

var scalarTypes = map[string]data.Type{"boolean": data.TypeBoolean, "string": data.TypeString,
	"integer": data.TypeInt64, "number": data.TypeFloat64}

// translator derives schemas of the data model from JSON Schemas.
type translator struct {
	*codec
	nodes    map[*jsonschema.Value]*node
	defaults []func() // to run when all nodes are complete
	work     int
}

// shape is the subschemas that all apply to one value.
type shape struct {
	parts []*jsonschema.Value
	// nullable is set by a union with null, and mixed by one whose branches give different structures.
	nullable, mixed bool
}

// get returns the first value of a keyword, or nil.
func (h *shape) get(keyword string) *jsonschema.Value {
	for _, part := range h.parts {
		if v := part.Get(keyword); v != nil {
			return v
		}
	}
	return nil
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

func number(v *jsonschema.Value) (n int) {
	if v != nil {
		n, _ = strconv.Atoi(fmt.Sprint(v.Scalar))
	}
	return n
}

func isNull(v *jsonschema.Value) bool {
	return v.Scalar == nil && v.Members == nil && v.Items == nil
}

// collect adds v to h, and all that v refers to without descending into the value.
func (t *translator) collect(h *shape, v *jsonschema.Value) *shape {
	if t.work += 1 + len(h.parts); v == nil || t.work > workMax || slices.Contains(h.parts, v) {
		return h
	}
	h.parts = append(h.parts, v)
	t.collect(h, v.Ref)
	for _, part := range items(v.Get("allOf")) {
		t.collect(h, part)
	}
	union := slices.Concat(items(v.Get("oneOf")), items(v.Get("anyOf")))
	branches := slices.DeleteFunc(slices.Clone(union),
		func(b *jsonschema.Value) bool { return b.Get("type").Text() == "null" })
	if h.nullable = h.nullable || len(branches) < len(union); len(branches) == 1 {
		return t.collect(h, branches[0])
	}
	for _, b := range append(branches, v.Get("then"), v.Get("else")) {
		own := t.collect(&shape{}, b)
		h.mixed = h.mixed || own.mixed || cmp.Or(own.get("type"), own.get("properties")) != nil
	}
	return h
}

// kind returns the only type besides null that h allows, or "". It notes whether null is allowed.
func (h *shape) kind() string {
	var kinds []string
	declared := h.get("type")
	for _, name := range append([]*jsonschema.Value{declared}, items(declared)...) {
		if name.Text() == "null" {
			h.nullable = true
		} else if name.Text() != "" {
			kinds = append(kinds, name.Text())
		}
	}
	values := items(h.get("enum"))
	if constant := h.get("const"); constant != nil {
		values = []*jsonschema.Value{constant}
	}
	notString := func(v *jsonschema.Value) bool {
		_, ok := v.Scalar.(string)
		return !ok && !isNull(v)
	}
	switch {
	case h.mixed || len(kinds) > 1:
	case len(kinds) == 1:
		return kinds[0]
	case h.get("properties") != nil:
		return "object"
	case len(values) > 0 && !slices.ContainsFunc(values, notString):
		h.nullable = h.nullable || slices.ContainsFunc(values, isNull)
		return "string"
	}
	return ""
}

func (t *translator) translate(v *jsonschema.Value) *node {
	if n := t.nodes[v]; n != nil {
		return n
	}
	h := t.collect(&shape{}, v)
	kind, exact, element := h.kind(), h.get("connect.type").Text(), h.get("items")
	s := annotated(h)
	n := &node{schema: s, nullable: h.nullable}
	t.nodes[v] = n
	entry, values := element.Get("properties"), h.get("additionalProperties")
	switch {
	case scalarTypes[kind] != 0:
		s.Type, n.numeric = scalarType(kind, exact), kind == "number"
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
		n.nullable = h.nullable || kind == ""
	}
	if _, valid := s.Scale(); s.Name == data.DecimalName && !valid {
		s.Name = ""
	}
	return n
}

func newDocument() *node {
	return &node{schema: mapping.Optional(mapping.Document()), nullable: true}
}

// child adds the items or values of n. Any that are under construction become JSON text, so that
// only structs contain themselves.
func (t *translator) child(n *node, v *jsonschema.Value) *data.Schema {
	child := t.translate(v)
	if child.incomplete() {
		child = newDocument()
	}
	n.children = append(n.children, child)
	return child.schema
}

func (n *node) incomplete() bool {
	return (n.schema.Type == data.TypeArray || n.schema.Type == data.TypeMap) && n.schema.Value == nil
}

func scalarType(kind, exact string) data.Type {
	for t := data.TypeInt8; t <= data.TypeBytes; t++ {
		if exact == t.String() && (typeNames[t] == kind || kind == "number" && t == data.TypeBytes) {
			return t
		}
	}
	return scalarTypes[kind]
}

// annotated returns the schema of h without its type.
func annotated(h *shape) *data.Schema {
	s := &data.Schema{Name: h.get("title").Text(), Doc: h.get("description").Text(),
		Version: number(h.get("connect.version")), Optional: h.nullable}
	for _, m := range members(h.get("connect.parameters")) {
		mapping.SetParameter(s, m.Key, m.Value.Text())
	}
	return s
}

// structure adds the properties of all parts of h as fields.
func (t *translator) structure(n *node, h *shape) {
	var properties []jsonschema.Member
	seen, required := map[string]bool{mapping.ExtrasField: true}, map[string]bool{}
	for _, part := range h.parts {
		for _, m := range members(part.Get("properties")) {
			if t.work++; !seen[m.Key] {
				seen[m.Key], properties = true, append(properties, m)
			}
		}
		for _, name := range items(part.Get("required")) {
			required[name.Text()] = true
		}
	}
	slices.SortStableFunc(properties, func(a, b jsonschema.Member) int {
		return cmp.Compare(number(a.Value.Get("connect.index")), number(b.Value.Get("connect.index")))
	})
	count, others := len(properties), h.get("additionalProperties")
	if h.get("patternProperties") != nil || len(members(others)) > 0 ||
		t.extras && (others == nil || others.Scalar != false) {
		count++
	}
	// A recursive field shares these arrays before they are filled.
	s := n.schema
	s.Type, s.Fields, n.children = data.TypeStruct, make([]data.Field, count), make([]*node, count)
	for i, m := range properties {
		// A converter lists no required properties, and marks its optional ones as nullable.
		mayLack := !required[m.Key] && (t.allOptional || m.Value.Get("connect.index") == nil)
		n.children[i] = t.field(m.Value, mayLack)
		s.Fields[i] = data.Field{Name: m.Key, Schema: n.children[i].schema}
	}
	if last := count - 1; count > len(properties) {
		value := newDocument()
		n.children[last] = &node{children: []*node{value}, schema: &data.Schema{Type: data.TypeMap,
			Optional: true, Key: &data.Schema{Type: data.TypeString}, Value: value.schema}}
		s.Fields[last] = data.Field{Name: mapping.ExtrasField, Schema: n.children[last].schema}
	}
}

func (t *translator) field(v *jsonschema.Value, mayLack bool) *node {
	n := new(*t.translate(v))
	if n.incomplete() {
		n = newDocument()
	}
	s := new(*n.schema)
	n.schema, s.Optional = s, s.Optional || mayLack
	if literal := t.collect(&shape{}, v).get("default"); literal != nil {
		t.defaults = append(t.defaults, func() {
			text, _ := literal.MarshalJSON() // cannot fail
			parsed, _ := t.projector.ParseJSON(text)
			if v, err := t.projector.Project(data.Value{Data: parsed}, s); err == nil {
				s.Default = v // JSON Schema allows an invalid one
			}
		})
	}
	return n
}
