package route

import (
	"fmt"
	"slices"
	"strings"
)

// streamsMax bounds Seen, which keeps the streams that were active most recently.
const streamsMax = 32

// Seen holds the highest source offset of each stream that writes to a partition.
type Seen []mark

type mark struct {
	stream uint32
	offset int64
}

// ParseSeen reverses String, and ignores malformed entries.
func ParseSeen(text string) (s Seen) {
	for entry := range strings.FieldsSeq(text) {
		var m mark
		if _, err := fmt.Sscanf(entry, "%x:%d", &m.stream, &m.offset); err == nil {
			s.advance(m)
		}
	}
	return s
}

// String returns the form that is stored with an offset.
func (s Seen) String() string {
	entries := make([]string, len(s))
	for i, m := range s {
		entries[i] = fmt.Sprintf("%x:%d", m.stream, m.offset)
	}
	return strings.Join(entries, " ")
}

func (s Seen) has(stream uint32) bool {
	return slices.ContainsFunc(s, func(known mark) bool { return known.stream == stream })
}

// advance records m and returns true, unless its stream has already reached that offset.
func (s *Seen) advance(m mark) bool {
	i := slices.IndexFunc(*s, func(known mark) bool { return known.stream == m.stream })
	switch {
	case i >= 0 && (*s)[i].offset >= m.offset:
		return false
	case i >= 0:
		*s = slices.Delete(*s, i, i+1)
	case len(*s) == streamsMax:
		*s = slices.Delete(*s, 0, 1)
	}
	*s = append(*s, m)
	return true
}
