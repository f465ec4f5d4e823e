package share

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator"
	"odradek/core/coordinator/group/consumer"
	"odradek/core/env"
	"odradek/core/kafka"
)

// Settings are the effective settings of one group.
type Settings struct {
	SessionTimeout    time.Duration
	HeartbeatInterval time.Duration
	// AssignmentInterval is the minimum time between two target assignments (KIP-1263).
	AssignmentInterval time.Duration
	// MaxSize is the maximum number of members.
	MaxSize int
}

// DefaultSettings returns the defaults of Kafka 4.4.
func DefaultSettings() Settings {
	return Settings{SessionTimeout: 45 * time.Second, HeartbeatInterval: 5 * time.Second,
		AssignmentInterval: time.Second, MaxSize: 200}
}

// Call holds the inputs and the output of one operation on a group.
type Call struct {
	coordinator.Moment
	Client   coordinator.Client
	Settings Settings
	Topics   consumer.Topics
	Hashes   *consumer.TopicHashes
	Log      env.Log
	// Pace is called during long computations. It may be nil.
	Pace coordinator.Pace
	// Decision receives the records. They must be applied before the group's next operation.
	Decision *coordinator.Decision
}

// Rejection is the error code and optional message of a failed operation, which writes no records.
type Rejection struct {
	Code    kafka.ErrorCode
	Message *string
}

func reject(code kafka.ErrorCode, format string, arguments ...any) *Rejection {
	return &Rejection{code, kmsg.StringPtr(fmt.Sprintf(format, arguments...))}
}
