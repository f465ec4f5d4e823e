package logstate

import (
	"slices"

	"odradek/core/batch"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/log/internal/leaderepoch"
	"odradek/core/log/internal/producer"
	"odradek/core/log/internal/segment"
)

// State is all that must be known of a log to go on from where it was: what a
// State entry of the journal holds.
//
// Recovery opens the segments at the durable point and applies, in order, the
// log's entries that are newer than syncedSequence; those entries and this
// state between them make the log exactly what it was, without reading it.
type State struct {
	// Policy is the log.FlushPolicy.
	Policy uint8
	// Truncated is set when the log was cut to end: entries before this one
	// may have gone further.
	Truncated bool
	// Deferred is set while the log's directory may be missing or incomplete: see deferred.go.
	Deferred bool
	Topic    string
	// Incarnation tells a log from one of the same name and id that was deleted
	// before it was made: their entries must not be mixed up.
	Incarnation uint64
	// SyncedSequence is the last entry whose effect is durable in the files,
	// and durable where they ended then.
	SyncedSequence journal.Sequence
	Durable        DurablePoint
	LogStartOffset kafka.Offset
	End            Location
	Segments       []segment.State
	Epochs         []leaderepoch.Entry
	Producers      producer.Table
	// FirstDirty is as in compaction, and so are swaps and swapping.
	FirstDirty kafka.Offset
	Swaps      int64
	Swapping   []kafka.Offset
	// Aborted are transactions that may not be in the segments' .txnindex files yet. They are
	// not counted there.
	Aborted []producer.AbortedTransaction
	// Version is that of the encoding that the state was read from.
	Version int64
}

// Location is a place between two batches: an offset and where it is.
type Location struct {
	Base     kafka.Offset
	Position int64
	Offset   kafka.Offset
}

// DurablePoint is a place, and what its segment was when it ended there.
type DurablePoint struct {
	Location
	Segment segment.State
	// Recount is set when only the sizes in segment are right: the segment was
	// cut, and its timestamps have to be read again.
	Recount bool
}

// EndPoint is the end of a state whose files are all durable.
func EndPoint(s *State) DurablePoint {
	return DurablePoint{Location: s.End, Segment: s.Segments[len(s.Segments)-1]}
}

// Apply takes in a batch that is behind all others, which end at an offset.
func (s *State) Apply(b batch.Batch, end kafka.Offset) {
	if aborted, ok := s.Producers.Apply(b); ok {
		s.Aborted = append(s.Aborted, aborted)
	}
	e := leaderepoch.Cache{Entries: s.Epochs}
	e.Extend(end, b.LeaderEpoch(), b.BaseOffset())
	s.Epochs = e.Entries
}

// TrimEpochs forgets the epochs of records that are gone.
func (s *State) TrimEpochs() {
	e := leaderepoch.Cache{Entries: s.Epochs}
	e.TruncateFromStart(s.LogStartOffset)
	s.Epochs = e.Entries
}

// SizeOf is the size of a segment; -1 when the state has none of that base.
func (s *State) SizeOf(base kafka.Offset) int64 {
	for i := range s.Segments {
		if s.Segments[i].Base == base {
			return s.Segments[i].Size
		}
	}
	return -1
}

// Swap puts segments in the place of others in a State that was made before.
func (s *State) Swap(group, made []*segment.Segment) {
	first := slices.IndexFunc(s.Segments,
		func(known segment.State) bool { return known.Base == group[0].Base })
	var states []segment.State
	for _, one := range made {
		states = append(states, one.State())
	}
	s.Segments = slices.Replace(s.Segments, first, first+len(group), states...)
}
