package requestfuzz

import "reflect"

// The fields of kmsg's structs that are not in the protocol's schemas.
const (
	versionField = "Version"
	tagsField    = "UnknownTags"
)

// Visitor receives a value and the name of the field that holds it. It returns whether to visit the
// contents of a list or the target of a pointer too.
type Visitor func(name string, field reflect.Value) (descend bool)

// Walk visits the scalars, lists and pointers in a message or a part of one, except Version and
// UnknownTags. A nil message has none.
func Walk(message any, visit Visitor) {
	walk("", reflect.Indirect(reflect.ValueOf(message)), visit)
}

func walk(name string, part reflect.Value, visit Visitor) {
	if part.Kind() == reflect.Struct {
		for i := range part.NumField() {
			if name := part.Type().Field(i).Name; name != versionField && name != tagsField {
				walk(name, part.Field(i), visit)
			}
		}
		return
	}
	if !part.IsValid() || !visit(name, part) {
		return
	}
	switch {
	case part.Kind() == reflect.Pointer:
		walk(name, part.Elem(), visit)
	case IsList(part):
		for i := range part.Len() {
			walk(name, part.Index(i), visit)
		}
	}
}

// Strings returns the non-null strings in a message or a part of one.
func Strings(message any) []reflect.Value {
	var texts []reflect.Value
	Walk(message, func(_ string, field reflect.Value) bool {
		if field.Kind() == reflect.String {
			texts = append(texts, field)
		}
		return true
	})
	return texts
}

// IsList reports whether a field is a slice of anything but bytes.
func IsList(field reflect.Value) bool {
	return field.Kind() == reflect.Slice && field.Type().Elem().Kind() != reflect.Uint8
}
