package event

import (
	"cmp"
	"math"
	"strconv"
	"strings"

	"odradek/connect/data"
	"odradek/connect/internal/exact"
	"odradek/connect/postgres/internal/source/catalog"
)

// The sizes that the JDBC driver reports. Those of times exclude the fraction of a second.
var (
	fixedLengths = map[string]int{"bool": 1, "char": 1, "int2": 5, "int4": 10, "oid": 10, "int8": 19,
		"float4": 8, "float8": 17, "date": 13, "interval": 49, "numeric": 131089}
	fixedScales = map[string]int{"float4": 8, "float8": 17, "interval": 6}
	timeLengths = map[string]int{"time": 8, "timetz": 14, "timestamp": 22, "timestamptz": 28}
)

var serials = map[string]string{"int2": "smallserial", "int4": "serial", "int8": "bigserial"}

// DeclaredType returns the name that Debezium gives a column's type.
func DeclaredType(c catalog.Column, t catalog.Type) string {
	name := cmp.Or(t.Domain, t.Name)
	if strings.HasPrefix(c.Default, "nextval(") {
		return cmp.Or(serials[name], name)
	}
	return name
}

// SourceParameters returns the schema parameters for column.propagate.source.type.
func SourceParameters(c catalog.Column, t catalog.Type) []data.Parameter {
	const prefix = "__debezium.source.column."
	length, scale := declaredSize(*cmp.Or(t.Element, &t))
	return []data.Parameter{
		{Name: prefix + "type", Value: strings.ToUpper(DeclaredType(c, t))},
		{Name: prefix + "length", Value: strconv.Itoa(length)},
		{Name: prefix + "scale", Value: strconv.Itoa(scale)},
		{Name: prefix + "name", Value: c.Name},
	}
}

func declaredSize(t catalog.Type) (length, scale int) {
	switch modifier := int(t.Modifier); {
	case timeLengths[t.Name] > 0:
		if scale = modifier; scale < 0 {
			scale = 6
		}
		return timeLengths[t.Name] + min(scale, 1) + scale, scale
	case modifier < 0:
	case t.Name == "numeric":
		return numericSize(modifier)
	case t.Name == "varchar" || t.Name == "bpchar":
		return modifier - 4, 0
	case t.Name == "bit" || t.Name == "varbit":
		return modifier, 0
	}
	return cmp.Or(fixedLengths[t.Name], math.MaxInt32), fixedScales[t.Name]
}

// Initial returns the parameter exact.Initial for the text of a value of a known type. It returns
// none if a column made for the field's schema would read another value from that text.
func (m ColumnModes) Initial(t catalog.Type, text string) []data.Parameter {
	switch name := cmp.Or(t.Element, &t).Name; {
	case t.Name == "money":
		number, err := ColumnModes{Decimal: "string", MoneyScale: m.MoneyScale}.money().Decode(text)
		if err != nil {
			return nil
		}
		text = number.(string)
	case name == "money" || name == "hstore" || name == "bytea" && binaryEncodings[m.Binary] != nil:
		return nil
	}
	return []data.Parameter{{Name: exact.Initial, Value: text}}
}
