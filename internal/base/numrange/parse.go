package numrange

import (
	"strconv"
	"strings"
)

// Parse reads an inclusive range FROM-TO, or a single number.
func Parse(text string) (first, last uint64, ok bool) {
	from, to, isRange := strings.Cut(text, "-")
	if !isRange {
		to = from
	}
	first, firstErr := strconv.ParseUint(from, 10, 64)
	last, lastErr := strconv.ParseUint(to, 10, 64)
	return first, last, firstErr == nil && lastErr == nil && first <= last
}
