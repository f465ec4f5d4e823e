package journal

import (
	"encoding/binary"

	"odradek/core/kafka"
)

// Sequence numbers the entries of one shard's journal, from 1, within a run.
type Sequence uint64

// never is the sequence returned for an append to a failed journal. It is never committed.
const never Sequence = 1<<64 - 1

// Kind is the type of an entry. The journal defines only Nothing; package log interprets the
// others.
type Kind uint8

const (
	// Nothing forces a commit, which records the release of a file or seals the previous frame.
	Nothing Kind = 0
	// Data is a batch at a position of a segment.
	Data Kind = 1
	// State is a snapshot of a log's state, from which recovery can continue.
	State Kind = 2
	// LogStart records a new log start offset.
	LogStart Kind = 3
	// Delete records the deletion of a log.
	Delete Kind = 4
	// Header is the header of a batch that is already durable in its segment; see bypass.go.
	Header Kind = 5
	// UnsyncedHeader is like Header, but its frame may be written while the segment is being synced.
	// The batch is durable unless the entry is InDoubt.
	UnsyncedHeader Kind = 6
)

// Entry is one durable event.
type Entry struct {
	Kind Kind
	// Log is the partition that the entry belongs to.
	Log kafka.TopicPartition
	// For Data and Header entries, Base is the segment's base offset and Position is the byte position
	// in it. Other kinds define their own meaning.
	Base     kafka.Offset
	Position kafka.Position
	// Data is the payload. During replay it is valid only until the callback returns.
	Data []byte
	// Pieces continue Data, and must never change: the journal may write them later instead of copying
	// them. Replay returns the whole payload in Data.
	Pieces [][]byte
	// Sequence and Shard are set only during replay, by Past. Entries from the base file have sequence
	// 0.
	Sequence Sequence
	Shard    int
	// InDoubt is set during replay on all entries of the journal's last frame, if the segment syncs of
	// that commit may not have finished. If the batch of any UnsyncedHeader among them is torn, the
	// caller must ignore all of these entries.
	InDoubt bool
}

// entryHeaderSize is the size of an entry without its data. See doc.go for the layout.
const entryHeaderSize = 48

// DataBytes returns the size of the payload.
func (e *Entry) DataBytes() int {
	size := len(e.Data)
	for _, piece := range e.Pieces {
		size += len(piece)
	}
	return size
}

func putEntryHeader(dst []byte, e *Entry) {
	_ = dst[entryHeaderSize-1]
	binary.LittleEndian.PutUint32(dst[0:], uint32(e.Kind))
	binary.LittleEndian.PutUint32(dst[4:], uint32(e.DataBytes()))
	copy(dst[8:24], e.Log.Topic[:])
	binary.LittleEndian.PutUint64(dst[24:], uint64(uint32(e.Log.Partition)))
	binary.LittleEndian.PutUint64(dst[32:], uint64(e.Base))
	binary.LittleEndian.PutUint64(dst[40:], uint64(e.Position))
}

// nextEntry splits off the first entry in payload. ok is false if there is no valid entry. If the
// payload's checksum is valid, a malformed entry can only be a bug or a forgery.
func nextEntry(payload []byte) (e Entry, rest []byte, ok bool) {
	if len(payload) < entryHeaderSize {
		return Entry{}, nil, false
	}
	kind, length := binary.LittleEndian.Uint32(payload), binary.LittleEndian.Uint32(payload[4:])
	if kind > 0xff || int64(length) > int64(len(payload)-entryHeaderSize) {
		return Entry{}, nil, false
	}
	e.Kind = Kind(kind)
	copy(e.Log.Topic[:], payload[8:24])
	e.Log.Partition = kafka.Partition(binary.LittleEndian.Uint32(payload[24:]))
	e.Base = kafka.Offset(binary.LittleEndian.Uint64(payload[32:]))
	e.Position = kafka.Position(binary.LittleEndian.Uint64(payload[40:]))
	end := entryHeaderSize + int(length)
	e.Data = payload[entryHeaderSize:end:end]
	return e, payload[end:], true
}
