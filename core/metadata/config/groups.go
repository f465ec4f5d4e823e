package config

import (
	"slices"
	"strings"

	"odradek/core/assert"
	"odradek/core/batch"
)

// Names of the node settings for groups and __consumer_offsets. Source: Kafka 4.4,
// GroupCoordinatorConfig.
const (
	ConsumerAssignmentIntervalMs    = "group.consumer.assignment.interval.ms"
	ConsumerAssignors               = "group.consumer.assignors"
	ConsumerHeartbeatIntervalMs     = "group.consumer.heartbeat.interval.ms"
	ConsumerMaxAssignmentIntervalMs = "group.consumer.max.assignment.interval.ms"
	ConsumerMaxHeartbeatIntervalMs  = "group.consumer.max.heartbeat.interval.ms"
	ConsumerMaxSessionTimeoutMs     = "group.consumer.max.session.timeout.ms"
	ConsumerMaxSize                 = "group.consumer.max.size"
	ConsumerMigrationPolicy         = "group.consumer.migration.policy"
	ConsumerMinAssignmentIntervalMs = "group.consumer.min.assignment.interval.ms"
	ConsumerMinHeartbeatIntervalMs  = "group.consumer.min.heartbeat.interval.ms"
	ConsumerMinSessionTimeoutMs     = "group.consumer.min.session.timeout.ms"
	ConsumerRegexRefreshIntervalMs  = "group.consumer.regex.refresh.interval.ms"
	ConsumerSessionTimeoutMs        = "group.consumer.session.timeout.ms"
	GroupRebalanceProtocols         = "group.coordinator.rebalance.protocols"
	GroupInitialRebalanceDelayMs    = "group.initial.rebalance.delay.ms"
	GroupMaxSessionTimeoutMs        = "group.max.session.timeout.ms"
	GroupMaxSize                    = "group.max.size"
	GroupMinSessionTimeoutMs        = "group.min.session.timeout.ms"
	OffsetMetadataMaxBytes          = "offset.metadata.max.bytes"
	OffsetsCommitTimeoutMs          = "offsets.commit.timeout.ms"
	OffsetsRetentionCheckIntervalMs = "offsets.retention.check.interval.ms"
	OffsetsRetentionMinutes         = "offsets.retention.minutes"
	OffsetsTopicCompressionCodec    = "offsets.topic.compression.codec"
	OffsetsTopicNumPartitions       = "offsets.topic.num.partitions"
	OffsetsTopicReplicationFactor   = "offsets.topic.replication.factor"
	OffsetsTopicSegmentBytes        = "offsets.topic.segment.bytes"
)

// Values of group.coordinator.rebalance.protocols.
const (
	ProtocolClassic  = "classic"
	ProtocolConsumer = "consumer"
	protocolShare    = "share"
	protocolStreams  = "streams"
)

// Values of group.consumer.assignors.
const (
	AssignorUniform = "uniform"
	AssignorRange   = "range"
)

// GroupSettings holds a node's effective settings for groups. All times are in milliseconds.
type GroupSettings struct {
	// ConsumerProtocol is set if the consumer protocol (KIP-848) is enabled. The classic protocol
	// always is.
	ConsumerProtocol bool

	// Settings for classic groups.

	// MinSessionTimeoutMs and MaxSessionTimeoutMs are inclusive bounds on a member's session timeout.
	// If the minimum exceeds the maximum, every member is rejected.
	MinSessionTimeoutMs     int64
	MaxSessionTimeoutMs     int64
	InitialRebalanceDelayMs int64
	// MaxSize limits the members of a classic group.
	MaxSize int

	// Consumer configures consumer-protocol groups.
	Consumer ConsumerGroupSettings
	// Offsets configures committed offsets and their topic.
	Offsets OffsetSettings
}

// ConsumerGroupSettings configures consumer-protocol groups. A group can override the session
// timeout and the heartbeat and assignment intervals.
type ConsumerGroupSettings struct {
	// Invariant: MinSessionTimeoutMs <= SessionTimeoutMs <= MaxSessionTimeoutMs.
	SessionTimeoutMs    int64
	MinSessionTimeoutMs int64
	MaxSessionTimeoutMs int64
	// Invariant: MinHeartbeatIntervalMs <= HeartbeatIntervalMs <= MaxHeartbeatIntervalMs, and
	// HeartbeatIntervalMs < SessionTimeoutMs.
	HeartbeatIntervalMs    int64
	MinHeartbeatIntervalMs int64
	MaxHeartbeatIntervalMs int64
	// AssignmentIntervalMs is the minimum time between a group's target assignments. 0 computes one
	// after every change. Invariant: MinAssignmentIntervalMs <= AssignmentIntervalMs <=
	// MaxAssignmentIntervalMs.
	AssignmentIntervalMs    int64
	MinAssignmentIntervalMs int64
	MaxAssignmentIntervalMs int64
	// RegexRefreshIntervalMs is the interval at which regex subscriptions are re-evaluated, even if no
	// topic was created or deleted.
	RegexRefreshIntervalMs int64
	// MaxSize limits the members of a consumer group.
	MaxSize int
	// Assignors lists the available assignors without duplicates. It is never empty, and the first is
	// the default.
	Assignors []string
	// MigrationPolicy is group.consumer.migration.policy, in lower case.
	MigrationPolicy string
}

