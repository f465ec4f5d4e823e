package units

import (
	"math/big"
	"regexp"
	"strconv"
	"strings"
)

// decimal matches a non-negative number. Its length is bounded, because scale computes exactly.
const decimal = `(?:\d{1,30}(?:\.\d{0,30})?|\.\d{1,30})`

var groupedNumber = regexp.MustCompile(`^-?[1-9]\d{0,2}(,\d{3})+$`)

// Ungroup removes the thousands separators from an integer. Other text is unchanged.
func Ungroup(text string) string {
	if groupedNumber.MatchString(text) {
		return strings.ReplaceAll(text, ",", "")
	}
	return text
}

// ParseRange reads an inclusive range FROM-TO, such as the seeds "1-200", or a single number.
func ParseRange(text string) (first, last uint64, ok bool) {
	from, to, isRange := strings.Cut(text, "-")
	if !isRange {
		to = from
	}
	first, firstErr := strconv.ParseUint(from, 10, 64)
	last, lastErr := strconv.ParseUint(to, 10, 64)
	return first, last, firstErr == nil && lastErr == nil && first <= last
}

// normalize trims text and reduces each run of spaces, including no-break spaces, to one.
func normalize(text string) string { return strings.Join(strings.Fields(text), " ") }

// scale returns number times unit, rounded to an integer. ok is false if that overflows, or if a
// positive number would become zero, which often means "no limit".
func scale(number string, unit int64) (n int64, ok bool) {
	exact, ok := new(big.Rat).SetString(number)
	if !ok {
		return 0, false
	}
	sign := exact.Sign()
	exact.Mul(exact, big.NewRat(unit, 1)).Add(exact, big.NewRat(1, 2))
	rounded := new(big.Int).Quo(exact.Num(), exact.Denom())
	return rounded.Int64(), rounded.IsInt64() && rounded.Sign() == sign
}
