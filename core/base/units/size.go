package units

import (
	"fmt"
	"regexp"
	"strings"
)

// sizeSyntax captures the number, the prefix, the i of a binary prefix, and the unit.
var sizeSyntax = regexp.MustCompile(
	`(?i)^\+?(` + decimal + `(?:e[-+]?\d\d?)?) ?(?:(?-i:([kKmMgGtTpP]))(i?))?(b|bytes?|)$`)

// ParseSize parses a number of bytes with an optional unit: 4096, 50MB or 1.5 GiB.
func ParseSize(text string) (ByteSize, error) {
	return parseBytes(text, normalize(text), "", "a size such as 4096, 50MB or 10GiB")
}

// ParseByteRate parses a size per second, such as 50MiB/s. The "/s" is optional.
func ParseByteRate(text string) (ByteSize, error) {
	return parseBytes(text, TrimPerSecond(text), "/s", "a rate such as 10MB/s or 512KiB/s")
}

// TrimPerSecond removes the optional "/s" or "/sec" from a rate.
func TrimPerSecond(text string) string {
	amount, period, _ := strings.Cut(text, "/")
	if period = strings.ToLower(normalize(period)); period == "s" || period == "sec" {
		text = amount
	}
	return normalize(text)
}

// parseBytes parses size, which is text without its suffix.
func parseBytes(text, size, suffix, expected string) (ByteSize, error) {
	parts := sizeSyntax.FindStringSubmatch(Ungroup(size))
	if parts == nil {
		return 0, fmt.Errorf("%.60q is not %s", text, expected)
	}
	number, prefix, binary, unit := parts[1], strings.ToUpper(parts[2]), parts[3] != "", parts[4]
	factor, base := int64(1), int64(1000)
	if binary {
		base = 1024
	}
	if prefix != "" {
		// 50M has either base, depending on the tool, and 50Mb may be bits.
		if unit == "" && !binary || unit == "b" && prefix == parts[2] {
			return 0, fmt.Errorf("%.60q is ambiguous: for bytes, write %[2]sB%[3]s (powers of 1,000) "+
				"or %[2]siB%[3]s (powers of 1,024)", text, number+prefix, suffix)
		}
		for range strings.Index("KMGTP", prefix) + 1 {
			factor *= base
		}
	}
	bytes, ok := scale(number, factor)
	if !ok {
		return 0, fmt.Errorf("%.60q is out of range: expected %s", text, expected)
	}
	return ByteSize(bytes), nil
}

// Set calls ParseSize.
func (b *ByteSize) Set(text string) (err error) {
	*b, err = ParseSize(text)
	return err
}

// Type returns the name of the flag type.
func (b *ByteSize) Type() string { return "size" }
