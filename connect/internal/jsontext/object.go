package jsontext

import "strings"

// Quote returns s as a JSON string.
func Quote(s string) string { return string(AppendString(nil, s)) }

// Object builds an object whose members stay in order.
type Object []string

// Add adds a member whose value is JSON text.
func (o *Object) Add(name, value string) *Object {
	*o = append(*o, Quote(name)+":"+value)
	return o
}

// AddString adds a string member, unless it is empty.
func (o *Object) AddString(name, value string) *Object {
	if value == "" {
		return o
	}
	return o.Add(name, Quote(value))
}

// String returns the object's text.
func (o *Object) String() string { return "{" + strings.Join(*o, ",") + "}" }
