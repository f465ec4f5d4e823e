package records

import (
	"encoding/base64"
	"encoding/binary"
	"errors"
)

// unknownOffset is the cursor offset of a partition that was unavailable.
const unknownOffset = -1

// topicTagBytes is the length of the topic ID prefix that ties a cursor to its topic.
const topicTagBytes = 3

// errCursor means that a cursor is malformed or belongs to other partitions.
var errCursor = errors.New("the position in this link is invalid, or the topic was recreated")

// cursor is a position between records. Element i is the first offset after that position in
// scanTopic.Partitions[i].
type cursor []int64

// Start returns the position before the first record.
func (t *scanTopic) Start() cursor {
	return t.cursor(func(p *scanPartition) int64 { return p.Start })
}

// End returns the position after the last readable record.
func (t *scanTopic) End() cursor { return t.cursor(func(p *scanPartition) int64 { return p.End }) }

// AtOffset returns the position before an offset in every partition.
func (t *scanTopic) AtOffset(offset int64) cursor {
	return t.cursor(func(p *scanPartition) int64 { return p.clamp(offset) })
}

func (t *scanTopic) cursor(offset func(*scanPartition) int64) cursor {
	c := make(cursor, len(t.Partitions))
	for i, p := range t.Partitions {
		if c[i] = unknownOffset; p.Err == nil {
			c[i] = offset(p)
		}
	}
	return c
}

// distance returns the total number of offsets in [from, to). It skips partitions that are
// unknownOffset in either cursor.
func distance(from, to cursor) (offsets int64) {
	for i := range from {
		if from[i] != unknownOffset && to[i] != unknownOffset {
			offsets += max(0, to[i]-from[i])
		}
	}
	return offsets
}

// FormatCursor encodes a cursor for a URL. Partitions tend to have similar offsets, so it stores
// the differences between them.
func (t *scanTopic) FormatCursor(c cursor) string {
	data := append([]byte(nil), t.id[:topicTagBytes]...)
	var previous int64
	for _, offset := range c {
		data, previous = binary.AppendVarint(data, offset-previous), offset
	}
	return base64.RawURLEncoding.EncodeToString(data)
}

// ParseCursor is the inverse of FormatCursor. Partitions added since then are at offset 0.
func (t *scanTopic) ParseCursor(text string) (cursor, error) {
	data, err := base64.RawURLEncoding.DecodeString(text)
	if err != nil || len(data) <= topicTagBytes ||
		string(data[:topicTagBytes]) != string(t.id[:topicTagBytes]) {
		return nil, errCursor
	}
	data = data[topicTagBytes:]
	c := make(cursor, len(t.Partitions))
	var offset int64
	for i := 0; len(data) > 0; i++ {
		delta, size := binary.Varint(data)
		if offset += delta; size <= 0 || i == len(c) || offset < unknownOffset {
			return nil, errCursor
		}
		c[i], data = offset, data[size:]
	}
	return c, nil
}
