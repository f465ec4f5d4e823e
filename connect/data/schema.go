package data

import (
	"reflect"
	"slices"
	"strconv"
)

// Type is the physical type of a value.
type Type uint8

// The physical types, each with the Go type of its values.
const (
	TypeInt8    Type = iota + 1 // int8
	TypeInt16                   // int16
	TypeInt32                   // int32
	TypeInt64                   // int64
	TypeFloat32                 // float32
	TypeFloat64                 // float64
	TypeBoolean                 // bool
	TypeString                  // string
	TypeBytes                   // []byte
	TypeArray                   // []any
	TypeMap                     // Map
	TypeStruct                  // *Struct
)

var typeNames = [...]string{"invalid", "int8", "int16", "int32", "int64", "float32", "float64",
	"boolean", "string", "bytes", "array", "map", "struct"}

// String returns the type's name in lower case, such as "int32".
func (t Type) String() string {
	if int(t) >= len(typeNames) {
		return typeNames[0]
	}
	return typeNames[t]
}

// The schema names of Kafka's logical types.
const (
	// DecimalName marks bytes that hold a big-endian two's-complement integer. The schema parameter
	// "scale" is the number of decimal places.
	DecimalName = "org.apache.kafka.connect.data.Decimal"
	// DateName marks an int32 that counts days since the epoch.
	DateName = "org.apache.kafka.connect.data.Date"
	// TimeName marks an int32 that counts milliseconds since midnight.
	TimeName = "org.apache.kafka.connect.data.Time"
	// TimestampName marks an int64 that counts milliseconds since the epoch.
	TimestampName = "org.apache.kafka.connect.data.Timestamp"
)

// Schema describes a value. It must not contain itself.
type Schema struct {
	Type       Type
	Name       string
	Version    int // 0 if unversioned
	Doc        string
	Optional   bool
	Default    any         // nil if there is none
	Parameters []Parameter // ordered: the order affects an encoded record key, and so its partition
	Fields     []Field     // of a struct
	Key        *Schema     // of a map
	Value      *Schema     // the schema of a map's values or an array's elements
}

// Field is one member of a struct schema.
type Field struct {
	Name   string
	Schema *Schema
}

// Parameter is one annotation of a schema.
type Parameter struct {
	Name, Value string
}

// FieldIndex returns the position of the named field, or -1.
func (s *Schema) FieldIndex(name string) int {
	for i := range s.Fields {
		if s.Fields[i].Name == name {
			return i
		}
	}
	return -1
}

// Parameter returns the value of the named parameter, or "".
func (s *Schema) Parameter(name string) string {
	for _, p := range s.Parameters {
		if p.Name == name {
			return p.Value
		}
	}
	return ""
}

// Scale returns the scale of a decimal schema, and false for any other schema.
func (s *Schema) Scale() (int, bool) {
	if s == nil || s.Type != TypeBytes || s.Name != DecimalName {
		return 0, false
	}
	scale, err := strconv.ParseInt(s.Parameter("scale"), 10, 32)
	return int(scale), err == nil
}

// Equal reports whether two schemas, either of which may be nil, are the same in every detail.
func (s *Schema) Equal(o *Schema) bool {
	if s == o || s == nil || o == nil {
		return s == o
	}
	return s.Type == o.Type && s.Name == o.Name && s.Version == o.Version && s.Doc == o.Doc &&
		s.Optional == o.Optional && slices.Equal(s.Parameters, o.Parameters) &&
		s.Key.Equal(o.Key) && s.Value.Equal(o.Value) && reflect.DeepEqual(s.Default, o.Default) &&
		slices.EqualFunc(s.Fields, o.Fields, func(a, b Field) bool {
			return a.Name == b.Name && a.Schema.Equal(b.Schema)
		})
}
