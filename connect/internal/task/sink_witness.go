package task

import (
	"encoding/binary"
	"hash/crc32"
	"math"
	"time"

	"odradek/client/gateway"
	"odradek/connect"
)

const (
	witnessMagic = 0x72656164
	// metadataBytesMax is the brokers' default offset.metadata.max.bytes.
	metadataBytesMax = 4096
)

// witness identifies the history of a log by what a sink has read of it. A log that loses its end
// keeps its topic ID, and one that is restored from a disk backup also reuses leader epochs. The
// zero value knows nothing. The fields are exported for encoding/binary.
type witness struct {
	// The offsets [From, Next) have been read. None of their records is after the offset Last, or has
	// a timestamp after MillisMax.
	From, Last, Next int64
	MillisMax        int64
	// Checksum is that of the record at Last, or 0 if no record has been read.
	Checksum    uint32
	LeaderEpoch int32 // see gateway.Batch
	Digest      digest
}

// storedWitness follows the sink's offset metadata, in stampDigits, and precedes a lossMark and a
// stamp. Other tools and version 0.4 may keep it when they change the offset, which voids it.
type storedWitness struct {
	Magic   uint32
	Binding uint32 // see bindingOf
	Witness witness
}

// advance adds a batch that was read from an offset.
func (c *continuity) advance(from int64, b gateway.Batch) {
	w := &c.witness
	if b.Next <= w.Next {
		return
	}
	restart := w.Next == 0 || from > w.Next
	if restart {
		*w = witness{From: from, Last: from, Next: from, MillisMax: math.MinInt64}
	}
	if restart || b.GapEnd > w.Next {
		w.Digest = digestFrom(max(from, b.GapEnd))
		c.nextAnchor = nextAnchor{anchor: w.Digest.Anchor}
	}
	w.Digest.add(b.Records, max(w.Next, w.Digest.Start), b.Next, &c.nextAnchor)
	w.Next = b.Next
	w.LeaderEpoch = b.LeaderEpoch
	for i := range b.Records {
		w.MillisMax = max(w.MillisMax, b.Records[i].Timestamp)
	}
	if n := len(b.Records); n > 0 && b.Records[n-1].Offset >= w.Last {
		w.Last = b.Records[n-1].Offset
		w.Checksum = checksumOf(&b.Records[n-1])
	}
}

// contradicts reports whether one of the records cannot have been in the log that was read.
func (w witness) contradicts(records []gateway.Record) bool {
	for i := range records {
		switch r := &records[i]; {
		case r.Offset >= w.Next:
			return false
		case r.Offset < w.From:
		case r.Offset > w.Last, r.Timestamp > w.MillisMax:
			return true
		case r.Offset == w.Last && checksumOf(r) != w.Checksum:
			return true
		}
	}
	return false
}

// checksumOf never returns 0.
func checksumOf(r *gateway.Record) uint32 {
	sum := crc32.ChecksumIEEE(binary.BigEndian.AppendUint64(nil, uint64(r.Timestamp)))
	sum = crc32.Update(sum, crc32.IEEETable, r.Key)
	sum = crc32.Update(sum, crc32.IEEETable, r.Value)
	for _, h := range r.Headers {
		sum = crc32.Update(sum, crc32.IEEETable, h.Value)
	}
	return max(sum, 1)
}

func bindingOf(topicID [16]byte, offset int64) uint32 {
	return crc32.ChecksumIEEE(binary.BigEndian.AppendUint64(topicID[:], uint64(offset)))
}

func (w witness) encode(topicID [16]byte, offset int64) []byte {
	stored := storedWitness{witnessMagic, bindingOf(topicID, offset), w}
	raw, _ := binary.Append(nil, binary.BigEndian, stored) // its size is fixed
	return raw
}

// decodeWitness is the inverse of encode. The witness of another topic or offset becomes zero.
func decodeWitness(raw []byte, topicID [16]byte, offset int64) (w witness, found bool) {
	var stored storedWitness
	_, err := binary.Decode(raw, binary.BigEndian, &stored)
	found = err == nil && stored.Magic == witnessMagic
	if found && stored.Binding == bindingOf(topicID, offset) {
		w = stored.Witness
	}
	return w, found
}

// emptyStamp decodes like the absence of a stamp. It keeps a witness from being taken for one.
func emptyStamp() string { return stamp{delivered: connect.NoOffset}.encode("") }

// insert returns the metadata of o with f and the witness. ok is false if that is too long.
func (w witness) insert(f freshness, topicID [16]byte, o gateway.Offset) (_ string, ok bool) {
	if w.Next == 0 {
		return o.Metadata, true
	}
	_, metadata := decodeStamp(o.Metadata)
	digits := o.Metadata[len(metadata):]
	if digits == "" {
		digits = emptyStamp()
	}
	metadata += encodeDigits(f.encode()) + encodeDigits(w.encode(topicID, o.Offset)) + digits
	return metadata, len(metadata)+4*markBytes <= metadataBytesMax
}

// cutWitness is the inverse of insert.
func cutWitness(topicID [16]byte, o gateway.Offset) (w witness, f freshness, stamped string) {
	_, witnessed := decodeStamp(o.Metadata)
	metadata, raw := cutDigits(witnessed, binary.Size(storedWitness{}))
	w, found := decodeWitness(raw, topicID, o.Offset)
	if !found {
		return w, f, o.Metadata
	}
	f, metadata = cutFreshness(metadata)
	if w.Next == 0 {
		f = freshness{} // it is void too
	}
	if digits := o.Metadata[len(witnessed):]; digits != emptyStamp() {
		metadata += digits
	}
	return w, f, metadata
}

// withWitnesses adds the current witnesses to offsets. They may be ahead of an offset, and so cover
// the records that a Checkpointer is about to write.
func (s *sinkSession) withWitnesses(offsets []gateway.Offset) (witnessed []gateway.Offset) {
	for _, o := range offsets {
		c := s.continuities[o.TopicPartition]
		if c != nil {
			c.committed = c.witness
			if millis, reached := c.goal.Reach(o.Offset); reached {
				c.freshness = upToDateAt(time.UnixMilli(millis)).under(c.tombstoneMillis)
			}
			if metadata, ok := c.insert(c.freshness, s.group.ancestries[o.Topic].ID, o); ok {
				o.Metadata = metadata
			} else if !s.warnedOfMetadata {
				s.warnedOfMetadata = true
				s.Task.Logger.Warn("the sink's offset metadata is too long for the worker to detect a log "+
					"that loses its end while the sink is down", "partition", o.TopicPartition)
			}
		}
		witnessed = append(witnessed, o)
	}
	return witnessed
}

// takeWitness moves the witness from a committed offset to s.continuities.
func (s *sinkSession) takeWitness(o *gateway.Offset) {
	c := new(continuity)
	c.witness, c.freshness, o.Metadata = cutWitness(s.group.ancestries[o.Topic].ID, *o)
	if c.freshness == (freshness{}) {
		c.freshness = loadingSince(s.gateway.Now()) // the first flush commits it
	} else {
		c.committed = c.witness
	}
	s.continuities[o.TopicPartition] = c
}
