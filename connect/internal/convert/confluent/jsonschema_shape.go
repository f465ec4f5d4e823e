package confluent

import (
	"cmp"
	"slices"

	"odradek/schema/jsonschema"
)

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

// collect adds v to h, and all that v refers to without descending into the value.
func (t *jsonTranslator) collect(h *shape, v *jsonschema.Value) *shape {
	if v == nil || !t.spend(1+len(h.parts)) || slices.Contains(h.parts, v) {
		return h
	}
	h.parts = append(h.parts, v)
	t.collect(h, v.Ref)
	for _, part := range items(v.Get("allOf")) {
		t.collect(h, part)
	}
	union := t.unionOf(v)
	h.nullable = h.nullable || union.nullable
	h.mixed = h.mixed || union.mixed
	return t.collect(h, union.only)
}

// union summarizes the alternatives of a subschema.
type union struct {
	only            *jsonschema.Value // the branch besides null, if there is just one
	nullable, mixed bool
}

func (t *jsonTranslator) unionOf(v *jsonschema.Value) union {
	u, known := t.unions[v]
	if known {
		return u
	}
	t.unions[v] = union{mixed: true} // for a cycle
	all := slices.Concat(items(v.Get("oneOf")), items(v.Get("anyOf")))
	branches := slices.DeleteFunc(slices.Clone(all),
		func(b *jsonschema.Value) bool { return b.Get("type").Text() == "null" })
	u.nullable = len(branches) < len(all)
	if len(branches) == 1 {
		u.only = branches[0]
	} else {
		u.mixed = slices.ContainsFunc(append(branches, v.Get("then"), v.Get("else")), t.hasStructure)
	}
	t.unions[v] = u
	return u
}

func (t *jsonTranslator) hasStructure(v *jsonschema.Value) bool {
	h := t.collect(&shape{}, v)
	return h.mixed || cmp.Or(h.get("type"), h.get("properties")) != nil
}

// kind returns the only type besides null that h allows, or "". It notes whether null is allowed.
func (h *shape) kind(allowed valueKinds) string {
	var kinds []string
	for _, name := range typesIn(h.get("type")) {
		if name == "null" {
			h.nullable = true
		} else {
			kinds = append(kinds, name)
		}
	}
	switch {
	case !h.mixed && len(kinds) == 1:
		return kinds[0]
	case !h.mixed && len(kinds) == 0 && h.get("properties") != nil:
		return "object"
	case allowed&^nulls == texts, allowed == nulls && cmp.Or(h.get("enum"), h.get("const")) != nil:
		h.nullable = allowed&nulls != 0
		return "string"
	}
	return ""
}

// typesIn returns the distinct names in the value of the keyword type, which can be nil.
func typesIn(declared *jsonschema.Value) (names []string) {
	for _, name := range append([]*jsonschema.Value{declared}, items(declared)...) {
		if name.Text() != "" {
			names = append(names, name.Text())
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// valueKinds is a set of the JSON types that matter for alternatives.
type valueKinds uint8

const (
	nulls valueKinds = 1 << iota
	texts
	otherKinds

	allKinds = nulls | texts | otherKinds
)

// allowedBy returns a superset of the kinds that a subschema accepts.
func (t *jsonTranslator) allowedBy(v *jsonschema.Value) valueKinds {
	if v == nil {
		return allKinds
	}
	allowed, known := t.allowed[v]
	if known {
		return allowed
	}
	t.allowed[v] = allKinds // for a cycle
	allowed = t.allowedBy(v.Ref)
	allowed &= anyOf(items(v.Get("anyOf")), t.allowedBy)
	allowed &= anyOf(items(v.Get("oneOf")), t.allowedBy)
	allowed &= anyOf(items(v.Get("enum")), kindOfValue)
	allowed &= anyOf(typesIn(v.Get("type")), kindOfType)
	if constant := v.Get("const"); constant != nil {
		allowed &= kindOfValue(constant)
	}
	for _, part := range items(v.Get("allOf")) {
		allowed &= t.allowedBy(part)
	}
	if v.Get("connect.type") != nil { // its strings stand for bytes
		allowed |= otherKinds
	}
	t.allowed[v] = allowed
	return allowed
}

// anyOf returns the kinds of some alternatives. Without any, there is no constraint.
func anyOf[T any](alternatives []T, kindsOf func(T) valueKinds) (allowed valueKinds) {
	if len(alternatives) == 0 {
		return allKinds
	}
	for _, alternative := range alternatives {
		allowed |= kindsOf(alternative)
	}
	return allowed
}

func kindOfType(name string) valueKinds {
	switch name {
	case "null":
		return nulls
	case "string":
		return texts
	}
	return otherKinds
}

func kindOfValue(v *jsonschema.Value) valueKinds {
	if _, isText := v.Scalar.(string); isText {
		return texts
	}
	if v.Scalar == nil && v.Members == nil && v.Items == nil {
		return nulls
	}
	return otherKinds
}
