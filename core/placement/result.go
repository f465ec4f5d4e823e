package placement

import "odradek/core/kafka"

// Reason is the goal that a move serves. The values appear in JSON, metrics and the metadata log.
type Reason string

// The reasons, in order of priority.
const (
	ForReplication Reason = "replication"
	ForRacks       Reason = "racks"
	ForDisk        Reason = "disk"
	ForReturn      Reason = "return"
	ForSpread      Reason = "spread"
	ForBytes       Reason = "bytes"
	ForLeaders     Reason = "leaders"
)

// Reasons returns all reasons, in order of priority.
func Reasons() []Reason {
	return []Reason{ForReplication, ForRacks, ForDisk, ForReturn, ForSpread, ForBytes, ForLeaders}
}

// Result is a plan.
type Result struct {
	// Moves has at most one entry for each partition, ordered by the priority of their reasons, and
	// then largest first.
	Moves     []Move
	Obstacles []Obstacle
	// Brokers is in the order of Cluster.Brokers.
	Brokers []BrokerChange
}

// Move is the new assignment of one partition.
type Move struct {
	// Partition is an index of Cluster.Partitions.
	Partition int
	// To is never shorter than the current replicas. It equals them for a move between directories.
	To []kafka.BrokerID
	// Dirs has an entry for each of To: the directory that receives the replica, or NoDir if the
	// replica stays where it is or the broker's directories are unknown.
	Dirs []int
	// Reason is the most important goal that the move serves.
	Reason Reason
}

// Cause is why a goal cannot be met.
type Cause int8

// The causes.
const (
	// NoBroker means that every Open broker has a replica already, or is to be avoided.
	NoBroker Cause = iota
	// NoSpace means that the suitable brokers lack disk space, or have reached ReplicasMax.
	NoSpace
	// IsPinned means that only a move of a Pinned partition would help.
	IsPinned
)

// Obstacle is a goal within the scope that the plan does not meet: ForReplication or ForRacks for a
// partition, or ForDisk for a directory that stays above HighPercent. A partition has no rack
// obstacle if it is in every rack that has an Open broker.
type Obstacle struct {
	Goal  Reason
	Cause Cause
	// Partition is an index of Cluster.Partitions, or -1.
	Partition int
	// Broker and Dir are set for ForDisk.
	Broker kafka.BrokerID
	Dir    int
}

// BrokerChange is a broker's load before and after a plan.
type BrokerChange struct {
	ID     kafka.BrokerID `json:"id"`
	Rack   string         `json:"rack"`
	Before Load           `json:"before"`
	After  Load           `json:"after"`
}

// Load is what a broker holds.
type Load struct {
	Replicas int   `json:"replicas"`
	Leaders  int   `json:"leaders"`
	Bytes    int64 `json:"bytes"`
	// DiskPercent is the usage of the fullest directory, or -1 if it is unknown.
	DiskPercent int `json:"diskPercent"`
}
