package logstate

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/log/internal/leaderepoch"
	"odradek/core/log/internal/producer"
	"odradek/core/log/internal/segment"
)

// An encoded State starts with its version. firstCompactedVersion added the compaction fields, and
// FirstTransactionalVersion the transactions.
const (
	stateVersion              = 3
	firstCompactedVersion     = 2
	FirstTransactionalVersion = 3
	// deferredVersion has the layout of version 3 and marks a deferred log, whose directory may not
	// exist yet.
	deferredVersion = 4
	// offloadedVersion appends OffloadedEnd to the layout of version 3. Only logs with records in
	// remote storage have it.
	offloadedVersion = 5
	// packedVersion wraps a State of an earlier version that has no producers. The version is followed
	// by the sizes of that State and of the packed producers, and then by these two.
	packedVersion = 6
)

// ErrState means that a State entry is malformed.
var ErrState = errors.New("malformed log state")

// Encode appends the encoded State to dst. Every number takes 8 little-endian bytes: size matters
// little, since a State is written a few times a minute and read only at startup.
func (s *State) Encode(dst []byte) []byte {
	w := writer{slices.Grow(dst, smallStateSize)}
	offloaded := s.OffloadedEnd > s.LogStartOffset
	switch {
	case offloaded: // the directory is durable before anything is offloaded
		w.number(offloadedVersion)
	case s.Deferred:
		w.number(deferredVersion)
	default:
		w.number(stateVersion)
	}
	w.number(int64(s.Policy))
	w.flag(s.Truncated)
	w.text(s.Topic)
	w.number(int64(s.Incarnation))
	w.number(int64(s.SyncedSequence))
	w.location(s.Durable.Location)
	w.segment(&s.Durable.Segment)
	w.flag(s.Durable.Recount)
	w.number(int64(s.LogStartOffset))
	w.location(s.End)
	w.number(int64(len(s.Segments)))
	for i := range s.Segments {
		w.segment(&s.Segments[i])
	}
	w.number(int64(len(s.Epochs)))
	for _, e := range s.Epochs {
		w.number(int64(e.Epoch))
		w.number(int64(e.Start))
	}
	w.bytes = s.Producers.AppendState(w.bytes)
	w.number(int64(s.FirstDirty))
	w.number(s.Swaps)
	w.number(int64(len(s.Swapping)))
	for _, base := range s.Swapping {
		w.number(int64(base))
	}
	w.transactions(s)
	if offloaded {
		w.number(int64(s.OffloadedEnd))
	}
	return w.bytes
}

// EncodePacked returns the encoded State in pieces that never change. It does not copy the
// producers.
func (s *State) EncodePacked() [][]byte {
	inner := *s
	inner.Producers.Clear()
	encoded := inner.Encode(nil)
	pieces, size := s.Producers.Packed([][]byte{nil, encoded})
	var header writer
	header.number(packedVersion)
	header.number(int64(len(encoded)))
	header.number(int64(size))
	pieces[0] = header.bytes
	return pieces
}

// Decode decodes a State of any supported version.
func Decode(bytes []byte) (State, error) {
	var producers producer.Table
	s, err := decode(bytes, &producers)
	s.Producers = producers
	return s, err
}

// DecodeWithoutProducers is like Decode, but leaves Producers empty.
func DecodeWithoutProducers(bytes []byte) (State, error) { return decode(bytes, nil) }

func decode(bytes []byte, producers *producer.Table) (State, error) {
	r := reader{bytes: bytes}
	if r.Number() != packedVersion {
		return decodeUnpacked(bytes, producers)
	}
	innerSize := r.Count(1)
	packedSize := r.Count(1)
	if r.short || innerSize+packedSize != len(r.bytes) {
		return State{}, fmt.Errorf("%w: wrong length", ErrState)
	}
	if producers != nil && !producers.ReadPacked(r.bytes[innerSize:]) {
		return State{}, fmt.Errorf("%w: invalid producer", ErrState)
	}
	return decodeUnpacked(r.bytes[:innerSize], nil)
}

