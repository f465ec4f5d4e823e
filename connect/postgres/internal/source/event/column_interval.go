package event

import (
	"fmt"
	"math"
	"strconv"
	"strings"

	"odradek/connect/data"
)

// monthSeconds is a twelfth of 365.25 days.
const monthSeconds = 2_629_800

type interval struct{ years, months, days, hours, minutes, microseconds int64 }

func (m ColumnModes) interval() ColumnCodec {
	if m.Interval == "string" {
		return newCodec(data.TypeString, timePackage+"Interval", "PT0S", decodeIntervalString)
	}
	c := newCodec(data.TypeInt64, timePackage+"MicroDuration", "PT0S", decodeMicroDuration)
	c.Lossy = func(text string) bool {
		const digitsNearOverflow = 10 // of the hours
		return !strings.HasPrefix(text, "PT") || strings.Index(text, "H") >= len("PT")+digitsNearOverflow
	}
	return c
}

func decodeIntervalString(text string) (any, error) {
	if text == "infinity" || text == "-infinity" {
		return text, nil
	}
	v, err := parseInterval(text)
	seconds := strconv.FormatFloat(float64(v.microseconds)/1e6, 'f', -1, 64)
	return checked(fmt.Sprintf("P%dY%dM%dDT%dH%dM%sS",
		v.years, v.months, v.days, v.hours, v.minutes, seconds), err)
}

// decodeMicroDuration saturates at about 292,000 years.
func decodeMicroDuration(text string) (any, error) {
	const limit = math.MaxInt64/1_000_000 - 60
	v, err := parseInterval(text)
	seconds := (v.years*12+v.months)*monthSeconds + v.days*daySeconds + v.hours*3600 + v.minutes*60
	switch {
	case seconds > limit || text == "infinity":
		return int64(math.MaxInt64), nil
	case seconds < -limit || text == "-infinity":
		return int64(math.MinInt64), nil
	}
	return checked(seconds*1e6+v.microseconds, err)
}

// parseInterval parses ISO 8601 text whose parts have their own signs, such as P-1M2DT-1.5S.
func parseInterval(text string) (v interval, _ error) {
	s := scanner{rest: text}
	s.failed = !s.skip('P')
	for inTime := false; s.rest != "" && !s.failed; {
		inTime = inTime || s.skip('T')
		sign := int64(1)
		if s.skip('-') {
			sign = -1
		}
		switch n, fraction := sign*s.number(), sign*s.microseconds(); {
		case s.skip('Y'):
			v.years = n
		case !inTime && s.skip('M'):
			v.months = n
		case s.skip('D'):
			v.days = n
		case s.skip('H'):
			v.hours = n
		case s.skip('M'):
			v.minutes = n
		case s.skip('S'):
			v.microseconds = n*1e6 + fraction
		default:
			s.failed = true
		}
	}
	return v, s.finish()
}
