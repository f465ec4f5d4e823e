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

// State is the content of a journal State entry: everything needed to reopen a log.
//
// Recovery opens the segments as they were at Durable, the point up to which they are synced, and
// replays the log's entries after SyncedSequence in order. That restores the log exactly, without
// reading its segments.
type State struct {
	// Policy is the log.FlushPolicy.
	Policy uint8
	// Truncated is set if the State records a truncation to End. The log's earlier journal entries may
	// then have offsets above End.
	Truncated bool
	// Deferred is set while the log's directory may be missing or incomplete: see log.CreateDeferred.
	Deferred bool
	Topic    string
	// Incarnation distinguishes the log's entries from those of a deleted log with the same topic ID
	// and partition.
	Incarnation uint64
	// SyncedSequence is the last journal entry whose effect is durable in the segment files, and
	// Durable is the end of those files after that entry.
	SyncedSequence journal.Sequence
	Durable        DurablePoint
	LogStartOffset kafka.Offset
	End            Location
	Segments       []segment.State
	Epochs         []leaderepoch.Entry
	Producers      producer.Table
	// FirstDirty is the offset up to which the log is compacted. Swaps is the number of the last swap,
	// in which compaction replaced segments by its output. Swapping lists the base offsets of that
	// swap's new segments, as long as their files may still have temporary names.
	FirstDirty kafka.Offset
	Swaps      int64
	Swapping   []kafka.Offset
	// Aborted are the aborted transactions that may be missing from the .txnindex files. The entry
	// counts in Segments exclude them.
	Aborted []producer.AbortedTransaction
	// OffloadedEnd is the offset below which records are only in remote storage. It has no effect
	// unless it is above LogStartOffset.
	OffloadedEnd kafka.Offset
	// Version is the version that the State was decoded from.
	Version int64
}

// Location is a batch boundary: an offset, and its position in the segment with base offset Base.
type Location struct {
	Base     kafka.Offset
	Position int64
	Offset   kafka.Offset
}

// DurablePoint is the location up to which a log is synced, and the state of its segment at that
// point.
type DurablePoint struct {
	Location
	Segment segment.State
	// Recount is set after a truncation. Only the sizes in Segment are then valid, and its timestamps
	// must be recomputed.
	Recount bool
}

// EndPoint returns the durable point of a log that is synced up to its end.
func EndPoint(s *State) DurablePoint {
	return DurablePoint{Location: s.End, Segment: s.Segments[len(s.Segments)-1]}
}

// Apply updates the producers and leader epochs for a batch that is appended to a log ending at
// end.
func (s *State) Apply(b batch.Batch, end kafka.Offset) {
	if aborted, ok := s.Producers.Apply(b); ok {
		s.Aborted = append(s.Aborted, aborted)
	}
	e := leaderepoch.Cache{Entries: s.Epochs}
	e.Extend(end, b.LeaderEpoch(), b.BaseOffset())
	s.Epochs = e.Entries
}

// LocalStartOffset returns the first offset that the segments must have.
func (s *State) LocalStartOffset() kafka.Offset { return max(s.LogStartOffset, s.OffloadedEnd) }

// TrimEpochs removes the epochs below the log start offset.
func (s *State) TrimEpochs() {
	e := leaderepoch.Cache{Entries: s.Epochs}
	e.TruncateFromStart(s.LogStartOffset)
	s.Epochs = e.Entries
}

// SizeOf returns the size of the segment with a base offset, or -1 if there is none.
func (s *State) SizeOf(base kafka.Offset) int64 {
	for i := range s.Segments {
		if s.Segments[i].Base == base {
			return s.Segments[i].Size
		}
	}
	return -1
}

// Swap replaces a group of segments by their compacted output.
func (s *State) Swap(group, output []*segment.Segment) {
	first := slices.IndexFunc(s.Segments,
		func(known segment.State) bool { return known.Base == group[0].Base })
	var states []segment.State
	for _, one := range output {
		states = append(states, one.State())
	}
	s.Segments = slices.Replace(s.Segments, first, first+len(group), states...)
}
