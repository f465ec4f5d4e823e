package streams

import (
	"math"
	"time"

	"odradek/core/coordinator"
	"odradek/core/env"
)

// Settings are the effective group.streams.* settings of one group.
type Settings struct {
	SessionTimeout, HeartbeatInterval time.Duration
	// InitialRebalanceDelay defers the assignment after a member joins an empty group.
	InitialRebalanceDelay time.Duration
	// AssignmentInterval is the minimum time between two target assignments.
	AssignmentInterval time.Duration
	StandbyReplicas    int
	MaxSize            int
	// TaskOffsetInterval and AcceptableRecoveryLag are passed on to the members.
	TaskOffsetInterval    time.Duration
	AcceptableRecoveryLag int64
	// RackAwareTags has the client tags that every member should have, separated by commas.
	RackAwareTags string
}

// DefaultSettings returns Kafka's defaults.
func DefaultSettings() Settings {
	return Settings{SessionTimeout: 45 * time.Second, HeartbeatInterval: 5 * time.Second,
		InitialRebalanceDelay: 3 * time.Second, AssignmentInterval: time.Second, MaxSize: math.MaxInt32,
		TaskOffsetInterval: time.Minute, AcceptableRecoveryLag: 10_000}
}

// Topics is an immutable view of the cluster's topics.
type Topics interface {
	// Lookup returns a topic's partition count and metadata hash. The count is 0 if the topic does not
	// exist.
	Lookup(name string) (partitions int32, hash int64)
	// Version changes whenever a topic changes.
	Version() int64
}

// Call holds the time, client, settings and topics with which a group handles one request or
// timeout.
type Call struct {
	coordinator.Moment
	Client   coordinator.Client
	Settings Settings
	Topics   Topics
	// BatchBytesMax is the size limit of a batch of records.
	BatchBytesMax int
	// Log may be nil.
	Log env.Log
	// Pace is called during long computations. It may be nil.
	Pace coordinator.Pace
}
