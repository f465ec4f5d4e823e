package ledger

import (
	"bytes"
	"encoding/base64"
	"math"
	"math/bits"
	"strings"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
)

// Mark is an operator's decision about a partition.
type Mark string

// The marks.
const (
	// Pinned partitions were placed by an operator. They move only to replace a lost replica.
	Pinned Mark = "pinned"
	// Cancelled partitions do not move at all, because an operator has cancelled the replacement of a
	// replica that is still lost.
	Cancelled Mark = "cancelled"
)

// Of returns the partitions of a topic that have the mark.
func (m Mark) Of(img *image.Image, topic kafka.TopicID) Partitions {
	marks := entries(img, marksID(topic))
	if len(marks.Entries()) == 0 {
		return nil
	}
	value, _ := marks.Get(m.key(topic))
	set, err := base64.RawStdEncoding.DecodeString(value)
	if err != nil {
		return nil
	}
	return set
}

// Topics returns the topics in which any partition has the mark.
func (m Mark) Topics(img *image.Image) (topics []*image.Topic) {
	for id := firstMarksID; id >= firstMarksID-math.MaxUint8; id-- {
		for _, entry := range entries(img, id).Entries() {
			mark, text, _ := strings.Cut(entry.Name, ":")
			topicID, _ := kafka.ParseTopicID(text) // no topic has a malformed ID
			if topic := img.TopicByID(topicID); topic != nil && Mark(mark) == m {
				topics = append(topics, topic)
			}
		}
	}
	return topics
}

// Put returns the record that gives the mark to exactly the partitions in set, or nothing if they
// have it already.
func (m Mark) Put(img *image.Image, topic kafka.TopicID, set Partitions) []record.Record {
	set = bytes.TrimRight(set, "\x00")
	if bytes.Equal(set, m.Of(img, topic)) {
		return nil
	}
	var value *string
	if len(set) > 0 {
		value = new(base64.RawStdEncoding.EncodeToString(set))
	}
	return []record.Record{put(marksID(topic), m.key(topic), value)}
}

func (m Mark) key(topic kafka.TopicID) string { return string(m) + ":" + topic.String() }

func marksID(topic kafka.TopicID) kafka.BrokerID {
	return firstMarksID - kafka.BrokerID(topic[len(topic)-1])
}

// Partitions is a set of the partitions of one topic.
type Partitions []byte

// Has reports whether a partition is in the set.
func (s Partitions) Has(p kafka.Partition) bool {
	return int(p/8) < len(s) && s[p/8]&(1<<(p%8)) != 0
}

// Add adds a partition.
func (s *Partitions) Add(p kafka.Partition) {
	for int(p/8) >= len(*s) {
		*s = append(*s, 0)
	}
	(*s)[p/8] |= 1 << (p % 8)
}

// Remove removes a partition.
func (s Partitions) Remove(p kafka.Partition) {
	if s.Has(p) {
		s[p/8] &^= 1 << (p % 8)
	}
}

// Count returns the size of the set.
func (s Partitions) Count() (count int) {
	for _, b := range s {
		count += bits.OnesCount8(b)
	}
	return count
}
