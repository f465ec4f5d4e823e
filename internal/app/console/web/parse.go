package web

import (
	"regexp"
	"strconv"
	"strings"
	"time"

	"odradek/internal/base/units"
)

// plainMillisMin is the smallest number without a unit that ParseTime accepts as Unix milliseconds
// (a time in 1973). A smaller number is more likely to be seconds or a date.
const plainMillisMin = 100_000_000_000

var (
	groupedNumber = regexp.MustCompile(`^-?[1-9]\d{0,2}(,\d{3})+$`)
	durationUnit  = regexp.MustCompile(
		`(?i)(\d)[\s\pZ]*(?:(ms)|(d)(?:ays?)?|(h)(?:ours?)?|(m)(?:in(?:ute)?s?)?|` +
			`(s)(?:ec(?:ond)?s?)?)[\s\pZ]*`)
	stringOrSpace = regexp.MustCompile(`"(?:[^"\\]|\\.)*"|[\pZ\x{feff}\x{200b}]`)
)

// Ungroup removes the thousands separators from an integer. Other text is unchanged.
func Ungroup(text string) string {
	if groupedNumber.MatchString(text) {
		return strings.ReplaceAll(text, ",", "")
	}
	return text
}

// CompactDuration rewrites "1 h 30 min" or "7 days" in the syntax of units.ParseDuration.
func CompactDuration(text string) string {
	return durationUnit.ReplaceAllString(text, "$1$2$3$4$5$6")
}

// ParseTime is like units.ParseTime, and also accepts the forms that pages display. It rejects a
// number whose unit is ambiguous, and times before 1970, which have other meanings in ListOffsets.
func ParseTime(text string, now time.Time) (millis int64, err error) {
	plain, hasUnit := strings.TrimSuffix(text, " UTC"), false
	if strings.HasPrefix(plain, "-") {
		plain = CompactDuration(plain)
	} else {
		plain, hasUnit = strings.CutSuffix(plain, "ms")
		plain = Ungroup(strings.TrimSpace(plain))
	}
	n, err := strconv.ParseInt(plain, 10, 64)
	if err == nil && !hasUnit && n > 0 && n < plainMillisMin {
		return 0, Invalid("Ambiguous time %d: as Unix milliseconds it is %s. Append 000 for seconds "+
			"or ms for milliseconds, or enter a date such as 2026-01-31.", n, units.Timestamp(n))
	}
	if millis, err = units.ParseTime(plain, now); err != nil || millis < 0 {
		return 0, Invalid("Invalid time %.40q: expected a time since 1970, such as "+
			"2026-01-31 18:00 (UTC), -2h or Unix milliseconds.", text)
	}
	return millis, nil
}

// CleanJSON removes a byte-order mark. If text is a JSON object, it also replaces no-break and
// zero-width spaces outside strings with plain spaces. Text copied from a web page often contains
// them.
func CleanJSON(text string) string {
	text = strings.TrimPrefix(text, "\ufeff")
	if !strings.HasPrefix(strings.TrimSpace(text), "{") {
		return text
	}
	return stringOrSpace.ReplaceAllStringFunc(text, func(match string) string {
		if match[0] == '"' {
			return match
		}
		return " "
	})
}
