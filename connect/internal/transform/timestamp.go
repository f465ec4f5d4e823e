package transform

import (
	"errors"
	"fmt"
	"time"

	"odradek/connect"
	"odradek/connect/data"
	"odradek/connect/internal/convert"
	"odradek/connect/internal/datepattern"
)

var timestampSettings = []connect.Setting{replaceNull,
	{Name: "field", Doc: "The field to convert. By default, the whole value."},
	{Name: "target.type", Required: true, Doc: "The new representation.",
		Values: []string{"string", "unix", "Date", "Time", "Timestamp"}},
	{Name: "format", Doc: "The date pattern of strings, such as yyyy-MM-dd."},
	{Name: "unix.precision", Default: "milliseconds", Doc: "The unit of Unix times.",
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
	format    datepattern.Pattern
	hasFormat bool
}

func newTimestampConverter(c connect.Config) (valueFunc, noteRule, error) {
	format, err := datepattern.Compile(c.String("format"))
	if err != nil {
		return nil, nil, invalid("format", err.Error())
	}
	t := timestampConverter{target: c.String("target.type"), format: format,
		unit: unixUnits[c.String("unix.precision")], hasFormat: c.String("format") != ""}
	if t.target == "string" && !t.hasFormat {
		return nil, nil, invalid("format", "is required for target.type=string")
	}
	conversion := change{c.String("field"), t.schema, t.value}
	if conversion.field != "" {
		apply := changeFields([]change{conversion}, c.Bool(replaceNull.Name))
		return unlessNull(apply), changedNotes(conversion), nil
	}
	whole := changeWhole(conversion)
	return func(v data.Value, _ *connect.Record, _ int64) (data.Value, error) {
		return whole(v)
	}, dropNote, nil
}

func (t timestampConverter) schema(s *data.Schema) (*data.Schema, error) {
	result := timeSchemas[t.target]
	result.Optional = s.Optional
	return &result, nil
}

func (t timestampConverter) value(v data.Value) (any, error) {
	millis, err := t.millis(v)
	if err != nil {
		return nil, err
	}
	ofDay := (millis%convert.DayMillis + convert.DayMillis) % convert.DayMillis
	switch t.target {
	case "string":
		return t.format.Format(time.UnixMilli(millis).UTC()), nil
	case "unix":
		return changeUnit(millis, time.Millisecond, t.unit)
	case "Date":
		days := (millis - ofDay) / convert.DayMillis
		if days != int64(int32(days)) {
			return nil, errTimeRange
		}
		return int32(days), nil
	case "Time":
		return int32(ofDay), nil
	}
	return millis, nil
}

func (t timestampConverter) millis(v data.Value) (int64, error) {
	if instant, ok := convert.Instant(v); ok {
		return instant.UnixMilli(), nil
	}
	switch d := v.Data.(type) {
	case int64:
		return changeUnit(d, t.unit, time.Millisecond)
	case string:
		if !t.hasFormat {
			return 0, errors.New("the time is a string; set format")
		}
		instant, err := t.format.Parse(d)
		return instant.UnixMilli(), err
	}
	return 0, fmt.Errorf("expected a time, an int64 or a string, found %s", data.TypeOf(v.Data))
}

var errTimeRange = errors.New("the time is out of range; check unix.precision")

func changeUnit(n int64, from, to time.Duration) (int64, error) {
	if from <= to {
		return n / int64(to/from), nil
	}
	factor := int64(from / to)
	if n*factor/factor != n {
		return 0, errTimeRange
	}
	return n * factor, nil
}
