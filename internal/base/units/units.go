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

// Set parses a number with an optional unit: B, KiB, MiB, GiB or TiB.
func (b *ByteSize) Set(text string) error {
	number, unit := strings.TrimRight(text, "KMGTiB"), int64(1)
	switch strings.TrimSpace(text[len(number):]) {
	case "", "B":
	case "KiB":
		unit = 1 << 10
	case "MiB":
		unit = 1 << 20
	case "GiB":
		unit = 1 << 30
	case "TiB":
		unit = 1 << 40
	default:
		return fmt.Errorf("%q is not a size such as 4096, 64KiB or 10GiB", text)
	}
	value, err := strconv.ParseFloat(strings.TrimSpace(number), 64)
	if err != nil || value < 0 || value*float64(unit) >= 1<<63 {
		return fmt.Errorf("%q is not a size such as 4096, 64KiB or 10GiB", text)
	}
	*b = ByteSize(value * float64(unit))
	return nil
}

// Type returns the name of the flag type.
func (b *ByteSize) Type() string { return "size" }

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
