package metadatahash

import (
	"encoding/binary"
	"slices"
	"unicode/utf16"

	"github.com/zeebo/xxh3"

	"odradek/core/kafka"
)

// topicFormat is the format version, hashed as the first byte of a topic.
const topicFormat = 0

// Topic returns the hash of one topic. racks returns the rack of each replica whose broker has one,
// in any order. Source: Kafka, Utils.computeTopicHash.
func Topic(id kafka.TopicID, name string, partitions int,
	racks func(kafka.Partition) []string) int64 {
	b := make([]byte, 0, 64+2*len(name)+4*partitions)
	b = append(b, topicFormat)
	// The ID is hashed as two little-endian integers, the more significant half first.
	b = binary.LittleEndian.AppendUint64(b, binary.BigEndian.Uint64(id[:8]))
	b = binary.LittleEndian.AppendUint64(b, binary.BigEndian.Uint64(id[8:]))
	b = appendText(b, name)
	b = binary.LittleEndian.AppendUint32(b, uint32(partitions))
	for p := range partitions {
		b = binary.LittleEndian.AppendUint32(b, uint32(p))
		sorted := slices.Sorted(slices.Values(racks(kafka.Partition(p))))
		for _, rack := range sorted {
			b = binary.LittleEndian.AppendUint32(b, uint32(len(utf16.Encode([]rune(rack)))))
			b = appendText(b, rack)
		}
	}
	return int64(xxh3.Hash(b))
}

// Group combines the hashes of a group's existing topics, which must be sorted by topic name. It
// returns 0 for no topics. Source: Kafka, Utils.computeGroupHash.
func Group(topics []int64) int64 {
	if len(topics) == 0 {
		return 0
	}
	b := make([]byte, 0, 8*len(topics))
	for _, hash := range topics {
		b = binary.LittleEndian.AppendUint64(b, uint64(hash))
	}
	return int64(xxh3.Hash(b))
}

// appendText appends a string as Kafka's hashing library, hash4j, does: its UTF-16 code units, then
// their count.
func appendText(b []byte, text string) []byte {
	units := utf16.Encode([]rune(text))
	for _, unit := range units {
		b = binary.LittleEndian.AppendUint16(b, unit)
	}
	return binary.LittleEndian.AppendUint32(b, uint32(len(units)))
}
