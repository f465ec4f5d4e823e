package scan

import (
	"encoding/base64"
	"encoding/binary"
	"errors"
)

// Unknown is the cursor offset of a partition that was unavailable.
const Unknown = -1

// topicTagBytes is the length of the topic ID prefix that ties a cursor to its topic.
const topicTagBytes = 3

// ErrCursor means that a cursor is malformed or belongs to other partitions.
var ErrCursor = errors.New("the position in this link is invalid, or the topic was recreated")

// Cursor is a position between records. Element i is the first offset after that position in
// Topic.Partitions[i].
type Cursor []int64

// Start returns the position before the first record.
func (t *Topic) Start() Cursor { return t.cursor(func(p *Partition) int64 { return p.Start }) }

// End returns the position after the last readable record.
func (t *Topic) End() Cursor { return t.cursor(func(p *Partition) int64 { return p.End }) }

// AtOffset returns the position before an offset in every partition.
func (t *Topic) AtOffset(offset int64) Cursor {
	return t.cursor(func(p *Partition) int64 { return p.clamp(offset) })
}

func (t *Topic) cursor(offset func(*Partition) int64) Cursor {
	c := make(Cursor, len(t.Partitions))
	for i, p := range t.Partitions {
		if c[i] = Unknown; p.Err == nil {
			c[i] = offset(p)
		}
	}
	return c
}

// Distance returns the total number of offsets in [from, to). It skips partitions that are Unknown
// in either cursor.
func Distance(from, to Cursor) (offsets int64) {
	for i := range from {
		if from[i] != Unknown && to[i] != Unknown {
			offsets += max(0, to[i]-from[i])
		}
	}
	return offsets
}

// FormatCursor encodes a cursor for a URL. Partitions tend to have similar offsets, so it stores
// the differences between them.
func (t *Topic) FormatCursor(c Cursor) string {
	data := append([]byte(nil), t.id[:topicTagBytes]...)
	var previous int64
	for _, offset := range c {
		data, previous = binary.AppendVarint(data, offset-previous), offset
	}
	return base64.RawURLEncoding.EncodeToString(data)
}

// ParseCursor is the inverse of FormatCursor. Partitions added since then are at offset 0.
func (t *Topic) ParseCursor(text string) (Cursor, error) {
	data, err := base64.RawURLEncoding.DecodeString(text)
	if err != nil || len(data) <= topicTagBytes ||
		string(data[:topicTagBytes]) != string(t.id[:topicTagBytes]) {
		return nil, ErrCursor
	}
	data = data[topicTagBytes:]
	c := make(Cursor, len(t.Partitions))
	var offset int64
	for i := 0; len(data) > 0; i++ {
		delta, size := binary.Varint(data)
		if offset += delta; size <= 0 || i == len(c) || offset < Unknown {
			return nil, ErrCursor
		}
		c[i], data = offset, data[size:]
	}
	return c, nil
}
