package watermark

import (
	"encoding/binary"
	"hash/crc32"
	"slices"

	"odradek/client/gateway"
)

// A label is a record's last header. Its key has one byte, which Go decodes without allocating.
//
//	| tag: 16 | writer: uvarint | timestamp minus order time: varint |
const (
	labelKey = "~"
	tagBytes = 2
	// writersMax bounds the lanes that a damaged label can create.
	writersMax = 1 << 16
	// unlabelled is the writer of a record without a label.
	unlabelled = -1
)

// Tag identifies a topic in its labels. Version 0.4 passes a label on like any header, and it must
// not count in the next topic.
type Tag uint16

// TagOf returns the tag of a topic.
func TagOf(topic string) Tag { return Tag(crc32.ChecksumIEEE([]byte(topic))) }

// Labeller labels the records of one writer in one topic.
type Labeller struct {
	Tag    Tag
	Writer int32

	label []gateway.Header // the latest one, which records share
	delay int64
}

// Label adds a label to r.
func (l *Labeller) Label(r *gateway.Record, orderTime int64) {
	if delay := r.Timestamp - orderTime; l.label == nil || delay != l.delay {
		value := binary.BigEndian.AppendUint16(nil, uint16(l.Tag))
		value = binary.AppendUvarint(value, uint64(l.Writer))
		l.label = []gateway.Header{{Key: labelKey, Value: binary.AppendVarint(value, delay)}}
		l.delay = delay
	}
	if len(r.Headers) == 0 {
		r.Headers = l.label
	} else {
		r.Headers = slices.Concat(r.Headers, l.label)
	}
}

// Cut removes the label of r and returns its contents. Without one, the writer is negative and the
// order time is the timestamp.
func (t Tag) Cut(r *gateway.Record) (writer int, orderTime int64) {
	last := len(r.Headers) - 1
	if last < 0 || r.Headers[last].Key != labelKey {
		return unlabelled, r.Timestamp
	}
	value := r.Headers[last].Value
	if len(value) < tagBytes || Tag(binary.BigEndian.Uint16(value)) != t {
		return unlabelled, r.Timestamp
	}
	number, size := binary.Uvarint(value[tagBytes:])
	if size <= 0 || number >= writersMax {
		return unlabelled, r.Timestamp
	}
	delay, _ := binary.Varint(value[tagBytes+size:])
	r.Headers = r.Headers[:last:last]
	if last == 0 {
		r.Headers = nil
	}
	return int(number), r.Timestamp - delay
}
