package units

import (
	"fmt"
	"regexp"
	"strings"
	"time"
)

const day = 24 * time.Hour

var (
	// durationTerm captures the first number and unit of a duration.
	durationTerm = regexp.MustCompile(`^(` + decimal + `) ?(\pL*) ?`)
	// isoDuration captures the years, months, weeks, days, hours, minutes and seconds of ISO 8601.
	isoDuration = regexp.MustCompile(strings.ReplaceAll(
		`(?i)^P(?:#Y)?(?:#M)?(?:#W)?(?:#D)?(?:T(?:#H)?(?:#M)?(?:#S)?)?$`, "#", "("+decimal+")"))
)

// ParseDuration parses a non-negative duration such as 90s, 1h30m, 7d, "2 weeks" or, in ISO 8601,
// PT1H30M. A day has 24 hours and a year has 365 days. Months are rejected.
func ParseDuration(text string) (time.Duration, error) {
	rest := expandISO(normalize(text))
	if rest == "0" {
		return 0, nil
	}
	var total, previous time.Duration
	for {
		term := durationTerm.FindStringSubmatch(rest)
		if term == nil {
			return 0, invalidDuration(text)
		}
		rest = rest[len(term[0]):]
		number, name, unit := term[1], term[2], timeUnit(term[2])
		days, _ := scale(number, 30) // only for suggestions
		switch {
		case name == "" && rest == "" && previous == 0:
			return 0, fmt.Errorf("%.60q has no unit: write %[2]sms, %[2]ss, %[2]smin, %[2]sh or %[2]sd",
				text, number)
		case mayBeMonths(name, previous, rest):
			return 0, fmt.Errorf("%.60q is ambiguous: instead of %[2]s%[3]s, write %[2]smin for "+
				"minutes or %[4]dd for months", text, number, name, days)
		case strings.HasPrefix(strings.ToLower(name), "mo"):
			return 0, fmt.Errorf("%.60q is ambiguous, because months differ in length: write days, "+
				"such as %dd", text, days)
		case unit == 0:
			return 0, invalidDuration(text)
		}
		n, ok := scale(number, int64(unit))
		if total += time.Duration(n); !ok || total < 0 {
			return 0, fmt.Errorf("%.60q is out of range: a duration is from 1ns to 292y", text)
		}
		if rest == "" {
			return total, nil
		}
		previous = unit
	}
}

func invalidDuration(text string) error {
	return fmt.Errorf("%.60q is not a duration such as 500ms, 1h30m or 7d", text)
}

// expandISO rewrites P1DT2M as 1d2min. Other text is unchanged.
func expandISO(text string) (terms string) {
	numbers := isoDuration.FindStringSubmatch(text)
	if numbers == nil {
		return text
	}
	for i, unit := range []string{"y", "mo", "w", "d", "h", "min", "s"} {
		if numbers[i+1] != "" {
			terms += numbers[i+1] + unit
		}
	}
	return terms
}

// mayBeMonths reports whether a unit is an m that could mean months, as in 6M or 1y6m, unlike 6m,
// 1H30M or 1M30S. previous is the unit before it, and rest is the text after it.
func mayBeMonths(name string, previous time.Duration, rest string) bool {
	var next time.Duration
	if term := durationTerm.FindStringSubmatch(rest); term != nil {
		next = timeUnit(term[2])
	}
	return strings.EqualFold(name, "m") && (previous > 7*day || next >= day) ||
		name == "M" && previous == 0 && next != time.Second
}

// timeUnit returns the length of the named unit, or zero.
func timeUnit(name string) time.Duration {
	switch strings.ToLower(name) {
	case "ns":
		return time.Nanosecond
	case "us", "\u00b5s", "\u03bcs":
		return time.Microsecond
	case "ms", "millisecond", "milliseconds":
		return time.Millisecond
	case "s", "sec", "secs", "second", "seconds":
		return time.Second
	case "m", "min", "mins", "minute", "minutes":
		return time.Minute
	case "h", "hr", "hrs", "hour", "hours":
		return time.Hour
	case "d", "day", "days":
		return day
	case "w", "week", "weeks":
		return 7 * day
	case "y", "year", "years":
		return 365 * day
	}
	return 0
}
