package watermark

import (
	"encoding/base64"
	"encoding/binary"
	"hash/crc32"
	"slices"
	"strings"
)

// A task's own offset metadata is followed, for each input that has a Progress, by
// progressSeparator and the base64 of:
//
//	| CRC-32 of the topic's name: 32 | for each writer, the difference to the previous: varint |
const progressSeparator = ";lanes:"

// Progress has, for each writer, the offset before which all of its records are processed. A
// committed offset alone cannot express that.
type Progress []int64

// Within limits the offsets to a range. It returns nil if none is after its start.
func (p Progress) Within(start, end int64) Progress {
	if min(p.End(), end) <= start {
		return nil
	}
	limited := make(Progress, len(p))
	for w, offset := range p {
		limited[w] = max(start, min(offset, end))
	}
	return limited
}

// End returns the highest offset, or 0.
func (p Progress) End() int64 {
	if len(p) == 0 {
		return 0
	}
	return slices.Max(p)
}

// Encode returns the suffix for the metadata, which is empty for nil.
func (p Progress) Encode(topic string) string {
	if p == nil {
		return ""
	}
	data := binary.BigEndian.AppendUint32(nil, crc32.ChecksumIEEE([]byte(topic)))
	var previous int64
	for _, offset := range p {
		data = binary.AppendVarint(data, offset-previous)
		previous = offset
	}
	return progressSeparator + base64.RawStdEncoding.EncodeToString(data)
}

// CutProgress removes all suffixes from metadata, and decodes that of a topic.
func CutProgress(metadata, topic string) (rest string, p Progress) {
	parts := strings.Split(metadata, progressSeparator)
	for _, text := range parts[1:] {
		data, _ := base64.RawStdEncoding.DecodeString(text)
		if len(data) > crc32.Size && binary.BigEndian.Uint32(data) == crc32.ChecksumIEEE([]byte(topic)) {
			p = decodeProgress(data[crc32.Size:])
		}
	}
	return parts[0], p
}

func decodeProgress(data []byte) (p Progress) {
	var offset int64
	for {
		difference, size := binary.Varint(data)
		if size <= 0 {
			return p
		}
		offset += difference
		p = append(p, offset)
		data = data[size:]
	}
}
