package position

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/internal/units"
)

// Position is where to begin in each partition.
type Position struct {
	Kind  Kind
	Value int64 // an offset, a number of records, or a time in milliseconds
}

type Kind int

const (
	Earliest Kind = iota
	Latest
	Offset
	Tail // the last value records
	Time
)

// Parse reads --offset.
func Parse(text string, now time.Time) (Position, error) {
	switch text {
	case "earliest", "beginning", "start", "first":
		return Position{Kind: Earliest}, nil
	case "latest", "end", "last":
		return Position{Kind: Latest}, nil
	}
	if at, ok := strings.CutPrefix(text, "@"); ok {
		when, err := units.ParseTime(at, now)
		if err != nil {
			return Position{}, clierr.Usagef("--offset: %v", err)
		}
		return Position{Time, when}, nil
	}
	n, err := strconv.ParseInt(text, 10, 64)
	switch {
	case err != nil:
		return Position{}, clierr.Usagef("--offset: %q is neither an offset nor earliest, latest, -N or @TIME",
			text)
	case strings.HasPrefix(text, "-"):
		return Position{Tail, -n}, nil
	}
	return Position{Offset, n}, nil
}

// Resolve turns a start into an offset, given the partition's first and end
// offset and, for a time, the first offset at or after it (negative: none).
func (s Position) Resolve(first, end, byTime int64) (int64, error) {
	switch s.Kind {
	case Latest:
		return end, nil
	case Tail:
		return max(first, end-s.Value), nil
	case Time:
		if byTime < 0 {
			return end, nil
		}
		return byTime, nil
	case Offset:
		if s.Value < first {
			return 0, fmt.Errorf("offset %d was deleted; the first one is %d", s.Value, first)
		}
		if s.Value > end {
			return 0, fmt.Errorf("offset %d is past the end, %d", s.Value, end)
		}
		return s.Value, nil
	}
	return first, nil
}
