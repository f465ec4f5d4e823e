package temporal

import (
	"errors"
	"regexp"
	"slices"
	"strings"
	"time"
)

const (
	// maxPartBytes is the length of the longest name or number: "September", or 9 digits of
	// nanoseconds.
	maxPartBytes = 9
	// milliDigits is the width from which S is a fraction of a second. A shorter one counts
	// milliseconds, as in Java.
	milliDigits = 3
	// centuryPivot is the first two-digit year that belongs to the 1900s.
	centuryPivot = 69
)

var errMismatch = errors.New("the text is not a valid time in the configured format")

// components holds the parsed value of each pattern letter.
type components ['z' + 1]int

// Parse reads a time from the start of text, in UTC unless it has an offset. Remaining text is
// ignored, unless it would change the hour or the minute. Unlike in Java, February 30 is an error.
func (p Pattern) Parse(text string) (time.Time, error) {
	c := components{'y': 1970, 'M': 1, 'd': 1, 'D': 1}
	for i, part := range p.parts {
		read := 0
		switch {
		case part.numeric() && i+1 < len(p.parts) && p.parts[i+1].numeric():
			read = c.number(part, p.CountsMillis, text[:min(len(text), part.width)])
		case part.numeric():
			read = c.number(part, p.CountsMillis, text)
		case part.width > 0:
			read = c.name(part, text)
		case text != "" && text[0] == part.letter:
			read = 1
		}
		if read == 0 {
			return time.Time{}, errMismatch
		}
		text = text[read:]
	}
	if text != "" && p.misreads(text) {
		return time.Time{}, errRemainder
	}
	hour := max(c['H'], c['h']%12+c['a'])
	t := time.Date(c['y'], time.Month(c['M']), c['d'], hour, c['m'], c['s'], 0, time.UTC)
	if int(t.Month()) != c['M'] || t.Day() != c['d'] || t.Hour() != hour || t.Minute() != c['m'] ||
		t.Second() != c['s'] || c['h'] > 12 || c['D'] < 1 || c['D'] > 366 {
		return time.Time{}, errMismatch
	}
	if t.YearDay() == 1 {
		t = t.AddDate(0, 0, c['D']-1)
	}
	if t.Year() != c['y'] {
		return time.Time{}, errMismatch
	}
	return t.Add(time.Duration(c['S']) - time.Duration(c['Z'])*time.Second), nil
}

var (
	errRemainder = errors.New("the time ends with text, such as a zone, that the format lacks; " +
		"extend the format, for example with XXX")

	offsetMinutes = regexp.MustCompile(`^:?0?[1-9]`)
	finerUTC      = regexp.MustCompile(
		`(?i)^[:.,\d]* ?(Z|UTC|GMT)?([+-][0:]+)?( ?[[(]?(Etc/)?(UTC|GMT)[])]?)?\s*$`)
)

// misreads reports whether ignoring the rest of a text could give another time of day.
func (p Pattern) misreads(rest string) bool {
	has := func(letters string) bool {
		return slices.ContainsFunc(p.parts, func(p part) bool {
			return p.width > 0 && strings.IndexByte(letters, p.letter) >= 0
		})
	}
	if has("zZX") {
		return offsetMinutes.MatchString(rest) || rest[0] == '+' || rest[0] == '-'
	}
	return has("Hh") && !finerUTC.MatchString(rest)
}

func (c *components) number(p part, countsMillis bool, text string) (read int) {
	n := 0
	for ; read < min(len(text), maxPartBytes) && text[read]-'0' <= 9; read++ {
		n = 10*n + int(text[read]-'0')
	}
	if p.letter == 'S' { // it is stored in nanoseconds
		places := read
		if p.width < milliDigits || countsMillis {
			places = max(read, milliDigits)
		}
		for range maxPartBytes - places {
			n *= 10
		}
	}
	if p.letter == 'y' && p.width <= 2 && read == 2 {
		n = 1900 + centuryPivot + (n+100-centuryPivot)%100
	}
	c[p.letter] = n
	return read
}

func (c *components) name(p part, text string) (read int) {
	// accept only UTC, GMT or an offset: other names are ambiguous
	if p.letter == 'z' || p.letter == 'Z' {
		if strings.HasPrefix(text, "UTC") || strings.HasPrefix(text, "GMT") {
			return len("GMT") + c.name(part{letter: 'X', layout: "-07:00"}, text[len("GMT"):])
		}
		p.layout = "-0700"
	}
	for read = min(len(text), maxPartBytes); read > 0; read-- {
		t, err := time.Parse(p.layout, text[:read])
		if err != nil {
			continue
		}
		switch p.letter {
		case 'M':
			c['M'] = int(t.Month())
		case 'a':
			c['a'] = t.Hour()
		case 'z', 'Z', 'X':
			_, c['Z'] = t.Zone()
		}
		break
	}
	return read
}
