package readable

import (
	"fmt"
	"regexp"
	"strings"
	"time"
	"unicode/utf8"
)

const (
	// repeatsMax is the longest run of one character that is printed in full. It exceeds the 20 zeros
	// of a segment's file name.
	repeatsMax = 24
	// wordMax is the most characters of a word that are printed in full. It fits a SHA-256 hash, a
	// member ID and most function names in a stack trace.
	wordMax = 160
	// wordEnds is the number of characters kept at each end of a longer word.
	wordEnds = 40
)

// Line returns text as one readable line:
//
//   - A control character or an invalid UTF-8 byte becomes an escape, such as \n or \xff.
//   - A long run of one character becomes that character and a count, as in "topic-x{180}".
//   - A word that is still very long loses its middle.
//   - A duration in Go's format is rounded as by Duration.
func Line(text string) string { return render(text, "") }

// Text is like Line, but keeps newlines and tabs.
func Text(text string) string { return render(text, "\n\t") }

func render(text, kept string) string {
	return roundDurations(shortenWords(Escape(countRepeats(text), kept)))
}

// countRepeats replaces each long run of a character other than a space with "c{count}".
func countRepeats(text string) string {
	var out strings.Builder
	copied := 0
	for at := 0; at < len(text); {
		_, size := utf8.DecodeRuneInString(text[at:])
		character, end := text[at:at+size], at+size
		for strings.HasPrefix(text[end:], character) {
			end += size
		}
		if count := (end - at) / size; count > repeatsMax && character != " " {
			fmt.Fprintf(&out, "%s{%d}", text[copied:at+size], count)
			copied = end
		}
		at = end
	}
	return out.String() + text[copied:]
}

// shortenWords removes the middle of each word that is longer than wordMax.
func shortenWords(text string) string {
	if len(text) <= wordMax {
		return text
	}
	for word := range strings.FieldsSeq(text) {
		if utf8.RuneCountInString(word) > wordMax {
			runes := []rune(word)
			text = strings.Replace(text, word, fmt.Sprintf("%s...(%d more)...%s",
				string(runes[:wordEnds]), len(runes)-2*wordEnds, string(runes[len(runes)-wordEnds:])), 1)
		}
	}
	return text
}

// fractional matches a duration that has a fraction, as time.Duration.String formats it.
var fractional = regexp.MustCompile(`\b(\d+h)?(\d+m)?\d+\.\d+(µs|ms|s)\b`)

func roundDurations(text string) string {
	if !strings.Contains(text, ".") {
		return text
	}
	return fractional.ReplaceAllStringFunc(text, func(match string) string {
		d, err := time.ParseDuration(match)
		if err != nil {
			return match // too large for a duration
		}
		return Duration(d)
	})
}

// Duration formats d with three significant digits, as in "26.1ms". From a second on it rounds to
// milliseconds instead, as in "23.127s", so that a time can still be found in an event log.
func Duration(d time.Duration) string {
	unit := time.Nanosecond
	for unit < time.Millisecond && d.Abs() >= 1000*unit {
		unit *= 10
	}
	return d.Round(unit).String()
}

// Seconds formats d as seconds with a fixed number of decimal places, for a column of times.
func Seconds(d time.Duration, places int) string {
	return fmt.Sprintf("%.*fs", places, d.Seconds())
}
