package kafka

import (
	"bytes"
	"encoding/base64"
	"errors"
)

// TopicID is a topic's 16-byte unique ID. A topic that is recreated with the same name gets a new
// ID. The zero ID is invalid. Source: KIP-516.
type TopicID [16]byte

// MetadataTopicID returns the fixed ID of __cluster_metadata.
func MetadataTopicID() TopicID { return TopicID{15: 1} }

// IsZero reports whether id is the invalid zero ID.
func (id TopicID) IsZero() bool { return id == TopicID{} }

// Compare orders IDs bytewise.
func (id TopicID) Compare(other TopicID) int { return bytes.Compare(id[:], other[:]) }

// String formats the ID as Kafka does: URL-safe base64 without padding.
func (id TopicID) String() string { return base64.RawURLEncoding.EncodeToString(id[:]) }

// ErrTopicID is returned for text that is not 16 bytes of URL-safe base64.
var ErrTopicID = errors.New("invalid topic ID: expected 22 characters of URL-safe base64")

// ParseTopicID parses the format that String returns.
func ParseTopicID(text string) (TopicID, error) {
	var id TopicID
	raw, err := base64.RawURLEncoding.DecodeString(text)
	if err != nil || len(raw) != len(id) {
		return TopicID{}, ErrTopicID
	}
	copy(id[:], raw)
	return id, nil
}

// TopicPartition identifies a partition by topic ID, which distinguishes a recreated topic from its
// predecessor.
type TopicPartition struct {
	Topic     TopicID
	Partition Partition
}

// Compare orders by topic ID, then partition.
func (p TopicPartition) Compare(other TopicPartition) int {
	if c := p.Topic.Compare(other.Topic); c != 0 {
		return c
	}
	return int(p.Partition) - int(other.Partition)
}

// Names and limits of topics. Source: Kafka, Topic class.
const (
	// MetadataTopic is the name of the metadata log.
	MetadataTopic = "__cluster_metadata"
	// ConsumerOffsetsTopic stores group metadata and committed offsets.
	ConsumerOffsetsTopic = "__consumer_offsets"
	// TransactionStateTopic stores transaction state.
	TransactionStateTopic = "__transaction_state"
	// ShareGroupStateTopic stores the delivery state of share groups.
	ShareGroupStateTopic = "__share_group_state"
	// TopicNameMax is the maximum topic name length in bytes. It leaves space in a directory name for
	// the partition number and a suffix.
	TopicNameMax = 249
)
