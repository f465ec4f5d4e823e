package units

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

// ByteSize is a number of bytes. Its pointer implements pflag.Value.
type ByteSize int64

// String formats the size in binary units, as in "1.5 MiB".
func (b ByteSize) String() string {
	if b < 1024 {
		return strconv.FormatInt(int64(b), 10) + " B"
	}
	value, unit := float64(b), ""
	for _, unit = range []string{"KiB", "MiB", "GiB", "TiB", "PiB"} {
		value /= 1024
		if value < 1023.95 {
			break
		}
	}
	return fmt.Sprintf("%.1f %s", value, unit)
}

// Count formats a number with thousands separators, as in "1,234,567".
func Count(n int64) string {
	digits := strconv.FormatInt(n, 10)
	sign := ""
	if n < 0 {
		sign, digits = "-", digits[1:]
	}
	var out strings.Builder
	for i, d := range digits {
		if i > 0 && (len(digits)-i)%3 == 0 {
			out.WriteByte(',')
		}
		out.WriteRune(d)
	}
	return sign + out.String()
}

// Plural formats a count and its noun, as in "1 record", "3 batches" or "4 entries".
func Plural(n int64, noun string) string {
	if n != 1 {
		stem, isY := strings.CutSuffix(noun, "y")
		switch {
		case isY:
			noun = stem + "ies"
		case strings.HasSuffix(noun, "ch"):
			noun += "es"
		default:
			noun += "s"
		}
	}
	return Count(n) + " " + noun
}

// Rate formats the throughput of bytes in d, as in "12.3 MiB/s".
func Rate(bytes int64, d time.Duration) string {
	if d <= 0 {
		d = time.Millisecond
	}
	return ByteSize(float64(bytes)/d.Seconds()).String() + "/s"
}

// QuantileMicros returns a quantile, from 0 to 1, of sorted durations in microseconds. times must
// not be empty.
func QuantileMicros(times []time.Duration, quantile float64) int64 {
	return times[min(len(times)-1, int(quantile*float64(len(times))))].Microseconds()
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
