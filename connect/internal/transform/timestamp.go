package transform

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"odradek/connect"
	"odradek/connect/data"
	"odradek/connect/internal/convert"
	"odradek/connect/internal/convert/mapping"
	"odradek/connect/internal/exact"
	"odradek/connect/internal/temporal"
)

var timestampSettings = []connect.Setting{replaceNull,
	{Name: "field", Doc: "The field to convert. By default, the whole value."},
	{Name: "target.type", Required: true, Doc: "The new representation.",
		Values: []string{"string", "unix", "Date", "Time", "Timestamp"}},
	{Name: "format",
		Doc: "The date pattern of strings, such as yyyy-MM-dd. The letters are yYMdDEaHhmsSzZX. Y " +
			"is the calendar year, and SSS or longer is a fraction of a second."},
	{Name: "unix.precision", Default: "milliseconds",
		Doc:    "The unit of Unix times. Avro's and Debezium's time types are read in their own unit.",
		Values: []string{"seconds", "milliseconds", "microseconds", "nanoseconds"}},
}

var timeSchemas = map[string]data.Schema{
	"string":    {Type: data.TypeString},
	"unix":      {Type: data.TypeInt64},
	"Date":      {Type: data.TypeInt32, Name: data.DateName, Version: 1},
	"Time":      {Type: data.TypeInt32, Name: data.TimeName, Version: 1},
	"Timestamp": {Type: data.TypeInt64, Name: data.TimestampName, Version: 1},
}

var unixUnits = map[string]time.Duration{"seconds": time.Second, "milliseconds": time.Millisecond,
	"microseconds": time.Microsecond, "nanoseconds": time.Nanosecond}

type timestampConverter struct {
	target    string
	unit      time.Duration
	format    temporal.Pattern
	hasFormat bool

	path []string // of the converted value, in the form of a note
	// noted is the schema that an earlier TimestampConverter has noted for the current value.
	noted *data.Schema
}

// timestampName is the name of TimestampConverter, without $Key or $Value.
const timestampName = kafkaPackage + "TimestampConverter"

// UnnotedTimestamps are TimestampConverter's classes for results whose type nothing will read. A
// note costs more than the conversion.
var UnnotedTimestamps = map[string]Class{
	timestampName + "$Key":   timestampClass("$Key", exact.Key, false),
	timestampName + "$Value": timestampClass("$Value", exact.Value, false),
}

// timestampClass returns the class for the operand exact.Key or exact.Value.
func timestampClass(suffix, operand string, notesType bool) Class {
	name := timestampName + suffix
	return Class{name, timestampSettings, func(c connect.Config) (Func, error) {
		t := &timestampConverter{path: []string{operand}}
		apply, err := operandClass(name, operand, timestampSettings, t.configure).New(c)
		return func(r *connect.Record, offset int64) (bool, error) {
			t.readNote(r)
			keep, err := apply(r, offset)
			if err == nil && notesType {
				t.writeNote(r)
			}
			return keep, err
		}, err
	}}
}

func (t *timestampConverter) configure(c connect.Config) (_ valueFunc, _ noteRule, err error) {
	t.format, err = temporal.CompilePattern(c.String("format"))
	if err != nil {
		return nil, nil, invalid("format", err.Error())
	}
	t.target = c.String("target.type")
	t.unit = unixUnits[c.String("unix.precision")]
	t.hasFormat = c.String("format") != ""
	if t.target == "string" && !t.hasFormat {
		return nil, nil, invalid("format", "is required for target.type=string")
	}
	conversion := change{c.String("field"), t.schema, t.value}
	if conversion.field != "" {
		t.path = append(t.path, conversion.field)
		apply := changeFields([]change{conversion}, c.Bool(replaceNull.Name))
		return unlessNull(apply), changedNotes(conversion), nil
	}
	whole := changeWhole(conversion)
	return func(v data.Value, _ *connect.Record, _ int64) (data.Value, error) {
		return whole(v)
	}, dropNote, nil
}

// schemaless returns the value at the converter's path, if there is one and it has no schema.
func (t *timestampConverter) schemaless(r *connect.Record) (data.Value, bool) {
	v := r.Value
	if t.path[0] == exact.Key {
		v = r.Key
	}
	if v.Schema == nil && len(t.path) > 1 {
		v, _ = v.Field(t.path[1])
	}
	return v, v.Schema == nil && v.Data != nil
}

func (t *timestampConverter) readNote(r *connect.Record) {
	t.noted = nil
	if v, ok := t.schemaless(r); ok {
		notes, _ := exact.Read(r.Headers) // followNotes removes an invalid header
		note, _ := notes.Find(v, t.path...)
		t.noted = note.Schema()
	}
}

// writeNote records the type of a schemaless result. A sink would otherwise guess its unit.
func (t *timestampConverter) writeNote(r *connect.Record) {
	v, ok := t.schemaless(r)
	v.Schema = exact.Note{Type: timeSchemas[t.target].Name}.Schema()
	if !ok || v.Schema == nil {
		return
	}
	notes, _ := exact.Read(r.Headers) // followNotes has left it valid
	note := exact.NewNote(t.path, v.Schema.Name, string(convert.AppendText(nil, v)), v)
	r.Headers = append(notes, note).Write(r.Headers)
}

func (t *timestampConverter) schema(s *data.Schema) (*data.Schema, error) {
	result := timeSchemas[t.target]
	result.Optional = s.Optional
	return &result, nil
}

var errTimeRange = errors.New("the time is out of range; check unix.precision")

// value rounds down to the unit of the target.
func (t *timestampConverter) value(v data.Value) (any, error) {
	at, err := t.parse(convert.ParseDocument(v))
	if err != nil {
		return nil, err
	}
	return t.render(at)
}

func (t *timestampConverter) render(at time.Time) (any, error) {
	unit := time.Millisecond
	switch t.target {
	case "string":
		return t.format.Format(at), nil
	case "Time":
		return int32(at.Sub(at.Truncate(temporal.Day)).Milliseconds()), nil
	case "unix":
		unit = t.unit
	case "Date":
		unit = temporal.Day
	}
	count, inRange := temporal.Count(at, unit)
	result, fits := mapping.Narrow(count, timeSchemas[t.target].Type)
	if !inRange || !fits {
		return nil, errTimeRange
	}
	return result, nil
}

// parse applies unix.precision only to an integer whose type has no unit.
func (t *timestampConverter) parse(v data.Value) (time.Time, error) {
	own := temporal.UnitOf(cmp.Or(v.Schema, t.noted)).Length
	switch found := data.TypeOf(v.Data); {
	case found == data.TypeInt64, found == data.TypeInt32 && own != 0:
		at, inRange := temporal.Time(mapping.Widen(v.Data), cmp.Or(own, t.unit))
		if !inRange {
			return at, errTimeRange
		}
		return at, nil
	case found != data.TypeString:
		return time.Time{}, fmt.Errorf("expected a time, an int64 or a string, found %s", found)
	case !t.hasFormat:
		return time.Time{}, errors.New("the time is a string; set format")
	}
	return t.format.Parse(v.Data.(string))
}
