package remote

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"

	"odradek/core/base/textsum"
	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
)

// A segment is one object: batches and a trailer. Numbers are big-endian, and the manifest has the
// object's size and checksum, and the size of the batches. The chunks are optional; see index.go.
//
//	+---------+------------------------------+-----------+---------+----------------+--------+
//	| batches | chunks, aborted transactions | producers | entries | producer bytes | "ODS1" |
//	|         | entries of 24 bytes          |           | int32   | int32          |        |
//	+---------+------------------------------+-----------+---------+----------------+--------+
const (
	footerMagic = "ODS1"
	footerSize  = 12
	abortedSize = 24
	// SegmentBytes is the size of a segment's batches, unless it has one larger batch. It is large
	// enough that requests cost little, and small enough to hold several in memory.
	SegmentBytes = 8 << 20
	// segmentObjectMax bounds the memory that a corrupt manifest can demand.
	segmentObjectMax = math.MaxInt32
)

// AbortedTransaction is an aborted transaction from its first record to its marker, inclusive.
type AbortedTransaction struct {
	ProducerID              kafka.ProducerID
	FirstOffset, LastOffset kafka.Offset
}

// Segment is the content of a segment's object.
type Segment struct {
	// Batches are whole record batches, as in a .log file.
	Batches []byte
	// Aborted are all aborted transactions that overlap the segment, in the order of their markers.
	// The segment is below the last stable offset, so all its other transactions are committed.
	Aborted []AbortedTransaction
	// Producers is the producer state at the segment's end as a .snapshot file, or nil.
	Producers []byte
	// Checksum is the CRC-32C of Batches. Chunks is the object's index, if it has one. Prepare
	// ignores both.
	Checksum uint32
	Chunks   []Chunk
}

// Upload is a segment on its way into a manifest.
type Upload struct {
	Entry Entry
	// Epochs, LastBatch and MaxProducerID are as in a Manifest that has only this segment.
	Epochs        []EpochStart
	LastBatch     uint32
	MaxProducerID kafka.ProducerID
	// Compacted is set if some offset has no record.
	Compacted bool
	data      []byte
}

// Prepare verifies and encodes a segment that has the offsets from base on. It appends to
// s.Batches. A corrupt batch fails with batch.ErrCorrupt.
func (b *Bucket) Prepare(t *task.Task, s Segment, base kafka.Offset, w Writer,
	now kafka.Timestamp) (u *Upload, err error) {
	u = &Upload{Entry: Entry{Name: Name{Base: base, End: base, Writer: w, Random: b.Random.Uint64()},
		HasProducers: s.Producers != nil, Segments: 1, Bytes: int64(len(s.Batches)),
		MaxTimestamp: kafka.NoTimestamp, Uploaded: now}}
	b.onWorker(t, func() {
		if err = u.scan(s.Batches); err == nil {
			s.Chunks = nil
			if u.Entry.Bytes > b.chunkBytes() {
				s.Chunks = divide(s.Batches, b.chunkBytes())
			}
			u.data = s.encode()
			u.Entry.Size, u.Entry.Checksum = int64(len(u.data)), textsum.Sum(u.data)
		}
	})
	return u, err
}

// Reproduce encodes a segment as the very object that an entry refers to, with or without an index.
// It returns nil if the contents differ. It appends to s.Batches.
func (b *Bucket) Reproduce(t *task.Task, s Segment, e Entry) *Upload {
	u, err := b.Prepare(t, s, e.Base, e.Writer, e.Uploaded)
	if err != nil {
		return nil
	}
	if u.Entry.Size > e.Size {
		s.Chunks = nil
		b.onWorker(t, func() {
			u.data = s.encode()
			u.Entry.Checksum = textsum.Sum(u.data)
		})
	}
	if int64(len(u.data)) != e.Size || u.Entry.Checksum != e.Checksum {
		return nil
	}
	u.Entry = e
	return u
}

func (u *Upload) scan(batches []byte) error {
	e := &u.Entry
	for first := true; first || len(batches) > 0; first = false {
		b, rest, err := batch.Next(batches)
		if err == nil {
			err = b.Check()
		}
		if err == nil && (b.NextOffset() <= e.End || !first && b.BaseOffset() < e.End) {
			err = errors.New("offsets out of order")
		}
		if err != nil {
			return fmt.Errorf("%w: at offset %d: %w", batch.ErrCorrupt, e.End, err)
		}
		if n, epoch := len(u.Epochs), b.LeaderEpoch(); epoch >= 0 &&
			(n == 0 || u.Epochs[n-1].Epoch < epoch) {
			u.Epochs = append(u.Epochs, EpochStart{epoch, max(b.BaseOffset(), e.Base)})
		}
		offsets := b.NextOffset() - min(e.End, b.BaseOffset())
		u.Compacted = u.Compacted || offsets > kafka.Offset(b.RecordCount())
		u.LastBatch, u.MaxProducerID = Fingerprint(b), max(u.MaxProducerID, b.ProducerID())
		e.End, e.MaxTimestamp = b.NextOffset(), max(e.MaxTimestamp, b.MaxTimestamp())
		batches = rest
	}
	return nil
}

// Fingerprint returns the value of Manifest.LastBatch for a batch.
func Fingerprint(b batch.Batch) uint32 {
	if b.HasDeleteHorizon() || b.RecordCount() != b.LastOffsetDelta()+1 {
		return 0
	}
	return b.CRC()
}