// OffsetSettings configures committed offsets and __consumer_offsets.
type OffsetSettings struct {
	// MetadataMaxBytes limits the metadata string committed with an offset.
	MetadataMaxBytes int
	// RetentionMs is how long an unused offset is kept, and RetentionCheckIntervalMs the interval
	// between expiry checks.
	RetentionMs              int64
	RetentionCheckIntervalMs int64
	// CommitTimeoutMs is the timeout for a coordinator write.
	CommitTimeoutMs int64
	// TopicPartitions and TopicSegmentBytes apply only when the topic is created.
	TopicPartitions   int32
	TopicSegmentBytes int
	// TopicCompression is the codec of the coordinator's batches.
	TopicCompression batch.Codec
}

// GroupSettings returns the current node settings for groups.
func (l Layers) GroupSettings() GroupSettings {
	text := func(name string) string { value, _, _ := l.BrokerValue(name); return value }
	long := func(name string) int64 { return number(text(name)) }
	codec := batch.Codec(long(OffsetsTopicCompressionCodec))
	assert.That(codec.Valid(), "a validated codec is a known codec")
	return GroupSettings{
		ConsumerProtocol: slices.Contains(splitList(text(GroupRebalanceProtocols)),
			ProtocolConsumer),
		MinSessionTimeoutMs:     long(GroupMinSessionTimeoutMs),
		MaxSessionTimeoutMs:     long(GroupMaxSessionTimeoutMs),
		InitialRebalanceDelayMs: long(GroupInitialRebalanceDelayMs),
		MaxSize:                 int(long(GroupMaxSize)),
		Consumer: ConsumerGroupSettings{
			SessionTimeoutMs:       long(ConsumerSessionTimeoutMs),
			MinSessionTimeoutMs:    long(ConsumerMinSessionTimeoutMs),
			MaxSessionTimeoutMs:    long(ConsumerMaxSessionTimeoutMs),
			HeartbeatIntervalMs:    long(ConsumerHeartbeatIntervalMs),
			MinHeartbeatIntervalMs: long(ConsumerMinHeartbeatIntervalMs),
			MaxHeartbeatIntervalMs: long(ConsumerMaxHeartbeatIntervalMs),
			AssignmentIntervalMs: clamp(long(ConsumerAssignmentIntervalMs),
				limits{long(ConsumerMinAssignmentIntervalMs), long(ConsumerMaxAssignmentIntervalMs)}),
			MinAssignmentIntervalMs: long(ConsumerMinAssignmentIntervalMs),
			MaxAssignmentIntervalMs: long(ConsumerMaxAssignmentIntervalMs),
			RegexRefreshIntervalMs:  long(ConsumerRegexRefreshIntervalMs),
			MaxSize:                 int(long(ConsumerMaxSize)),
			Assignors:               splitList(text(ConsumerAssignors)),
			MigrationPolicy:         strings.ToLower(text(ConsumerMigrationPolicy)),
		},
		Offsets: OffsetSettings{
			MetadataMaxBytes:         int(long(OffsetMetadataMaxBytes)),
			RetentionMs:              long(OffsetsRetentionMinutes) * minuteMs,
			RetentionCheckIntervalMs: long(OffsetsRetentionCheckIntervalMs),
			CommitTimeoutMs:          long(OffsetsCommitTimeoutMs),
			TopicPartitions:          int32(long(OffsetsTopicNumPartitions)),
			TopicSegmentBytes:        int(long(OffsetsTopicSegmentBytes)),
			TopicCompression:         codec,
		},
	}
}

// clamp limits a value to a range. A dynamic value can be out of range: it was valid when it was
// set, but the node may since have restarted with different limits.
func clamp(value int64, l limits) int64 { return min(max(value, l.low), l.high) }

// checkGroups validates the constraints between group settings. Source: Kafka,
// GroupCoordinatorConfig and KafkaConfig.
func (l Layers) checkGroups() error {
	if value, _, _ := l.BrokerValue(GroupRebalanceProtocols); !slices.Contains(
		splitList(value), ProtocolClassic) {
		return &InvalidValue{Name: GroupRebalanceProtocols, Value: value, Whole: true,
			Problem: "Disabling the 'classic' protocol is not supported."}
	}
	return l.checkGroupDefaults()
}
