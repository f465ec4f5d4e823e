package temporal

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"
)

const patternLetters = "yYMdDEaHhmsSzZX"

// textLayouts maps a pattern letter to Go's time layouts for 1, 2, 3, and 4 or more repetitions of
// it. "" means that the field is written as a number.
var textLayouts = map[byte][4]string{
	'M': {"", "", "Jan", "January"},
	'E': {"Mon", "Mon", "Mon", "Monday"},
	'a': {"PM", "PM", "PM", "PM"},
	'z': {"MST", "MST", "MST", "MST"},
	'Z': {"-0700", "-0700", "-0700", "-0700"},
	'X': {"Z07", "Z0700", "Z07:00", "Z07:00"},
}

// Pattern is a compiled Java date pattern, such as yyyy-MM-dd'T'HH:mm. Names are English, and Y is
// the calendar year, like y.
type Pattern struct {
	// CountsMillis makes S of any width a number of milliseconds, as in Java.
	CountsMillis bool

	parts []part
}

// part is a repeated letter or, with a width of 0, one literal byte.
type part struct {
	letter byte
	width  int
	layout string
}

func (p part) numeric() bool { return p.width > 0 && p.layout == "" }

// CompilePattern parses a pattern.
func CompilePattern(text string) (Pattern, error) { return compile(text, patternLetters) }

// CompileJoda parses a pattern for Format only. It also accepts Joda-Time's ISO week (w), its year
// (x) and day (e), and the hours 1-24 (k) and 0-11 (K).
func CompileJoda(text string) (Pattern, error) {
	if strings.Count(text, "'")%2 == 1 && strings.HasSuffix(text, "'") {
		text = text[:len(text)-1] // Joda-Time ignores a stray quote at the end
	}
	return compile(text, patternLetters+"wxekK")
}

func compile(text, letters string) (Pattern, error) {
	var parts []part
	quoted := false
	for text != "" {
		c, width := text[0], 1
		switch {
		case strings.HasPrefix(text, "''"):
			parts, width = append(parts, part{letter: c}), 2
		case c == '\'':
			quoted = !quoted
		case quoted || !(c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z'):
			parts = append(parts, part{letter: c})
		case !strings.Contains(letters, text[:1]):
			return Pattern{}, fmt.Errorf("unsupported pattern letter %c; use one of %s, "+
				"or put text in single quotes", c, letters)
		default:
			width = len(text) - len(strings.TrimLeft(text, text[:1]))
			if c == 'Y' {
				c = 'y'
			}
			parts = append(parts, part{c, width, textLayouts[c][min(width, 4)-1]})
		}
		text = text[width:]
	}
	if quoted {
		return Pattern{}, errors.New("the pattern lacks a closing single quote")
	}
	return Pattern{parts: parts}, nil
}

// Format formats t in its location.
func (p Pattern) Format(t time.Time) string {
	text := make([]byte, 0, 64)
	for _, part := range p.parts {
		switch {
		case part.width == 0:
			text = append(text, part.letter)
		case part.letter == 'S' && part.width > milliDigits && !p.CountsMillis:
			digits := fmt.Sprintf("%09d%0*d", t.Nanosecond(), part.width, 0)
			text = append(text, digits[:part.width]...)
		case part.numeric():
			digits, negative := strings.CutPrefix(strconv.Itoa(part.number(t)), "-")
			if negative {
				text = append(text, '-')
			}
			text = append(text, strings.Repeat("0", max(0, part.width-len(digits)))+digits...)
		default:
			text = t.AppendFormat(text, part.layout)
		}
	}
	return string(text)
}

func (p part) number(t time.Time) int {
	switch p.letter {
	case 'y', 'x':
		year := t.Year()
		if p.letter == 'x' {
			year, _ = t.ISOWeek()
		}
		if p.width == 2 {
			return year % 100
		}
		return year
	case 'w':
		_, week := t.ISOWeek()
		return week
	case 'e':
		return (int(t.Weekday())+6)%7 + 1
	case 'k':
		return (t.Hour()+23)%24 + 1
	case 'K':
		return t.Hour() % 12
	case 'M':
		return int(t.Month())
	case 'd':
		return t.Day()
	case 'D':
		return t.YearDay()
	case 'H':
		return t.Hour()
	case 'h':
		return (t.Hour()+11)%12 + 1
	case 'm':
		return t.Minute()
	case 's':
		return t.Second()
	}
	return t.Nanosecond() / int(time.Millisecond)
}
