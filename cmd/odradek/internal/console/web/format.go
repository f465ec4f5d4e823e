package web

import (
	"fmt"
	"html/template"
	"reflect"
	"strings"
	"time"
	"unicode/utf8"

	"odradek/core/base/units"
)

// Unknown is displayed for a missing value, which Kafka reports as a negative number.
const Unknown = "–"

// functions are available in all templates. Numbers can have any signed integer type.
var functions = template.FuncMap{
	"path":       Path,
	"explain":    Explain,
	"shorten":    Shorten,
	"count":      known(units.Count),
	"bytes":      known(func(n int64) string { return units.ByteSize(n).String() }),
	"duration":   known(func(n int64) string { return units.Duration(time.Duration(n)) }),
	"time":       timeElement,
	"plural":     func(n reflect.Value, noun string) string { return units.Plural(n.Int(), noun) },
	"capitalize": Capitalize,
	"phrases":    phrases,
	"join":       join,
	"list":       func(items ...any) []any { return items },
}

func known(format func(int64) string) func(any) string {
	return func(value any) string {
		if n := reflect.ValueOf(value).Int(); n >= 0 {
			return format(n)
		}
		return Unknown
	}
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

// Capitalize turns the start of a message into that of a sentence.
func Capitalize(text string) string {
	_, size := utf8.DecodeRuneInString(text)
	return strings.ToUpper(text[:size]) + text[size:]
}

// phrase is text followed by a command, which can be empty.
type phrase struct{ Text, Command string }

// phrases makes advice a sentence, and splits it at its backquoted commands.
func phrases(advice string) (all []phrase) {
	if advice != "" {
		advice = Capitalize(strings.TrimSuffix(advice, ".")) + "."
	}
	for advice != "" {
		var p phrase
		p.Text, advice, _ = strings.Cut(advice, "`")
		p.Command, advice, _ = strings.Cut(advice, "`")
		all = append(all, p)
	}
	return all
}
