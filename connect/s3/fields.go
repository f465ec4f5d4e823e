package s3

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"odradek/connect/data"
	"odradek/connect/internal/convert"
)

// field returns the member of value at a path such as "after.id". Members of null are null.
func field(value data.Value, path string) (_ data.Value, err error) {
	if member, found := value.Field(path); found { // Flatten produces names with dots
		return member, nil
	}
	for name := range strings.SplitSeq(path, ".") {
		member, found := value.Field(name)
		if !found && value.Data != nil {
			return value, fmt.Errorf("the value has no field %s; check the name and value.converter", path)
		}
		value = member
	}
	return value, nil
}

// fieldPath returns the directories of FieldPartitioner, such as "country=cz/shop=7".
func fieldPath(value data.Value, names []string) (string, error) {
	var path []byte
	for _, name := range names {
		member, err := field(value, name)
		if err != nil {
			return "", fmt.Errorf("partition.field.name: %w", err)
		}
		path = append(appendSegment(append(path, '/'), name), '=')
		switch v := convert.UnquoteDocument(member).Data.(type) {
		case nil:
			path = append(path, "null"...)
		case string:
			path = appendSegment(path, v)
		case bool, int8, int16, int32, int64:
			path = fmt.Append(path, v)
		default:
			return "", fmt.Errorf("partition.field.name: %s must be a string, an integer or a "+
				"boolean; convert it with the Cast transform", name)
		}
	}
	return string(path[1:]), nil
}

// appendSegment percent-encodes what would change the structure of a key, as Hive does.
func appendSegment(dst []byte, text string) []byte {
	for text != "" {
		r, size := utf8.DecodeRuneInString(text)
		for _, b := range []byte(text[:size]) {
			if r == utf8.RuneError || !unicode.IsGraphic(r) || strings.ContainsRune(`/\%`, r) {
				dst = fmt.Appendf(dst, "%%%02X", b)
			} else {
				dst = append(dst, b)
			}
		}
		text = text[size:]
	}
	return dst
}

var (
	errNoTime  = errors.New("must be milliseconds since 1970 or an ISO 8601 time, in years 1 to 9999")
	isoLayouts = []string{time.RFC3339, "2006-01-02T15:04:05", "2006-01-02T15:04:05Z0700",
		"2006-01-02T15:04:05Z07", "2006-01-02T15:04Z07:00", "2006-01-02T15:04", time.DateOnly}
)

// fieldTime returns the time in a field. Text without an offset is in UTC.
func fieldTime(value data.Value, name string) (time.Time, error) {
	member, err := field(value, name)
	if err != nil {
		return time.Time{}, fmt.Errorf("timestamp.field: %w", err)
	}
	t, ok := asTime(convert.ParseDocument(member))
	if year := t.UTC().Year(); !ok || year < 1 || year > 9999 {
		return t, fmt.Errorf("timestamp.field: %s %w", name, errNoTime)
	}
	return t, nil
}

func asTime(v data.Value) (time.Time, bool) {
	var logicalType string
	if v.Schema != nil {
		logicalType = v.Schema.Name
	}
	switch n := v.Data.(type) {
	case int64:
		switch logicalType {
		case "io.debezium.time.MicroTimestamp":
			return time.UnixMicro(n), true
		case "io.debezium.time.NanoTimestamp":
			return time.Unix(0, n), true
		}
		return time.UnixMilli(n), true
	case int32:
		return time.Unix(int64(n)*24*3600, 0), simpleName(logicalType) == "Date"
	case float64:
		return time.UnixMilli(int64(n)), math.Abs(n) < math.MaxInt64
	case string:
		if millis, err := strconv.ParseInt(n, 10, 64); err == nil {
			return time.UnixMilli(millis), true
		}
		for _, layout := range isoLayouts {
			if t, err := time.Parse(layout, strings.Replace(n, " ", "T", 1)); err == nil {
				return t, true
			}
		}
	}
	return time.Time{}, false
}
