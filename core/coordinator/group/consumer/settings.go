package consumer

import (
	"iter"
	"slices"
	"time"

	"odradek/core/coordinator/group/assign"
	"odradek/core/kafka"
)

// Settings holds the broker settings for consumer groups, named as in Kafka.
type Settings struct {
	// SessionTimeout is group.consumer.session.timeout.ms. A member without a heartbeat for this long
	// is removed.
	SessionTimeout, MinSessionTimeout, MaxSessionTimeout time.Duration
	// HeartbeatInterval is group.consumer.heartbeat.interval.ms.
	HeartbeatInterval, MinHeartbeatInterval, MaxHeartbeatInterval time.Duration
	// AssignmentInterval is group.consumer.assignment.interval.ms (KIP-1263), the minimum time between
	// computations of the target assignment. Members that join together then share one computation.
	AssignmentInterval, MinAssignmentInterval, MaxAssignmentInterval time.Duration
	// RegexRefreshInterval is group.consumer.regex.refresh.interval.ms, the time after which regular
	// expressions are matched against the topic names again.
	RegexRefreshInterval time.Duration
	// MaxSize is group.consumer.max.size, in members.
	MaxSize int
	// Assignors is group.consumer.assignors. The first is the default. Invariant: it is not empty, and
	// package assign knows every name.
	Assignors []string
	// MigrationPolicy is group.consumer.migration.policy.
	MigrationPolicy MigrationPolicy
	// ClassicMaxSize is group.max.size: a larger group is not downgraded.
	ClassicMaxSize int
}

// MigrationPolicy controls which non-empty groups can change protocol.
type MigrationPolicy string

// Values of group.consumer.migration.policy.
const (
	MigrationDisabled      MigrationPolicy = "disabled"
	MigrationUpgrade       MigrationPolicy = "upgrade"
	MigrationDowngrade     MigrationPolicy = "downgrade"
	MigrationBidirectional MigrationPolicy = "bidirectional"
)

// Upgrade reports whether classic groups may become consumer groups.
func (p MigrationPolicy) Upgrade() bool {
	return p == MigrationUpgrade || p == MigrationBidirectional
}

// Downgrade reports whether consumer groups may become classic groups.
func (p MigrationPolicy) Downgrade() bool {
	return p == MigrationDowngrade || p == MigrationBidirectional
}

// DefaultSettings returns the defaults of Kafka 4.4.
func DefaultSettings() Settings { //sim:unreached only tests use the defaults
	const sizeMax = 1<<31 - 1
	return Settings{
		SessionTimeout: 45 * time.Second, MinSessionTimeout: 45 * time.Second,
		MaxSessionTimeout: time.Minute, HeartbeatInterval: 5 * time.Second,
		MinHeartbeatInterval: 5 * time.Second, MaxHeartbeatInterval: 15 * time.Second,
		AssignmentInterval: time.Second, MaxAssignmentInterval: 15 * time.Second,
		RegexRefreshInterval: 10 * time.Minute, MaxSize: sizeMax,
		Assignors:       []string{assign.UniformName, assign.RangeName},
		MigrationPolicy: MigrationBidirectional, ClassicMaxSize: sizeMax,
	}
}

// GroupConfig holds a group's overrides (config resource type GROUP). Nil fields are unset. Source:
// Kafka, GroupConfig.
type GroupConfig struct {
	// SessionTimeout is consumer.session.timeout.ms.
	SessionTimeout *time.Duration
	// HeartbeatInterval is consumer.heartbeat.interval.ms.
	HeartbeatInterval *time.Duration
	// AssignmentInterval is consumer.assignment.interval.ms.
	AssignmentInterval *time.Duration
}

// For returns the settings with a group's overrides applied. They are clamped to the broker's
// bounds, which may have narrowed since the overrides were set.
func (s Settings) For(c GroupConfig) Settings {
	within := func(value *time.Duration, node, low, high time.Duration) time.Duration {
		if value == nil {
			return node
		}
		return min(max(*value, low), high)
	}
	s.SessionTimeout = within(c.SessionTimeout, s.SessionTimeout,
		s.MinSessionTimeout, s.MaxSessionTimeout)
	s.HeartbeatInterval = within(c.HeartbeatInterval, s.HeartbeatInterval,
		s.MinHeartbeatInterval, s.MaxHeartbeatInterval)
	s.AssignmentInterval = within(c.AssignmentInterval, s.AssignmentInterval,
		s.MinAssignmentInterval, s.MaxAssignmentInterval)
	return s
}

// supports reports whether an assignor is enabled.
func (s *Settings) supports(assignor string) bool { return slices.Contains(s.Assignors, assignor) }

// Topics is an immutable snapshot of the cluster's topic metadata.
type Topics interface {
	// TopicID returns the ID of the named topic, if it exists.
	TopicID(name string) (id kafka.TopicID, ok bool)
	// TopicName returns the name of the topic with the ID, if it exists.
	TopicName(id kafka.TopicID) (name string, ok bool)
	// PartitionCount returns a topic's partition count, or 0 for an unknown topic.
	PartitionCount(id kafka.TopicID) int32
	// Names yields the topic names >= first, in order.
	Names(first string) iter.Seq[string]
	// Racks returns the rack of each replica whose broker has one, in any order.
	Racks(id kafka.TopicID, partition kafka.Partition) []string
	// Version returns a metadata log offset at or after the last topic creation, deletion, expansion
	// or reassignment.
	Version() int64
	// Created returns a metadata log offset at or after the last topic creation. It is at most
	// Version.
	Created() int64
}
