package flow

import (
	"cmp"
	"encoding"
	"encoding/json"
	"reflect"
	"slices"
	"strings"

	"odradek/client/manifest"
)

// Named is a codec of this library. Its name is persisted, so it must not change. Codecs with the
// same name read each other's data.
type Named interface {
	// CodecName names the encoding. The name of a key codec also covers whatever decides the bytes of
	// a given key, because stores and partitioners compare keys by their bytes.
	CodecName(key bool) string
}

// CodecName names any codec. A user's key codec is known only by its Go type. All of the users'
// value codecs have the same name, since a new one may well read the previous encoding.
func CodecName(codec any, key bool) string {
	switch named, ok := codec.(Named); {
	case ok:
		return named.CodecName(key)
	case codec == nil:
		return ""
	case key:
		return strings.TrimLeft(reflect.TypeOf(codec).String(), "*")
	}
	return "custom"
}

// Format returns the format of state of the given kind that is written with these codecs.
func Format(kind string, key, value any) manifest.Format {
	return manifest.Format{Kind: kind, Key: CodecName(key, true), Value: CodecName(value, false),
		Fields: Fields(value)}
}

// Structured is a codec of this library that may encode its values as JSON.
type Structured interface {
	// JSONType returns the type that is encoded as JSON, or nil.
	JSONType() reflect.Type
}

// JSONType returns the type that any codec encodes as JSON, or nil.
func JSONType(codec any) reflect.Type {
	if s, ok := codec.(Structured); ok {
		return s.JSONType()
	}
	return nil
}

// Fields returns manifest.Format.Fields for the value codecs of a store. A join has two, and the
// fields of the second start with "right.".
func Fields(codecs ...any) string {
	var paths []string
	for i, codec := range codecs {
		if t := JSONType(codec); t != nil {
			paths = append(paths, fieldPaths(t, strings.Repeat("right.", i), 0)...)
		}
	}
	slices.Sort(paths)
	return strings.Join(slices.Compact(paths), ",")
}

// fieldPaths lists the names that a type decodes. They are in lower case, since decoding ignores
// case.
func fieldPaths(t reflect.Type, prefix string, depth int) (paths []string) {
	switch kind := t.Kind(); {
	case depth > shapeDepthMax, reflect.PointerTo(t).Implements(reflect.TypeFor[json.Unmarshaler]()):
	case kind == reflect.Pointer, kind == reflect.Slice, kind == reflect.Array, kind == reflect.Map:
		return fieldPaths(t.Elem(), prefix, depth+1)
	case kind == reflect.Struct:
		for f := range t.Fields() {
			tag := f.Tag.Get("json")
			name, _, _ := strings.Cut(tag, ",")
			if f.Anonymous && name == "" {
				paths = append(paths, fieldPaths(f.Type, prefix, depth+1)...)
			} else if tag != "-" && (f.IsExported() || f.Anonymous) {
				path := prefix + strings.ToLower(cmp.Or(name, f.Name))
				paths = append(append(paths, path), fieldPaths(f.Type, path+".", depth+1)...)
			}
		}
	}
	return paths
}

// JSONShape describes the JSON encoding of a type: the names, order and kinds of its fields. It
// omits Go type names, except for types that encode themselves.
func JSONShape(t reflect.Type) string { return jsonShape(t, 0) }

// shapeDepthMax ends the description of a recursive type.
const shapeDepthMax = 5

func jsonShape(t reflect.Type, depth int) string {
	pointer := reflect.PointerTo(t)
	switch kind := t.Kind(); {
	case depth > shapeDepthMax:
		return "..."
	case kind == reflect.Pointer:
		return jsonShape(t.Elem(), depth+1)
	case t == reflect.TypeFor[json.RawMessage]():
		return "json.RawMessage" // shapes are persisted, and since Go 1.27 it is an alias of another type
	case pointer.Implements(reflect.TypeFor[json.Marshaler]()),
		pointer.Implements(reflect.TypeFor[encoding.TextMarshaler]()):
		return t.String()
	case kind == reflect.Struct:
		return "{" + strings.Join(fieldShapes(t, depth), " ") + "}"
	case kind == reflect.Slice && t.Elem().Kind() == reflect.Uint8:
		return "base64"
	case kind == reflect.Slice || kind == reflect.Array:
		return "[]" + jsonShape(t.Elem(), depth+1)
	case kind == reflect.Map:
		return "map:" + jsonShape(t.Elem(), depth+1)
	case kind >= reflect.Int && kind <= reflect.Uintptr:
		return "integer"
	}
	return t.Kind().String()
}

func fieldShapes(t reflect.Type, depth int) (fields []string) {
	for f := range t.Fields() {
		tag := f.Tag.Get("json")
		if tag == "-" || !f.IsExported() && !f.Anonymous {
			continue
		}
		if tag == "" || tag[0] == ',' {
			tag = f.Name + tag
		}
		fields = append(fields, tag+":"+jsonShape(f.Type, depth+1))
	}
	return fields
}
