package units

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// A Unix time is plausible from 1990 to 2286. The range spans less than a factor of 1,000, so at
// most one unit fits a number, and it excludes dates without separators, such as 202601311800.
const (
	plausibleMillisMin = 631_152_000_000
	plausibleMillisMax = 9_999_999_999_999
)

var (
	unixSyntax = regexp.MustCompile(`^(` + decimal + `|[\d,]{1,30}) ?(s|ms|us|ns|)$`)
	// dateSyntax captures the date, the time of day, and the zone with its sign, hours and minutes.
	dateSyntax = regexp.MustCompile(`(?i)^(\d{4}-\d\d-\d\d)(?:[T ](\d\d?:\d\d(?::[\d.,]+)?))?` +
		` ?(Z|(?:UTC|GMT)?(?:([-+])([01]?\d|2[0-3])(?::?([0-5]\d))?)?)$`)
)

// ParseTime is ParseTimeIn for UTC.
func ParseTime(text string, now time.Time) (int64, error) {
	return ParseTimeIn(text, now, time.UTC)
}

// ParseTimeIn returns a Unix time in milliseconds. It accepts a Unix time, a date, a date and time
// (in location, unless it has a zone), "now", or an age such as -7d or "2h ago". Times before 1970
// yield 0, because negative timestamps have other meanings in ListOffsets.
func ParseTimeIn(text string, now time.Time, location *time.Location) (int64, error) {
	text = strings.TrimPrefix(normalize(text), "@") // as in flags that also take offsets
	if text == "now" {
		return now.UnixMilli(), nil
	}
	if age := strings.TrimSuffix(strings.TrimPrefix(text, "-"), " ago"); age != text {
		d, err := ParseDuration(age)
		if err != nil {
			return 0, fmt.Errorf("%.60q is not a time: %w", text, err)
		}
		return max(0, now.Add(-d).UnixMilli()), nil
	}
	if parts := unixSyntax.FindStringSubmatch(text); parts != nil {
		return parseUnix(text, Ungroup(parts[1]), parts[2])
	}
	if parts := dateSyntax.FindStringSubmatch(text); parts != nil {
		at, err := parseDate(parts, location)
		return max(0, at.UnixMilli()), err
	}
	return 0, invalidTime(text)
}

func invalidTime(text string) error {
	if _, err := ParseDuration(text); err == nil && text[0] != '+' {
		return fmt.Errorf("%.60q is a duration, not a time: write -%.60[1]s for that long ago", text)
	}
	return fmt.Errorf("%.60q is not a time: expected a date such as 2026-01-31T18:00:00Z, Unix "+
		"milliseconds, or a relative time such as -15m, -2h or -7d", text)
}

// parseUnix parses a Unix time, by default in milliseconds. It must be plausible, unless it is 0 or
// 1, which scripts use for "from the start", or has the unit ms, which can express any timestamp.
func parseUnix(text, number, unit string) (int64, error) {
	plain, err := strconv.ParseInt(number, 10, 64)
	if err == nil && (unit == "ms" || unit == "" && (plain <= 1 || isPlausible(plain))) {
		return plain, nil
	}
	for _, candidate := range []string{"s", "ms", "us", "ns"} {
		nanos, ok := scale(number, int64(timeUnit(candidate)))
		switch millis := nanos / 1e6; {
		case !ok || !isPlausible(millis):
		case candidate == unit:
			return millis, nil
		default:
			return 0, fmt.Errorf("%.60q is ambiguous as a Unix time: write %s%s or %s",
				text, number, candidate, Timestamp(millis))
		}
	}
	if err == nil && unit == "" {
		return 0, fmt.Errorf("%.60q is ambiguous as a Unix time: write a date such as 2026-01-31, "+
			"or %dms if you mean %s", text, plain, Timestamp(plain))
	}
	return 0, invalidTime(text)
}

func isPlausible(millis int64) bool {
	return plausibleMillisMin <= millis && millis <= plausibleMillisMax
}

// parseDate converts a match of dateSyntax.
func parseDate(parts []string, location *time.Location) (time.Time, error) {
	text, date, clock, zone, sign := parts[0], parts[1], parts[2], parts[3], parts[4]
	layout := [...]string{"", "15:04", "15:04:05"}[strings.Count(clock, ":")]
	wall, err := time.Parse(time.DateOnly+"T"+layout, date+"T"+clock)
	if err != nil || clock == "" && sign != "" { // 2026-01-31-18:00 hardly names a zone
		return time.Time{}, invalidTime(text)
	}
	if zone == "" {
		return localInstant(text, wall, location)
	}
	// The syntax guarantees a valid duration.
	offset, _ := time.ParseDuration(sign + "0" + parts[5] + "h0" + parts[6] + "m")
	return wall.Add(-offset), nil
}

// localInstant returns the instant at which clocks in location show wall. It fails if a change of
// the UTC offset skips or repeats that time.
func localInstant(text string, wall time.Time, location *time.Location) (time.Time, error) {
	var found []time.Time
	for _, shift := range []time.Duration{-day, day} {
		_, offset := wall.Add(shift).In(location).Zone()
		at := wall.Add(-time.Duration(offset) * time.Second).In(location)
		if _, actual := at.Zone(); actual == offset {
			found = append(found, at)
		}
	}
	switch {
	case len(found) == 0:
		return time.Time{}, fmt.Errorf("%.60q does not exist in %s, where clocks skip it: add a UTC "+
			"offset, such as %s", text, location, wall.In(location).Format("-07:00"))
	case !found[0].Equal(found[len(found)-1]):
		return time.Time{}, fmt.Errorf("%.60q is ambiguous in %s, where it occurs twice: write %s or %s",
			text, location, found[0].Format(time.RFC3339Nano), found[1].Format(time.RFC3339Nano))
	}
	return found[0], nil
}
