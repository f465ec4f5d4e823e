package segment

import (
	"odradek/core/kafka"
	"odradek/core/log/internal/digest"
	"odradek/core/log/internal/index"
	"odradek/core/log/internal/producer"
)

// State has the fields of a segment that a log saves in the journal, so that it need not read the
// files at startup.
type State struct {
	Base, Next         kafka.Offset
	Size               int64
	Created            kafka.Timestamp
	FirstTimestamp     kafka.Timestamp
	MaxTimestamp       kafka.Timestamp
	MaxTimestampOffset kafka.Offset
	OffsetEntries      int
	TimeEntries        int
	// LastTimeEntry is the timestamp of the last time index entry, and SinceEntry the number of bytes
	// after the last offset index entry.
	LastTimeEntry kafka.Timestamp
	SinceEntry    int64
	// Aborted describes the durable entries of the .txnindex. It is not encoded for the segment in a
	// logstate.DurablePoint.
	Aborted index.TransactionsState
	// Spans may end before Size, if an earlier release has written the State.
	Spans digest.Spans
	// Snapshot is not encoded for the segment in a logstate.DurablePoint.
	Snapshot producer.SnapshotSum
}

// State returns the segment's current sizes and timestamps.
func (s *Segment) State() State {
	return State{
		Base: s.Base, Next: s.Next, Size: s.Size, Created: s.Created,
		FirstTimestamp: s.FirstTimestamp, MaxTimestamp: s.MaxTimestamp,
		MaxTimestampOffset: s.MaxTimestampOffset,
		OffsetEntries:      s.Offsets.Count(), TimeEntries: s.Times.Count(),
		LastTimeEntry: s.Times.Last, SinceEntry: s.sinceEntry,
		Aborted: s.Aborted.State(), Spans: s.Spans, Snapshot: s.Snapshot,
	}
}

// Restore initializes a segment from a State. All of its data counts as durable.
func (s *Segment) Restore(known State) {
	s.Next, s.Size, s.Created = known.Next, known.Size, known.Created
	s.synced, s.written = known.Size, known.Size
	s.FirstTimestamp, s.MaxTimestamp = known.FirstTimestamp, known.MaxTimestamp
	s.MaxTimestampOffset = known.MaxTimestampOffset
	s.Offsets.Restore(known.OffsetEntries)
	s.Times.Restore(known.TimeEntries)
	s.Times.Last, s.sinceEntry = known.LastTimeEntry, known.SinceEntry
	s.Aborted.Restore(known.Aborted)
	s.RestoreSpans(known)
	s.Snapshot = known.Snapshot
}

// DefaultCreated sets the creation time to now if it is unknown.
func (s *State) DefaultCreated(now kafka.Timestamp) {
	if s.Created <= 0 {
		s.Created = now
	}
}

// OpenIndexes opens the offset and time indexes during recovery, and truncates them to the entry
// counts that Restore has set. It returns the names of the index files that have fewer entries than
// that.
func (s *Segment) OpenIndexes() (short []string, err error) {
	for _, x := range []*index.Index{&s.Offsets.Index, &s.Times.Index} {
		isShort, err := x.OpenAndTrim()
		if err != nil {
			return nil, err
		}
		if isShort {
			short = append(short, x.Name)
		}
	}
	return short, nil
}
