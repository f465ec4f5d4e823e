package sink

import (
	"odradek/connect/data"
	"odradek/connect/internal/convert"
)

const (
	debeziumTime, debeziumData = "io.debezium.time.", "io.debezium.data."
	// bitsMax bounds the padding of a bit string that a record's schema can cause.
	bitsMax = 1 << 16
)

// sqlType is the type of a column, without domains.
type sqlType struct {
	// Name is the pg_type.typname of the column or, with Array, of its elements.
	Name string
	// Modifier is the pg_attribute.atttypmod, which is -1 if there is none.
	Modifier int
	Array    bool
}

// logicalType is the column type for a schema name. For an integer time, perSecond is the number of
// units in a second.
type logicalType struct {
	name      string
	perSecond int64
}

var logicalTypes = map[string]logicalType{
	data.DecimalName:                      {name: "numeric"},
	data.DateName:                         {name: "date"},
	data.TimeName:                         {"time", 1e3},
	data.TimestampName:                    {"timestamp", 1e3},
	debeziumTime + "Date":                 {name: "date"},
	debeziumTime + "IsoDate":              {name: "date"},
	debeziumTime + "Time":                 {"time", 1e3},
	debeziumTime + "MicroTime":            {"time", 1e6},
	debeziumTime + "NanoTime":             {"time", 1e9},
	debeziumTime + "IsoTime":              {name: "time"},
	debeziumTime + "ZonedTime":            {name: "timetz"},
	debeziumTime + "Timestamp":            {"timestamp", 1e3},
	debeziumTime + "MicroTimestamp":       {"timestamp", 1e6},
	debeziumTime + "NanoTimestamp":        {"timestamp", 1e9},
	debeziumTime + "IsoTimestamp":         {name: "timestamp"},
	debeziumTime + "ZonedTimestamp":       {name: "timestamptz"},
	debeziumTime + "MicroDuration":        {"interval", 1e6},
	debeziumTime + "NanoDuration":         {"interval", 1e9},
	debeziumTime + "Interval":             {name: "interval"},
	debeziumData + "VariableScaleDecimal": {name: "numeric"},
	debeziumData + "Json":                 {name: "json"},
	debeziumData + "Xml":                  {name: "xml"},
	debeziumData + "Uuid":                 {name: "uuid"},
	debeziumData + "Bits":                 {name: "varbit"},
	debeziumData + "geometry.Point":       {name: "point"},
}

var physicalTypes = map[data.Type]string{
	data.TypeInt8: "int2", data.TypeInt16: "int2", data.TypeInt32: "int4", data.TypeInt64: "int8",
	data.TypeFloat32: "float4", data.TypeFloat64: "float8", data.TypeBoolean: "bool",
	data.TypeString: "text", data.TypeBytes: "bytea",
	data.TypeArray: "jsonb", data.TypeMap: "jsonb", data.TypeStruct: "jsonb",
}

func logicalTypeOf(s *data.Schema) logicalType {
	if s == nil || s.Name == "" {
		return logicalType{}
	}
	return logicalTypes[s.Name]
}

// sqlTypeFor returns the type of a new column for a value.
func sqlTypeFor(v data.Value) sqlType {
	t, s := sqlType{Modifier: -1}, v.Schema
	if s == nil {
		t.Name = "numeric" // for a number, even an integer: later values may have a fraction
		if physical := data.TypeOf(v.Data); physical >= data.TypeBoolean {
			t.Name = physicalTypes[physical]
		}
		return t
	}
	if t.Name = logicalTypeOf(s).name; t.Name == "" {
		t.Name = physicalTypes[s.Type]
	}
	if s.Type == data.TypeArray {
		if element := sqlTypeFor(data.Value{Schema: s.Value}); !element.Array && element.Name != "jsonb" {
			return sqlType{element.Name, element.Modifier, true}
		}
	}
	return t
}

// SQL returns the declaration of the type without its modifier.
func (t sqlType) SQL() string {
	if t.Array {
		return t.Name + "[]"
	}
	return t.Name
}

// IsCharacter reports whether the type is a character type, and not an array of one.
func (t sqlType) IsCharacter() bool {
	switch t.Name {
	case "text", "varchar", "bpchar", "name", "citext":
		return !t.Array
	}
	return false
}

func (t sqlType) isJSON() bool { return t.Name == "json" || t.Name == "jsonb" }

// Quotes reports whether the column stores the strings of a schema as JSON strings. Odradek 0.4
// created json columns for them.
func (t sqlType) Quotes(s *data.Schema) bool {
	if t.Array {
		s = s.Value
	}
	return t.isJSON() && s != nil && s.Parameter(convert.AlternativesParameter) != ""
}

// countsMilliseconds reports whether Debezium sends a column of this type in milliseconds.
func (t sqlType) countsMilliseconds() bool {
	return t.Modifier >= 0 && t.Modifier <= 3 &&
		(t.Name == "time" || t.Name == "timestamp" || t.Name == "timestamptz")
}

// scale returns the number of decimal places, if the type fixes it.
func (t sqlType) scale() (int, bool) {
	// the scale is a signed 11-bit field
	return ((t.Modifier-4)&0x7ff ^ 0x400) - 0x400, t.Modifier >= 4
}
