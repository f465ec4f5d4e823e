package queue

import (
	"fmt"
	"strconv"
	"strings"
)

// Selection is a list of offset ranges in a dead-letter topic, written as 0:17,0:20-25.
type Selection []offsetRange

// offsetRange is the offset range [first, last] of a partition.
type offsetRange struct {
	partition   int32
	first, last int64
}

// ParseSelection is the inverse of Selection.String.
func ParseSelection(text string) (Selection, error) {
	var s Selection
	for part := range strings.SplitSeq(text, ",") {
		number, offsets, _ := strings.Cut(part, ":")
		from, to, isRange := strings.Cut(offsets, "-")
		if !isRange {
			to = from
		}
		partition, err := strconv.ParseUint(number, 10, 31)
		first, firstErr := strconv.ParseUint(from, 10, 62)
		last, lastErr := strconv.ParseUint(to, 10, 62)
		if err != nil || firstErr != nil || lastErr != nil || last < first {
			return nil, fmt.Errorf("invalid value %q: expected PARTITION:OFFSET or "+
				"PARTITION:FIRST-LAST, such as 0:17,0:20-25", part)
		}
		s = append(s, offsetRange{int32(partition), int64(first), int64(last)})
	}
	return s, nil
}

// With returns the selection with one more dead letter. Like append, it may modify s.
func (s Selection) With(at Location) Selection {
	if n := len(s) - 1; n >= 0 && s[n].partition == at.Partition && s[n].last+1 == at.Offset {
		s[n].last++
		return s
	}
	return append(s, offsetRange{at.Partition, at.Offset, at.Offset})
}

// String returns the ranges, separated by commas.
func (s Selection) String() string {
	parts := make([]string, len(s))
	for i, r := range s {
		if parts[i] = fmt.Sprintf("%d:%d", r.partition, r.first); r.last > r.first {
			parts[i] += fmt.Sprintf("-%d", r.last)
		}
	}
	return strings.Join(parts, ",")
}

// spans converts the selection to spans. pending holds, by partition, the dead letters that no
// redrive has processed yet. Selecting one of them is an error, because a retry does not advance
// the progress, so the next redrive would republish it again.
func (s Selection) spans(pending []span) (spans []span, err error) {
	for _, r := range s {
		if int(r.partition) >= len(pending) || r.last >= pending[r.partition].Offset {
			return nil, fmt.Errorf("retry dead letter %d:%d: no redrive has passed it", r.partition, r.last)
		}
		p := pending[r.partition]
		p.Offset, p.end, p.err = r.first, r.last+1, nil
		spans = append(spans, p)
	}
	return spans, nil
}
