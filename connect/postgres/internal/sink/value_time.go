package sink

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"odradek/connect/data"
	"odradek/connect/internal/exact"
	"odradek/connect/internal/temporal"
)

// Debezium's values for infinity.
const (
	timestampInfinity, timestampMinusInfinity = 9223372036825200000, -9223372036832400000
	dateInfinity, dateMinusInfinity           = 2146033979, -2147472691
	// yearMax is the last year of PostgreSQL's date. ISO strings for infinity are far beyond it.
	yearMax = 5874897
)

// timestampLayout is what follows the year.
const timestampLayout = "-01-02 15:04:05.999999999"

// instant returns the point in time of an integer instant or of a string with a time zone.
func instant(v data.Value) (time.Time, bool) {
	if text, ok := v.Data.(string); ok && logicalTypeOf(v.Schema).name != "timestamp" {
		at, err := time.Parse(time.RFC3339Nano, text)
		return at, err == nil
	}
	n, ok := v.Data.(int64)
	if !ok || !temporal.IsInstant(v.Schema) || isInfinite(n) {
		return time.Time{}, false
	}
	return temporal.Time(n, temporal.UnitOf(v.Schema).Length)
}

// isInfinite reports whether a timestamp of any unit stands for infinity.
func isInfinite(n int64) bool {
	switch n {
	case timestampInfinity, timestampMinusInfinity, math.MaxInt64, math.MinInt64:
		return true
	}
	return false
}

// appendDuration appends Avro's duration or Protobuf's Duration.
func appendDuration(dst []byte, v data.Value) ([]byte, error) {
	if parts, ok := integerFields(v, "months", "days", "milliseconds"); ok {
		return fmt.Appendf(dst, "%+d months %+d days %+d ms", parts[0], parts[1], parts[2]), nil
	}
	parts, ok := integerFields(v, "seconds", "nanos")
	if !ok {
		return nil, errors.New("an object for interval must be Avro's or Protobuf's duration")
	}
	dst = fmt.Appendf(dst, "%+d minutes ", parts[0]/60)
	return fmt.Appendf(dst, "%+.9f seconds", float64(parts[0]%60)+float64(parts[1])/1e9), nil
}

// integerFields returns the values of an object that has only the named integers.
func integerFields(v data.Value, names ...string) (parts []int64, ok bool) {
	for _, name := range names {
		field, _ := v.Field(name)
		if n, ok := integer(field.Data); ok {
			parts = append(parts, n)
		}
	}
	entries, _ := v.Data.(data.Map)
	members := len(entries)
	if s, isStruct := v.Data.(*data.Struct); isStruct {
		members = len(s.Values)
	}
	return parts, len(parts) == len(names) && members == len(names)
}

// Unit returns what a plain integer counts in a column of a time type, and 0 for other types.
func (t sqlType) Unit() time.Duration {
	switch t.Name {
	case "date":
		return temporal.Day
	case "time", "timetz", "timestamp", "timestamptz", "interval":
		if t.countsMilliseconds() {
			return time.Millisecond
		}
		return time.Microsecond
	}
	return 0
}

// appendInteger appends a number, or a time if the column has a temporal type.
func appendInteger(dst []byte, n int64, s *data.Schema, t sqlType) []byte {
	perSecond := int64(1e6)
	switch t.Name {
	case "int2", "int4", "int8", "numeric":
		return strconv.AppendInt(dst, n, 10)
	}
	if t.countsMilliseconds() {
		perSecond = 1e3
	}
	logical := logicalTypeOf(s)
	if s != nil && s.Name == "" && t.Unit() > 0 {
		logical = logicalTypes[s.Parameter(exact.TypeName)]
	}
	perSecond = cmp.Or(logical.perSecond, perSecond)
	seconds, nanos := n/perSecond, n%perSecond*(1e9/perSecond)
	switch cmp.Or(logical.name, t.Name) {
	case "date":
		if n == dateInfinity || n == dateMinusInfinity {
			return appendInfinity(dst, n == dateInfinity)
		}
		days := max(min(n, 1<<31), -1<<31) // avoids overflow; the server still rejects it
		return appendTime(dst, time.Unix(days*86400, 0), "-01-02")
	case "timestamp", "timestamptz":
		if isInfinite(n) {
			return appendInfinity(dst, n > 0)
		}
		return appendTime(dst, time.Unix(seconds, nanos), timestampLayout)
	case "time", "timetz", "interval":
		if n < 0 {
			dst, seconds, nanos = append(dst, '-'), -seconds, -nanos
		}
		return fmt.Appendf(dst, "%02d:%02d:%02d.%09d", seconds/3600, seconds/60%60, seconds%60, nanos)
	}
	return strconv.AppendInt(dst, n, 10)
}

func appendInfinity(dst []byte, positive bool) []byte {
	if !positive {
		dst = append(dst, '-')
	}
	return append(dst, "infinity"...)
}

// appendTime appends the year of t, and then the rest of t formatted with layout. Years below 1 are
// written with BC: ISO year 0 is 1 BC.
func appendTime(dst []byte, t time.Time, layout string) []byte {
	if t = t.UTC(); t.Year() > 0 {
		return t.AppendFormat(t.AppendFormat(dst, "2006"), layout)
	}
	return fmt.Appendf(dst, "%04d%s BC", 1-t.Year(), t.Format(layout))
}

// appendISO rewrites the ISO 8601 years that PostgreSQL rejects: zero, and those with a sign.
func appendISO(dst []byte, v string) []byte {
	if v == "" || v[0] != '+' && v[0] != '-' && !strings.HasPrefix(v, "0000-") {
		return append(dst, v...)
	}
	end := 1 + strings.IndexByte(v[1:], '-')
	year, err := strconv.Atoi(v[:end])
	switch {
	case err != nil:
		return append(dst, v...)
	case year > yearMax || year < -yearMax:
		return appendInfinity(dst, year > 0)
	case year > 0:
		return append(dst, v[1:]...)
	}
	return fmt.Appendf(dst, "%04d%s BC", 1-year, v[end:])
}
