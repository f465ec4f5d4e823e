package event

import (
	"crypto/md5"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"odradek/connect/data"
	"odradek/connect/postgres/internal/source/catalog"
)

// errSyntax does not quote the value, which may be confidential.
var errSyntax = errors.New("the value is not in the text format of its type")

// ColumnModes has the values of Debezium's settings that choose among representations.
type ColumnModes struct {
	Decimal, Time, Interval, Binary, Hstore string
	MoneyScale                              int
	Placeholder                             string
}

// ColumnCodec decodes the values of one type.
//
// It expects a session with DateStyle=ISO, TimeZone=UTC, IntervalStyle=iso_8601, bytea_output=hex
// and lc_monetary=C. Snapshots and replication use the same decoders, so their values are equal.
type ColumnCodec struct {
	Schema data.Schema
	// Decode returns nil for a number that Schema cannot represent, such as NaN.
	Decode func(text string) (any, error)
	// Zero fills a required column that is missing from the old row of a delete.
	Zero any
	// Unavailable marks an unchanged TOAST value. It is nil if the type has no placeholder.
	Unavailable any
	// Lossy, if set, reports whether a value cannot be restored from the result of Decode. Rounding
	// that the user chose with a mode does not count.
	Lossy func(text string) bool

	// computed is the value, as text, that Debezium reports as the column's default if the real
	// default is a function call such as now().
	computed string
}

// Codec returns the codec of a type. An unknown type yields the bytes of its text.
func (m ColumnModes) Codec(t catalog.Type) (_ ColumnCodec, known bool) {
	switch {
	case t.Element != nil:
		if element, known := m.Codec(*t.Element); known {
			return m.array(element), true
		}
	case t.Kind == catalog.Enum:
		c := m.text("io.debezium.data.Enum", "")
		c.Schema.Parameters = []data.Parameter{{Name: "allowed", Value: strings.Join(t.Labels, ",")}}
		return c, true
	case t.Kind == catalog.Range || t.Kind == catalog.Multirange:
		return m.text("", ""), true
	case t.Kind == catalog.Base:
		if c := m.base(t.Name, int(t.Modifier)); c.Decode != nil {
			return c, true
		}
	}
	return m.Raw(), false
}

func (m ColumnModes) base(name string, modifier int) ColumnCodec {
	switch name {
	case "bool":
		return boolean()
	case "int2":
		return integer[int16](data.TypeInt16, 16)
	case "int4":
		return integer[int32](data.TypeInt32, 32)
	case "int8", "oid":
		return integer[int64](data.TypeInt64, 64)
	case "float4":
		return float[float32](data.TypeFloat32, 32)
	case "float8":
		return float[float64](data.TypeFloat64, 64)
	case "numeric":
		return m.numeric(modifier)
	case "money":
		return m.money()
	case "text", "varchar", "bpchar", "char", "name", "citext", "inet", "cidr", "macaddr", "macaddr8":
		return m.text("", "")
	case "json", "jsonb":
		return m.text("io.debezium.data.Json", "{}")
	case "xml":
		return m.text("io.debezium.data.Xml", "")
	case "ltree":
		return m.text("io.debezium.data.Ltree", "")
	case "tsvector":
		return m.text("io.debezium.data.Tsvector", "")
	case "uuid":
		return m.uuid()
	case "bytea":
		return m.bytea()
	case "bit", "varbit":
		return bits(modifier)
	case "point":
		return point()
	case "hstore":
		return m.hstore()
	case "date":
		return m.date()
	case "time":
		return m.clock(modifier)
	case "timetz":
		return zonedClock()
	case "timestamp":
		return m.timestamp(modifier)
	case "timestamptz":
		return zonedTimestamp(modifier)
	case "interval":
		return m.interval()
	}
	return ColumnCodec{}
}

// newCodec returns a codec with an optional logical name. zero is the type's zero value in text
// form, which decode must accept.
func newCodec(t data.Type, name, zero string, decode func(string) (any, error)) ColumnCodec {
	c := ColumnCodec{Schema: data.Schema{Type: t, Name: name}, Decode: decode, computed: zero}
	if name != "" {
		c.Schema.Version = 1
	}
	c.Zero, _ = decode(zero)
	return c
}

// Text returns a codec that passes on PostgreSQL's text format.
func (m ColumnModes) Text() ColumnCodec { return m.text("", "") }

func (m ColumnModes) text(name, computed string) ColumnCodec {
	c := newCodec(data.TypeString, name, "", func(text string) (any, error) { return text, nil })
	c.Unavailable, c.computed = m.Placeholder, computed
	return c
}

// uuid returns the codec for UUIDs. Its placeholder, which only arrays need, is the version 3 UUID
// of ColumnModes.Placeholder.
func (m ColumnModes) uuid() ColumnCodec {
	c := m.text("io.debezium.data.Uuid", "00000000-0000-0000-0000-000000000000")
	u := md5.Sum([]byte(m.Placeholder))
	u[6], u[8] = u[6]&0x0f|0x30, u[8]&0x3f|0x80
	c.Unavailable = fmt.Sprintf("%x-%x-%x-%x-%x", u[:4], u[4:6], u[6:8], u[8:10], u[10:])
	return c
}

func boolean() ColumnCodec {
	return newCodec(data.TypeBoolean, "", "f", func(text string) (any, error) {
		return checked(strconv.ParseBool(text))
	})
}

// checked replaces a parser's error with errSyntax.
func checked[T any](value T, err error) (any, error) {
	if err != nil {
		return nil, errSyntax
	}
	return value, nil
}
