package mirror

import (
	"fmt"
	"slices"
	"strings"
)

// seenStreamsMax bounds seenHops, which keeps the streams that were active most recently.
const seenStreamsMax = 32

// seenHops holds the highest source offset of each stream that writes to a partition.
type seenHops []streamMark

type streamMark struct {
	stream uint32
	offset int64
}

// parseSeenHops reverses String, and ignores malformed entries.
func parseSeenHops(text string) (s seenHops) {
	for entry := range strings.FieldsSeq(text) {
		var m streamMark
		if _, err := fmt.Sscanf(entry, "%x:%d", &m.stream, &m.offset); err == nil {
			s.advance(m)
		}
	}
	return s
}

// String returns the form that is stored with an offset.
func (s seenHops) String() string {
	entries := make([]string, len(s))
	for i, m := range s {
		entries[i] = fmt.Sprintf("%x:%d", m.stream, m.offset)
	}
	return strings.Join(entries, " ")
}

func (s seenHops) has(stream uint32) bool {
	return slices.ContainsFunc(s, func(known streamMark) bool { return known.stream == stream })
}

// advance records m and returns true, unless its stream has already reached that offset.
func (s *seenHops) advance(m streamMark) bool {
	i := slices.IndexFunc(*s, func(known streamMark) bool { return known.stream == m.stream })
	switch {
	case i >= 0 && (*s)[i].offset >= m.offset:
		return false
	case i >= 0:
		*s = slices.Delete(*s, i, i+1)
	case len(*s) == seenStreamsMax:
		*s = slices.Delete(*s, 0, 1)
	}
	*s = append(*s, m)
	return true
}
