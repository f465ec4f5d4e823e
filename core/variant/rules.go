package variant

import "odradek/core/kafka"

// Rules replaces decisions of every node in a cluster. A zero field keeps Kafka's rule.
type Rules struct {
	// Follow returns the offset to which a replica truncates when it starts to follow in a new leader
	// epoch, or after a restart. Kafka keeps the whole log.
	Follow func(highWatermark, logEnd kafka.Offset) kafka.Offset
	// Match returns the offset up to which a leader takes a reader's log to equal its own. A follower
	// truncates the rest. Kafka compares leader epochs until they agree (KIP-101, KIP-279).
	Match func(Fetch) kafka.Offset
	// Commit returns a leader's high watermark, which the leader keeps from decreasing and from
	// passing its own flushed offset. Kafka waits for the ISR and the ELR.
	Commit func(Progress) kafka.Offset
	// Elect chooses among the replicas of a partition without a leader, or returns NoBroker to wait.
	// It is called again for each report of a log. Kafka takes the first live ISR member at once.
	Elect func([]Candidate) kafka.BrokerID

	// MatchOnce lets a follower truncate at its leader's request only once in each leader epoch.
	MatchOnce bool
	// TrustRestarts treats every restart as clean, and NoELR keeps the ELR empty (KIP-966).
	TrustRestarts, NoELR bool
	// NoPreVote starts an election of the quorum as soon as a timeout expires (KIP-996).
	NoPreVote bool
}

// Get returns the rules, which are all zero if r is nil.
func (r *Rules) Get() Rules {
	if r == nil {
		return Rules{}
	}
	return *r
}

// Fetch describes a reader's log, and the leader's.
type Fetch struct {
	// Offset is the end of the reader's log, and LogEnd that of the leader's.
	Offset, LogEnd kafka.Offset
	// EpochEnd is where, in the leader's log, the first epoch after the reader's last one begins.
	EpochEnd kafka.Offset
}

// Progress is a leader's view of its partition.
type Progress struct {
	// EpochStart is the log end offset at which the leader was elected.
	EpochStart kafka.Offset
	// Replicas begins with the leader.
	Replicas []Replica
}

// Replica is a leader's view of one replica.
type Replica struct {
	ID kafka.BrokerID
	// Flushed is NoOffset for a follower that has not fetched in this epoch.
	Flushed kafka.Offset
	// Electable is set for a member of the ISR, the proposed ISR or the ELR.
	Electable bool
}

// Candidate is the controller's view of one replica.
type Candidate struct {
	ID           kafka.BrokerID
	InSync, Live bool
	// Reported is set once a live replica has stopped fetching, and has described its log.
	Reported  bool
	LastEpoch kafka.LeaderEpoch
	LogEnd    kafka.Offset
}
