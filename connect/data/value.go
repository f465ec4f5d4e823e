package data

// Value is a key, a value or a header of a record. The zero Value is null.
type Value struct {
	// Schema is nil for schemaless data.
	Schema *Schema
	// Data is nil, a value of one of the physical types, or a Number.
	Data any
}

// Struct holds one value for each field of its schema.
type Struct struct {
	Schema *Schema
	Values []any
}

// Map is an ordered map with unique keys. A schemaless JSON object is a Map with string keys.
type Map []Entry

// Entry is one member of a Map.
type Entry struct {
	Key, Value any
}

// Number is the JSON text of a schemaless number that an int64 or a float64 would round.
type Number string

// Get returns the value under a string key.
func (m Map) Get(key string) (any, bool) {
	for i := range m {
		if k, ok := m[i].Key.(string); ok && k == key {
			return m[i].Value, true
		}
	}
	return nil, false
}

// Field returns the named member of a struct or a map. It does not apply defaults.
func (v Value) Field(name string) (Value, bool) {
	switch d := v.Data.(type) {
	case *Struct:
		if i := d.Schema.FieldIndex(name); i >= 0 && i < len(d.Values) {
			return Value{d.Schema.Fields[i].Schema, d.Values[i]}, true
		}
	case Map:
		member, ok := d.Get(name)
		if ok && v.Schema != nil {
			return Value{v.Schema.Value, member}, true
		}
		return Value{Data: member}, ok
	}
	return Value{}, false
}

// TypeOf returns the physical type of v, or 0 for nil, a Number and any other Go type.
func TypeOf(v any) Type {
	switch v.(type) {
	case int8:
		return TypeInt8
	case int16:
		return TypeInt16
	case int32:
		return TypeInt32
	case int64:
		return TypeInt64
	case float32:
		return TypeFloat32
	case float64:
		return TypeFloat64
	case bool:
		return TypeBoolean
	case string:
		return TypeString
	case []byte:
		return TypeBytes
	case []any:
		return TypeArray
	case Map:
		return TypeMap
	case *Struct:
		return TypeStruct
	}
	return 0
}
