package selection

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin"
	"odradek/cmd/internal/cli"
	"odradek/core/base/units"
)

// Position is a place in a partition, absolute or relative to its contents.
type Position struct {
	Kind  PositionKind
	Value int64 // an offset, a number of records, or a time in milliseconds
}

// PositionKind determines the meaning of Position.Value.
type PositionKind int

// The kinds of position.
const (
	Earliest PositionKind = iota
	Latest
	Offset
	Tail // the last Position.Value records of the partition
	Time
)

// timeStart matches the start of a time. Only an integer needs the @, to distinguish it from an
// offset.
var timeStart = regexp.MustCompile(`^(@|now$|\d{4}-\d\d-|-?[\d.]+ ?\pL)`)

// ParsePosition parses the value of the named flag. Its error also lists the keywords in extra,
// which the caller handles.
func ParsePosition(flag, text string, now time.Time, extra ...string) (Position, error) {
	switch text {
	case "earliest", "beginning", "start", "first", "oldest":
		return Position{Kind: Earliest}, nil
	case "latest", "end", "last", "newest":
		return Position{Kind: Latest}, nil
	}
	if timeStart.MatchString(text) {
		when, err := units.ParseTime(text, now)
		if err != nil {
			return Position{}, cli.Usagef("%s: %v", flag, err)
		}
		return Position{Time, when}, nil
	}
	n, err := strconv.ParseInt(text, 10, 64)
	switch {
	case err != nil:
		keywords := strings.Join(append([]string{"earliest", "latest"}, extra...), ", ")
		return Position{}, cli.Usagef("%s: invalid value %q: expected an offset, %s, "+
			"-N or @TIME, such as @-2h or @2026-01-31", flag, text, keywords)
	case strings.HasPrefix(text, "-"):
		return Position{Tail, -n}, nil
	}
	return Position{Offset, n}, nil
}

// Resolve returns the offset of the position in a log that holds [first, end). For Time, byTime is
// the first offset at or after that time, or negative if there is none.
func (p Position) Resolve(first, end, byTime int64) (int64, error) {
	switch p.Kind {
	case Latest:
		return end, nil
	case Tail:
		return max(first, end-p.Value), nil
	case Time:
		if byTime < 0 {
			return end, nil
		}
		return byTime, nil
	case Offset:
		if p.Value < first {
			return 0, fmt.Errorf("offset %d was deleted; the log start offset is %d", p.Value, first)
		}
		if p.Value > end {
			return 0, fmt.Errorf("offset %d is past the end offset %d", p.Value, end)
		}
		return p.Value, nil
	}
	return first, nil
}

// ClientOffset returns the position in a form that a consumer resolves when it reaches the leader.
func (p Position) ClientOffset() kgo.Offset {
	switch o := kgo.NewOffset(); p.Kind {
	case Latest:
		return o.AtEnd()
	case Tail:
		return o.AtEnd().Relative(-p.Value)
	case Time:
		return o.AfterMilli(max(0, p.Value))
	case Offset:
		return o.At(p.Value)
	default:
		return o.AtStart()
	}
}

// ResetRule returns the rule that resets an offset to the position.
func (p Position) ResetRule() admin.ResetRule {
	kinds := map[PositionKind]admin.ResetKind{
		Earliest: admin.ResetToEarliest, Latest: admin.ResetToLatest,
		Offset: admin.ResetToOffset, Tail: admin.ResetToTail, Time: admin.ResetToTime}
	return admin.ResetRule{Kind: kinds[p.Kind], Value: p.Value}
}
