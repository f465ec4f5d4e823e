package remote

import (
	"encoding/binary"
	"fmt"
	"strconv"
	"strings"

	"odradek/core/kafka"
)

// Keys and prefixes in a bucket.
const (
	OwnerKey     = "cluster"
	TopicsPrefix = "topics/"
)

// A topic's directory is named after the first directoryBytes of its ID, which take directoryChars
// in Kafka's notation.
const directoryBytes, directoryChars = 12, 16

// TopicPrefix returns the directory of a topic. A topic shares it with those restored from it.
func TopicPrefix(id kafka.TopicID) string {
	return TopicsPrefix + id.String()[:directoryChars] + "/"
}

// SharesDirectory reports whether two topic IDs have the same TopicPrefix.
func SharesDirectory(a, b kafka.TopicID) bool {
	return [directoryBytes]byte(a[:]) == [directoryBytes]byte(b[:])
}

// RestoredID returns an ID for a restored topic. It differs from the original, because the topic
// may have lost records and will reuse their offsets, but has the same TopicPrefix.
//
// No object is therefore copied, and the topic's config needs no pointer to the objects, which
// tools would copy to other topics. Package ancestry relates the two IDs for applications.
func RestoredID(original kafka.TopicID, random uint64) kafka.TopicID {
	id := original
	binary.BigEndian.PutUint32(id[directoryBytes:], uint32(random))
	if id == original {
		id[directoryBytes]++
	}
	return id
}

// TopicKey returns the key of the Topic in a directory from TopicPrefix.
func TopicKey(topicPrefix string) string { return topicPrefix + "topic" }

// PartitionPrefix returns the directory of a partition.
func PartitionPrefix(id kafka.TopicPartition) string {
	return TopicPrefix(id.Topic) + strconv.Itoa(int(id.Partition)) + "/"
}

// ManifestKey returns the key of a partition's manifest.
func ManifestKey(id kafka.TopicPartition) string { return PartitionPrefix(id) + "manifest" }

// Name identifies a segment or page within its partition.
type Name struct {
	// The object covers the offsets [Base, End). Its first batch may start before Base or, after
	// compaction, later.
	Base kafka.Offset `json:"base"`
	End  kafka.Offset `json:"end"`
	Writer
	Random uint64 `json:"random,string"`
	// Level is 0 for a segment. A page has entries of the level below its own.
	Level int `json:"level,omitempty"`
}

// String returns the last element of the object's key. Names sort by Base.
func (n Name) String() string {
	suffix := "segment"
	if n.Level > 0 {
		suffix = strconv.Itoa(n.Level) + ".page"
	}
	return fmt.Sprintf("%020d-%d-%d-%d-%016x.%s", n.Base, n.End, n.Generation, n.Epoch, n.Random,
		suffix)
}

// ParseName is the inverse of Name.String. ok is false for any other text.
func ParseName(text string) (n Name, ok bool) {
	stem, suffix, _ := strings.Cut(text, ".")
	_, err := fmt.Sscanf(stem, "%d-%d-%d-%d-%x", &n.Base, &n.End, &n.Generation, &n.Epoch, &n.Random)
	if level, isPage := strings.CutSuffix(suffix, ".page"); isPage && err == nil {
		n.Level, err = strconv.Atoi(level)
	}
	return n, err == nil && n.String() == text
}