func decodeUnpacked(bytes []byte, producers *producer.Table) (s State, err error) {
	r := reader{bytes: bytes}
	version := r.Number()
	if version < 1 || version > offloadedVersion {
		return State{}, fmt.Errorf("%w: version %d", ErrState, version)
	}
	s.Deferred = version == deferredVersion
	s.Policy = uint8(r.Number())
	s.Truncated = r.Number() != 0
	s.Topic = r.text()
	s.Incarnation = uint64(r.Number())
	s.SyncedSequence = journal.Sequence(r.Number())
	s.Durable.Location = r.location()
	s.Durable.Segment = r.segment()
	s.Durable.Recount = r.Number() != 0
	s.LogStartOffset = kafka.Offset(r.Number())
	s.End = r.location()
	for range r.Count(segmentStateSize) {
		s.Segments = append(s.Segments, r.segment())
	}
	for range r.Count(epochStateSize) {
		s.Epochs = append(s.Epochs,
			leaderepoch.Entry{Epoch: kafka.LeaderEpoch(r.Number()), Start: kafka.Offset(r.Number())})
	}
	producers.ReadState(&r)
	s.FirstDirty = kafka.NoOffset
	if version >= firstCompactedVersion {
		s.FirstDirty, s.Swaps = kafka.Offset(r.Number()), r.Number()
		for range r.Count(8) {
			s.Swapping = append(s.Swapping, kafka.Offset(r.Number()))
		}
	}
	if s.Version = version; version >= FirstTransactionalVersion {
		producers.ReadTransactions(&r)
		r.transactions(&s)
	}
	if version == offloadedVersion {
		s.OffloadedEnd = kafka.Offset(r.Number())
	}
	if r.short || len(r.bytes) != 0 {
		return State{}, fmt.Errorf("%w: wrong length", ErrState)
	}
	if len(s.Segments) == 0 {
		return State{}, fmt.Errorf("%w: no segment", ErrState)
	}
	return s, nil
}

// smallStateSize is enough for the State of a log with one segment and one producer.
const smallStateSize = 576

// Sizes of the list elements in bytes, for validating list lengths.
const (
	segmentStateSize = 11 * 8
	epochStateSize   = 2 * 8
	abortedStateSize = 4 * 8
)

type writer struct{ bytes []byte }

func (w *writer) number(n int64) { w.bytes = binary.LittleEndian.AppendUint64(w.bytes, uint64(n)) }

func (w *writer) flag(b bool) {
	n := int64(0)
	if b {
		n = 1
	}
	w.number(n)
}

func (w *writer) text(s string) {
	w.number(int64(len(s)))
	w.bytes = append(w.bytes, s...)
}

func (w *writer) location(p Location) {
	w.number(int64(p.Base))
	w.number(p.Position)
	w.number(int64(p.Offset))
}

func (w *writer) segment(s *segment.State) {
	w.number(int64(s.Base))
	w.number(int64(s.Next))
	w.number(s.Size)
	w.number(int64(s.Created))
	w.number(int64(s.FirstTimestamp))
	w.number(int64(s.MaxTimestamp))
	w.number(int64(s.MaxTimestampOffset))
	w.number(int64(s.OffsetEntries))
	w.number(int64(s.TimeEntries))
	w.number(int64(s.LastTimeEntry))
	w.number(s.SinceEntry)
}

// reader decodes the output of a writer. short is set if the input ends early.
type reader struct {
	bytes []byte
	short bool
}

func (r *reader) Number() int64 {
	if len(r.bytes) < 8 {
		r.short, r.bytes = true, nil
		return 0
	}
	n := int64(binary.LittleEndian.Uint64(r.bytes))
	r.bytes = r.bytes[8:]
	return n
}

// Count reads the length of a list whose elements have at least size bytes.
func (r *reader) Count(size int) int {
	n := r.Number()
	if n < 0 || n > int64(len(r.bytes)/size) {
		r.short, r.bytes = true, nil
		return 0
	}
	return int(n)
}

func (r *reader) text() string {
	n := r.Count(1)
	s := string(r.bytes[:n])
	r.bytes = r.bytes[n:]
	return s
}

func (r *reader) location() Location {
	return Location{kafka.Offset(r.Number()), r.Number(), kafka.Offset(r.Number())}
}

func (r *reader) segment() segment.State {
	return segment.State{
		Base: kafka.Offset(r.Number()), Next: kafka.Offset(r.Number()), Size: r.Number(),
		Created:        kafka.Timestamp(r.Number()),
		FirstTimestamp: kafka.Timestamp(r.Number()), MaxTimestamp: kafka.Timestamp(r.Number()),
		MaxTimestampOffset: kafka.Offset(r.Number()),
		OffsetEntries:      int(r.Number()), TimeEntries: int(r.Number()),
		LastTimeEntry: kafka.Timestamp(r.Number()), SinceEntry: r.Number(),
		Snapshot: producer.Adopted, // unless a record follows; see transactions.go
	}
}
