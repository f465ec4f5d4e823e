package admin

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// ErrTooManyPartitions means that a partition list exceeds the caller's limit.
var ErrTooManyPartitions = errors.New("too many partitions")

// ParsePartitions parses a list such as 0,2-4 into at most countMax sorted, distinct partitions.
func ParsePartitions(list string, countMax uint64) ([]int32, error) {
	var out []int32
	for _, part := range strings.Split(list, ",") {
		from, to, isRange := strings.Cut(part, "-")
		if !isRange {
			to = from
		}
		first, err := strconv.ParseUint(from, 10, 31)
		last, errLast := strconv.ParseUint(to, 10, 31)
		if err != nil || errLast != nil || last < first {
			return nil, fmt.Errorf("invalid partition list %q; example: 0,2-4", list)
		}
		if last-first+uint64(len(out)) >= countMax {
			return nil, ErrTooManyPartitions
		}
		for n := first; n <= last; n++ {
			out = append(out, int32(n))
		}
	}
	slices.Sort(out)
	return slices.Compact(out), nil
}
