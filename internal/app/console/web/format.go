package web

import (
	"fmt"
	"html/template"
	"reflect"
	"strings"
	"time"

	"odradek/internal/base/units"
)

// Unknown is displayed for a missing value, which Kafka reports as a negative number.
const Unknown = "–"

// functions are available in all templates. Numbers can have any signed integer type.
var functions = template.FuncMap{
	"path":     Path,
	"explain":  Explain,
	"shorten":  Shorten,
	"count":    known(units.Count),
	"bytes":    known(func(n int64) string { return units.ByteSize(n).String() }),
	"duration": known(func(n int64) string { return Duration(time.Duration(n)) }),
	"time":     timeElement,
	"plural":   func(n reflect.Value, noun string) string { return units.Plural(n.Int(), noun) },
	"join":     join,
	"list":     func(items ...any) []any { return items },
}

func known(format func(int64) string) func(any) string {
	return func(value any) string {
		if n := reflect.ValueOf(value).Int(); n >= 0 {
			return format(n)
		}
		return Unknown
	}
}

// Duration formats d in its two largest units, such as "3 h 20 min".
func Duration(d time.Duration) string {
	const day = 24 * time.Hour
	pair := func(large time.Duration, largeName string, small time.Duration, smallName string) string {
		text := fmt.Sprintf("%d %s %d %s", d/large, largeName, d%large/small, smallName)
		return strings.TrimSuffix(text, " 0 "+smallName)
	}
	switch {
	case d >= day:
		return pair(day, "d", time.Hour, "h")
	case d >= time.Hour:
		return pair(time.Hour, "h", time.Minute, "min")
	case d >= time.Minute:
		return pair(time.Minute, "min", time.Second, "s")
	case d >= time.Second || d == 0:
		return fmt.Sprintf("%.3g s", d.Truncate(100*time.Millisecond).Seconds())
	}
	return fmt.Sprintf("%d ms", d.Milliseconds())
}

// Shorten truncates text to a number of characters and marks the truncation.
func Shorten(characters int, text string) string {
	for position := range text {
		if characters--; characters < 0 {
			return text[:position] + "…"
		}
	}
	return text
}

// join lists the elements of any slice.
func join(slice any) string {
	var texts []string
	for _, item := range reflect.ValueOf(slice).Seq2() {
		texts = append(texts, fmt.Sprint(item))
	}
	return strings.Join(texts, ", ")
}
