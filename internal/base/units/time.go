package units

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// QuantileMicros returns a quantile, from 0 to 1, of sorted durations in microseconds. times must
// not be empty.
func QuantileMicros(times []time.Duration, quantile float64) int64 {
	return times[min(len(times)-1, int(quantile*float64(len(times))))].Microseconds()
}

// durationMax keeps parsed durations well below the 292 years that time.Duration can hold.
const durationMax = 100 * 365 * 24 * time.Hour

// isoDuration matches the ISO 8601 durations that Kafka's tools accept: P7D, PT1H30M, PT0.5S.
var isoDuration = regexp.MustCompile(
	`^P(?:(\d+)D)?(?:T(?:(\d+)H)?(?:(\d+)M)?(?:(\d+(?:\.\d+)?)S)?)?$`)

// ParseDuration parses a non-negative duration such as 90s, 1h30m, 7d or, in ISO 8601, PT1H30M.
func ParseDuration(text string) (time.Duration, error) {
	invalid := fmt.Errorf("%q is not a duration such as 15m, 1h30m, 7d or PT1H30M", text)
	days, clock := "", strings.ToLower(text)
	if parts := isoDuration.FindStringSubmatch(strings.ToUpper(text)); parts != nil {
		days, clock = parts[1], ""
		for i, unit := range []string{"h", "m", "s"} {
			if parts[2+i] != "" {
				clock += parts[2+i] + unit
			}
		}
	} else if before, after, hasDays := strings.Cut(clock, "d"); hasDays {
		days, clock = before, after
	}
	if days == "" && clock == "" {
		return 0, invalid
	}
	var total time.Duration
	if days != "" {
		n, err := strconv.ParseUint(days, 10, 16)
		if err != nil {
			return 0, invalid
		}
		total = time.Duration(n) * 24 * time.Hour
	}
	if clock != "" {
		d, err := time.ParseDuration(clock)
		if err != nil || d < 0 || clock[0] == '+' || clock[0] == '-' {
			return 0, invalid
		}
		total += d
	}
	if total < 0 || total > durationMax {
		return 0, invalid
	}
	return total, nil
}

// RoundDuration rounds d to 0.1 ms.
func RoundDuration(d time.Duration) time.Duration { return d.Round(100 * time.Microsecond) }

// Timestamp is a Unix time in milliseconds. A negative value means no timestamp.
type Timestamp int64

// String formats the timestamp in UTC, or returns "-" if there is none.
func (m Timestamp) String() string {
	if m < 0 {
		return "-"
	}
	return time.UnixMilli(int64(m)).UTC().Format("2006-01-02T15:04:05.000Z")
}

// Elapsed formats a duration with a precision that suits its length.
func Elapsed(d time.Duration) string {
	switch {
	case d < time.Second:
		return d.Round(time.Millisecond).String()
	case d < time.Minute:
		return d.Round(100 * time.Millisecond).String()
	}
	return d.Round(time.Second).String()
}

// ParseTime returns a Unix time in milliseconds. It accepts such a number, a date, a date and time
// (UTC by default), or a time relative to now, such as -15m, -2h or -7d.
func ParseTime(text string, now time.Time) (int64, error) {
	if age, isAge := strings.CutPrefix(text, "-"); isAge {
		if days, isDays := strings.CutSuffix(age, "d"); isDays {
			if n, err := strconv.Atoi(days); err == nil && n >= 0 {
				return now.AddDate(0, 0, -n).UnixMilli(), nil
			}
		}
		if d, err := time.ParseDuration(age); err == nil && d >= 0 {
			return now.Add(-d).UnixMilli(), nil
		}
	} else if n, err := strconv.ParseInt(text, 10, 64); err == nil {
		return n, nil
	}
	for _, layout := range []string{
		time.RFC3339Nano, "2006-01-02T15:04:05.999", "2006-01-02 15:04:05.999", "2006-01-02T15:04",
		"2006-01-02 15:04", "2006-01-02",
	} {
		if at, err := time.Parse(layout, text); err == nil {
			return at.UnixMilli(), nil
		}
	}
	return 0, fmt.Errorf("%q is not a time: expected a date such as 2026-01-31T18:00:00Z, Unix "+
		"milliseconds, or a relative time such as -15m, -2h or -7d", text)
}
