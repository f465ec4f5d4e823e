package units

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// QuantileMicros is how many microseconds a share of what was measured took at most. Times are sorted.
func QuantileMicros(times []time.Duration, share float64) int64 {
	return times[min(len(times)-1, int(share*float64(len(times))))].Microseconds()
}

// durationMax bounds a --by-duration: a time.Duration holds 292 years.
const durationMax = 100 * 365 * 24 * time.Hour

// isoDuration is a duration as Kafka's tool takes it (ISO 8601): P7D, PT1H30M, PT0.5S.
var isoDuration = regexp.MustCompile(
	`^P(?:(\d+)D)?(?:T(?:(\d+)H)?(?:(\d+)M)?(?:(\d+(?:\.\d+)?)S)?)?$`)

// ParseDuration reads a length of time: 90s, 1h30m, 7d, or as ISO 8601 has it, PT1H30M.
func ParseDuration(text string) (time.Duration, error) {
	wrong := fmt.Errorf("%q is no length of time: write 15m, 1h30m, 7d, or PT1H30M", text)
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
		return 0, wrong
	}
	var total time.Duration
	if days != "" {
		n, err := strconv.ParseUint(days, 10, 16)
		if err != nil {
			return 0, wrong
		}
		total = time.Duration(n) * 24 * time.Hour
	}
	if clock != "" {
		d, err := time.ParseDuration(clock)
		if err != nil || d < 0 || clock[0] == '+' || clock[0] == '-' {
			return 0, wrong
		}
		total += d
	}
	if total < 0 || total > durationMax {
		return 0, wrong
	}
	return total, nil
}

func RoundDuration(d time.Duration) time.Duration { return d.Round(100 * time.Microsecond) }

// Timestamp is a record's timestamp: a date for people, milliseconds since 1970
// for programs, nothing when there is none.
type Timestamp int64

// Elapsed rounds a duration to what a person reads.
func Elapsed(d time.Duration) string {
	switch {
	case d < time.Second:
		return d.Round(time.Millisecond).String()
	case d < time.Minute:
		return d.Round(100 * time.Millisecond).String()
	}
	return d.Round(time.Second).String()
}

// ParseTime reads a point in time, in milliseconds since 1970: such a number
// itself, a date, a date and time (UTC unless it says otherwise), or an age as
// -15m, -2h, -7d.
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
	return 0, fmt.Errorf("%q is not a time: write 2026-01-31T18:00:00Z, milliseconds since 1970, "+
		"or an age as -15m, -2h, -7d", text)
}
