package gateway

import (
	"cmp"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/protocol/ancestry"
	"odradek/core/protocol/healing/healingconfig"
	"odradek/core/protocol/statetopic"
)

// Admin manages topics and looks up offsets. Results are in the order of the arguments. If any
// element fails, the call fails; every call is safe to repeat.
type Admin interface {
	// CountBrokers returns the number of live brokers.
	CountBrokers() (int, error)
	// DescribeTopics describes the named topics, and never creates them. A topic has 0 partitions if
	// it does not exist or the responding broker does not know it yet.
	DescribeTopics(names []string) ([]Topic, error)
	// DescribeAncestry reports the restores of the cluster and of the named topics. Like that of
	// DescribeTopics, the result may be stale, so compare its topic IDs with those in use.
	DescribeAncestry(names []string) (ancestry.Report, error)
	// ListTopics returns all topics but the brokers' internal ones, sorted by name.
	ListTopics() ([]Topic, error)
	// CreateTopics creates the topics that do not exist, and leaves the others unchanged.
	CreateTopics(topics []TopicSpec) error
	// DeleteTopics deletes the topics with the given IDs, and ignores the IDs that no topic has.
	DeleteTopics(ids [][16]byte) error
	// CreatePartitions adds partitions to a topic, unless it has at least count already.
	CreatePartitions(topic string, count int32) error
	// DescribeConfigs returns each topic's effective configs, sorted by name. It fails with a
	// retriable error if a topic is unknown.
	DescribeConfigs(topics []string) ([][]TopicConfig, error)
	// ListOffsets returns each partition's offset at the given boundary, such as the high watermark.
	ListOffsets(boundary Boundary, partitions []TopicPartition) ([]int64, error)
	// ConfirmEnd returns a last stable offset that covers all that any client could read before the
	// call. ListOffsets can return that of a deposed leader. Enough replicas must respond.
	ConfirmEnd(p TopicPartition) (End, error)
	// OffsetsAt returns each partition's first offset whose timestamp is at least timestampMillis,
	// or its last stable offset if there is no such offset before it.
	OffsetsAt(timestampMillis int64, partitions []TopicPartition) ([]int64, error)
	// EpochEnd returns the offset after the records of a leader epoch and of all earlier ones, or a
	// negative number if the leader does not know the epoch (KIP-320).
	EpochEnd(p TopicPartition, leaderEpoch int32) (int64, error)
	// ExpiredEnd returns an offset above every tombstone that compaction has removed as expired.
	// Apache Kafka does not report it, so there it is math.MaxInt64.
	ExpiredEnd(p TopicPartition) (int64, error)
	// DeleteRecords deletes the records before each offset.
	DeleteRecords(before []Offset) error
	// FetchOffsets returns a group's committed offsets, or NoOffset. While an open transaction has
	// an offset for one of the partitions, it fails with a retriable error (KIP-447).
	FetchOffsets(group string, partitions []TopicPartition) ([]Offset, error)
	// PeekOffsets is like FetchOffsets, but ignores open transactions.
	PeekOffsets(group string, partitions []TopicPartition) ([]Offset, error)
	// CountMembers returns the number of members in a group, or 0 if the group does not exist.
	CountMembers(group string) (int, error)
}

// Topic describes a topic.
type Topic struct {
	Name       string
	ID         [16]byte // changes when the topic is deleted and created again
	Partitions int32
}

// TopicSpec is a topic to create.
type TopicSpec struct {
	Name              string
	Partitions        int32
	ReplicationFactor int16 // 0 or -1 selects the broker's default
	// FollowsCluster is set if ReplicationFactor is merely the number of brokers.
	FollowsCluster bool
	Configs        []TopicConfig
	State          statetopic.Kind // what the topic holds, if it is a state topic
}

// CreateReplicated creates topics with a replication factor. If that is 0, they get a replica on
// each broker, up to 3, because Apache Kafka's default is 1.
func CreateReplicated(admin Admin, specs []TopicSpec, factor int16) error {
	isDefault := factor == 0
	if isDefault {
		brokers, err := admin.CountBrokers()
		if err != nil {
			return err
		}
		// A single live broker may be the first of a larger cluster, so factor stays 0. If the broker's
		// default is above 1, the creation then fails until enough brokers are up.
		if brokers > 1 {
			factor = int16(min(brokers, healingconfig.DefaultReplicasMax))
		}
	}
	for i := range specs {
		specs[i].ReplicationFactor = factor
		specs[i].FollowsCluster = isDefault
	}
	return admin.CreateTopics(specs)
}

// TopicConfig is a topic setting, such as cleanup.policy.
type TopicConfig struct{ Name, Value string }

// ConfigsOf returns the configs of a described topic that have a value, sorted by name.
func ConfigsOf(topic kmsg.DescribeConfigsResponseResource) (configs []TopicConfig) {
	for _, c := range topic.Configs {
		if c.Value != nil {
			configs = append(configs, TopicConfig{c.Name, *c.Value})
		}
	}
	slices.SortFunc(configs, func(a, b TopicConfig) int { return cmp.Compare(a.Name, b.Name) })
	return configs
}

// Boundary selects the offset that ListOffsets returns.
type Boundary int

// The boundaries of a partition, in ascending order.
const (
	LogStartOffset   Boundary = iota // the first offset that has not been deleted
	LastStableOffset                 // the start of the first open transaction, or HighWatermark
	HighWatermark                    // the end of the replicated log, including open transactions
)
