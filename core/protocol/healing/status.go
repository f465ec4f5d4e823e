package healing

import (
	"encoding/json"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/placement"
	"odradek/core/protocol/wiretag"
)

// Feature is registered by every cluster node that takes part in healing. It is never finalized.
const Feature = "odradek.healing"

// GrowthLevel is the level of Feature from which the healer may raise replication factors.
const GrowthLevel = 2

// Status is what the healer does, and what keeps it from doing more.
type Status struct {
	// Mode is the effective mode. It is plan instead of ConfiguredMode while a node lacks the feature.
	Mode           string `json:"mode"`
	ConfiguredMode string `json:"configuredMode"`
	State          State  `json:"state"`
	DelayMs        int64  `json:"delayMs"`
	// PauseMs is the remaining time of a maintenance pause, or 0.
	PauseMs        int64 `json:"pauseMs"`
	BytesPerSecond int64 `json:"bytesPerSecond"`
	// SettleMs is the remaining time until rack repairs, returns and balancing may start, or 0.
	SettleMs int64 `json:"settleMs"`

	// ExcludedBrokers has those of healingconfig.ExcludedBrokers, and DrainedBrokers those of
	// healingconfig.DrainedBrokers. The controller treats them alike.
	DrainedBrokers  []kafka.BrokerID `json:"drainedBrokers"`
	ExcludedBrokers []kafka.BrokerID `json:"excludedBrokers"`
	ExcludedTopics  []string         `json:"excludedTopics"`
	// PinnedCount counts the partitions that an operator has placed. Pinned names the first of them.
	PinnedCount int      `json:"pinnedCount"`
	Pinned      []string `json:"pinned"`

	Absences []Absence `json:"absences"`
	// Running has all moves in flight. Planned has the first of PlannedCount waiting moves, and Recent
	// the last moves that ended under this controller, newest first.
	Running      []Move `json:"running"`
	Planned      []Move `json:"planned"`
	PlannedCount int    `json:"plannedCount"`
	Recent       []Move `json:"recent"`
	// GrowingCount counts the partitions whose default replication factor is about to rise.
	GrowingCount int `json:"growingCount"`
	// RemainingBytes is what the running and all waiting moves have yet to copy.
	RemainingBytes int64      `json:"remainingBytes"`
	Obstacles      []Obstacle `json:"obstacles"`
	// Brokers has the load before and after the latest plan.
	Brokers []placement.BrokerChange `json:"brokers"`
}

// State summarizes a Status.
type State string

// The states.
const (
	// Off means that the mode is off.
	Off State = "off"
	// Starting means that a new active controller has no plan yet.
	Starting State = "starting"
	// Paused means that an operator or a mass failure keeps moves from starting.
	Paused State = "paused"
	// Moving means that moves are in flight.
	Moving State = "moving"
	// Proposing means that there is a plan, which the mode does not execute.
	Proposing State = "proposing"
	// Waiting means that a delay has yet to pass, or the cluster has yet to settle.
	Waiting State = "waiting"
	// Blocked means that only obstacles remain.
	Blocked State = "blocked"
	// Idle means that there is nothing to do.
	Idle State = "idle"
)

// States returns all states.
func States() []State {
	return []State{Off, Starting, Paused, Moving, Proposing, Waiting, Blocked, Idle}
}

// Absence is a broker or log directory that has replicas and is unavailable.
type Absence struct {
	Broker kafka.BrokerID `json:"broker"`
	// Dir is the directory's path or else its ID. It is empty for a whole broker.
	Dir string `json:"dir"`
	// RemainingMs is the time until the replicas count as lost. It is 0 once they do.
	RemainingMs int64 `json:"remainingMs"`
}

// Move is a reassignment by the healer.
type Move struct {
	Topic     string           `json:"topic"`
	Partition int32            `json:"partition"`
	From      []kafka.BrokerID `json:"from"`
	To        []kafka.BrokerID `json:"to"`
	Reason    placement.Reason `json:"reason"`
	// Detail explains the reason, such as "broker 3 is lost".
	Detail      string `json:"detail"`
	Bytes       int64  `json:"bytes"`
	CopiedBytes int64  `json:"copiedBytes"`
	// Outcome is set in Status.Recent: "completed", or "cancelled: " and the cause.
	Outcome string `json:"outcome,omitempty"`
}

// Obstacle is a problem that the healer cannot solve.
type Obstacle struct {
	Kind    ObstacleKind `json:"kind"`
	Summary string       `json:"summary"`
	Remedy  string       `json:"remedy"`
	// Partitions names the first of the PartitionCount affected partitions, as topic-number.
	Partitions     []string `json:"partitions"`
	PartitionCount int      `json:"partitionCount"`
}

// ObstacleKind classifies obstacles for scripts and metrics.
type ObstacleKind string

// The kinds of obstacles.
const (
	// MixedVersions means that Apache Kafka or a release without a healer has registered a node.
	MixedVersions ObstacleKind = "mixed_versions"
	// MassFailure means that too many brokers are down at once.
	MassFailure ObstacleKind = "mass_failure"
	// NoLeader means that a partition with a lost replica has no leader to replicate from.
	NoLeader ObstacleKind = "no_leader"
	// NoBroker means that no broker is left for another replica.
	NoBroker ObstacleKind = "no_broker"
	// NoSpace means that the brokers for a repair lack capacity, or a new broker does.
	NoSpace ObstacleKind = "no_space"
	// DiskFull means that a directory above the high watermark cannot be relieved.
	DiskFull ObstacleKind = "disk_full"
	// Excluded means that a partition of an excluded topic has a lost replica.
	Excluded ObstacleKind = "excluded"
	// Pinned means that an operator's placement or cancellation prevents a repair.
	Pinned ObstacleKind = "pinned"
	// OperatorMove means that a partition with a lost replica is in an operator's reassignment.
	OperatorMove ObstacleKind = "operator_move"
	// StalledMove means that a new replica does not catch up.
	StalledMove ObstacleKind = "stalled_move"
	// NoReport means that an active broker does not report its sizes.
	NoReport ObstacleKind = "no_report"
	// LostVoter means that a voter of the quorum has been gone for the delay.
	LostVoter ObstacleKind = "lost_voter"
)

// ObstacleKinds returns all kinds.
func ObstacleKinds() []ObstacleKind {
	return []ObstacleKind{MixedVersions, MassFailure, NoLeader, NoBroker, NoSpace, DiskFull, Excluded,
		Pinned, OperatorMove, StalledMove, NoReport, LostVoter}
}

// RequestStatus makes a request for the metadata partition return the status too.
func RequestStatus(q *kmsg.DescribeQuorumRequest) { q.UnknownTags.Set(wiretag.Healing, nil) }

// WantsStatus reports whether RequestStatus was called for a request.
func WantsStatus(q *kmsg.DescribeQuorumRequest) bool {
	_, present := wiretag.Read(&q.UnknownTags, wiretag.Healing)
	return present
}

// Write adds the status to a response.
func (s *Status) Write(r *kmsg.DescribeQuorumResponse) {
	encoded, _ := json.Marshal(s) // cannot fail for this type
	r.UnknownTags.Set(wiretag.Healing, encoded)
}

// ReadStatus returns the status in a response. It returns nil if the responder has no healer: it is
// a standalone node or Apache Kafka, or does not lead the quorum.
func ReadStatus(r *kmsg.DescribeQuorumResponse) *Status {
	encoded, _ := wiretag.Read(&r.UnknownTags, wiretag.Healing)
	var s *Status
	if json.Unmarshal(encoded, &s) != nil {
		return nil
	}
	return s
}
