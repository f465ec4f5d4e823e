package unread

import (
	"encoding/binary"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/protocol/wiretag"
)

// Log is the range of offsets [Start, End) in a partition. End is the high watermark.
type Log struct {
	Start, End int64
	// Markers counts the offsets before End that are known to hold only transaction markers and
	// aborted records. A consumer need not commit past them, so it may never advance. The
	// records of an open transaction are not among them, because it may yet commit.
	Markers int64
}

// Lag returns the number of offsets from position to the end, or 0 if they have no record to read.
// A negative position means that the group has never committed, and has all records left to read.
func (l Log) Lag(position int64) int64 { return l.Between(position, l.End) }

// Between is like Lag, for the offsets [from, to).
//
//tidy:allow bare-int64 a range, which tools have as plain numbers
func (l Log) Between(from, to int64) int64 {
	from = max(from, l.Start)
	if from >= l.End-l.Markers {
		return 0
	}
	return max(0, min(to, l.End)-from)
}

// RequestMarkers makes a request for the latest offsets also return Log.Markers.
func RequestMarkers(q *kmsg.ListOffsetsRequest) { q.UnknownTags.Set(wiretag.Markers, nil) }

// WantsMarkers reports whether RequestMarkers was called for a request.
func WantsMarkers(q *kmsg.ListOffsetsRequest) bool {
	_, present := wiretag.Read(&q.UnknownTags, wiretag.Markers)
	return present
}

// WriteMarkers adds Log.Markers to a partition's result.
func WriteMarkers(p *kmsg.ListOffsetsResponseTopicPartition, markers int64) {
	p.UnknownTags.Set(wiretag.Markers, binary.AppendVarint(nil, markers))
}

// ReadMarkers returns Log.Markers, or 0 and false if the leader has not reported it.
func ReadMarkers(p *kmsg.ListOffsetsResponseTopicPartition) (markers int64, reported bool) {
	field, _ := wiretag.Read(&p.UnknownTags, wiretag.Markers)
	markers, length := binary.Varint(field)
	return max(markers, 0), length > 0
}