func (s *Segment) encode() []byte {
	data := appendChunks(s.Batches, s.Chunks)
	for _, a := range s.Aborted {
		data = binary.BigEndian.AppendUint64(data, uint64(a.ProducerID))
		data = binary.BigEndian.AppendUint64(data, uint64(a.FirstOffset))
		data = binary.BigEndian.AppendUint64(data, uint64(a.LastOffset))
	}
	data = append(data, s.Producers...)
	data = binary.BigEndian.AppendUint32(data, uint32(len(s.Chunks)+len(s.Aborted)))
	data = binary.BigEndian.AppendUint32(data, uint32(len(s.Producers)))
	return append(data, footerMagic...)
}

// Put stores a prepared segment in a manifest's directory. reusable is set if the store no longer
// accesses the segment's memory.
func (b *Bucket) Put(t *task.Task, m *Manifest, u *Upload) (reusable bool, err error) {
	failures := b.Failures
	err = b.put(t, m.Key(u.Entry.Name), u.data)
	u.data = nil
	return err == nil && b.Failures == failures, err
}

// Download reads and verifies a segment, into buffer if that is large enough. After an error the
// caller must not reuse the buffer. It fails with env.ErrNotExist if the object is lost, or if the
// manifest is outdated.
func (b *Bucket) Download(t *task.Task, m *Manifest, e Entry, buffer []byte) (
	s Segment, err error) {
	key := m.Key(e.Name)
	err = b.retry(t, func(attempt int) error {
		o, err := b.Store.Get(t, env.GetRequest{Key: key, BytesMax: e.Size, Buffer: buffer,
			Deadline: t.Now().Plus(requestTimeout << attempt), IdleTimeout: requestTimeout})
		if buffer = nil; errors.Is(err, env.ErrTooLarge) {
			return fmt.Errorf("%w: %w", ErrCorrupt, err)
		} else if err == nil {
			b.onWorker(t, func() { s, err = DecodeSegment(e, o.Data) })
		}
		return err
	})
	return s, wrap("read", key, err)
}

// DecodeSegment verifies the object of an entry. The result shares its memory.
func DecodeSegment(e Entry, data []byte) (s Segment, err error) {
	split := min(max(e.Bytes, 0), int64(len(data)))
	checksum := textsum.Sum(data[:split])
	if int64(len(data)) != e.Size || continueChecksum(checksum, data[split:]) != e.Checksum {
		return s, fmt.Errorf("%w: checksum mismatch", ErrCorrupt)
	}
	if split != e.Bytes {
		return s, fmt.Errorf("%w: invalid trailer", ErrCorrupt)
	}
	s, err = parseTrailer(e, data[split:])
	if err != nil {
		return Segment{}, err
	}
	s.Batches = data[:split:split]
	s.Checksum = checksum
	if err := verifyChunks(Chunk{}, s.Chunks, s.Batches); err != nil {
		return Segment{}, err
	}
	end := kafka.NoOffset
	err = s.Each(func(b batch.Batch) error { end = b.NextOffset(); return nil })
	if err != nil || end != e.End {
		return Segment{}, fmt.Errorf("%w: its batches do not end at offset %d", ErrCorrupt, e.End)
	}
	return s, nil
}

// parseTrailer returns a segment without its batches. It verifies no checksum.
func parseTrailer(e Entry, trailer []byte) (Segment, error) {
	footer := len(trailer) - footerSize
	if footer < 0 || string(trailer[footer+8:]) != footerMagic {
		return Segment{}, ErrFormat
	}
	listBytes := int64(binary.BigEndian.Uint32(trailer[footer:])) * abortedSize
	producerBytes := int64(binary.BigEndian.Uint32(trailer[footer+4:]))
	if listBytes+producerBytes != int64(footer) {
		return Segment{}, fmt.Errorf("%w: invalid trailer", ErrCorrupt)
	}
	chunks, rest, err := parseChunks(e, trailer[:listBytes])
	if err != nil {
		return Segment{}, err
	}
	s := Segment{Chunks: chunks}
	for ; len(rest) > 0; rest = rest[abortedSize:] {
		number := func(at int) int64 { return int64(binary.BigEndian.Uint64(rest[at:])) }
		s.Aborted = append(s.Aborted, AbortedTransaction{kafka.ProducerID(number(0)),
			kafka.Offset(number(8)), kafka.Offset(number(16))})
	}
	if producerBytes > 0 {
		s.Producers = trailer[listBytes:footer]
	}
	return s, nil
}

// Each calls visit for each batch, until it returns an error.
func (s *Segment) Each(visit func(batch.Batch) error) error {
	for rest := s.Batches; len(rest) > 0; {
		b, more, err := batch.Next(rest)
		if err == nil {
			err = visit(b)
		}
		if err != nil {
			return err
		}
		rest = more
	}
	return nil
}

// IsAborted reports whether a producer's transaction that includes an offset was aborted. The
// transaction must overlap the segment.
func (s *Segment) IsAborted(id kafka.ProducerID, offset kafka.Offset) bool {
	for _, a := range s.Aborted {
		if a.ProducerID == id && a.FirstOffset <= offset && offset <= a.LastOffset {
			return true
		}
	}
	return false
}
