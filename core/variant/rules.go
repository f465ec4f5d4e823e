package variant

import "odradek/core/kafka"

type (
	// Offset is the position of a record in its partition, an int64. The end of a range of records,
	// such as a log or its committed part, is the offset after the last one.
	Offset = kafka.Offset
	// BrokerID is a broker's node.id, an int32.
	BrokerID = kafka.BrokerID
	// LeaderEpoch is an int32 that increases with each change of a partition's leader.
	LeaderEpoch = kafka.LeaderEpoch
)

// The values for "none", which are -1.
const (
	NoOffset      Offset      = kafka.NoOffset
	NoBroker      BrokerID    = kafka.NoBroker
	NoLeaderEpoch LeaderEpoch = kafka.NoLeaderEpoch
)

// Rules replaces decisions of every node in a cluster. A zero field keeps Kafka's rule.
type Rules struct {
	// Follow returns the offset, from 0 to logEnd, to which a replica truncates when it starts to
	// follow in a new leader epoch, or after a restart. Kafka keeps the whole log.
	Follow func(highWatermark, logEnd Offset) Offset
	// Match returns the offset, from 0 to Fetch.LogEnd, up to which a leader takes a reader's log to
	// equal its own. A follower truncates the rest. Kafka compares leader epochs until they agree
	// (KIP-101, KIP-279).
	Match func(Fetch) Offset
	// Commit returns a leader's high watermark, which is at most the highest offset in the Progress.
	// The leader keeps it from decreasing and from passing its own flushed offset, so NoOffset leaves
	// it unchanged. Kafka waits for the ISR and the ELR.
	Commit func(Progress) Offset
	// Elect chooses among the replicas of a partition without a leader, which are in the order of
	// their assignment. It returns a candidate's ID, or NoBroker to wait; choosing one that is not
	// Live also waits. It is called again for each report of a log. Kafka takes the first live ISR
	// member at once. With this rule, the choice of a replica outside the ISR makes it the only
	// member, no election is recorded as unclean, and preferred elections do nothing.
	Elect func([]Candidate) BrokerID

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
	Offset, LogEnd Offset
	// EpochEnd is where, in the leader's log, the first epoch after the reader's last one begins.
	EpochEnd Offset
}

// Progress is a leader's view of its partition.
type Progress struct {
	// EpochStart is the log end offset at which the leader was elected.
	EpochStart Offset
	// Replicas has every assigned replica, in the ISR or not, and begins with the leader.
	Replicas []Replica
}

// Replica is a leader's view of one replica.
type Replica struct {
	ID BrokerID
	// Flushed is the end of the records on the replica's disk. It is NoOffset for a follower that has
	// not fetched in this epoch.
	Flushed Offset
	// Electable is set for a member of the ISR, the proposed ISR or the ELR.
	Electable bool
}

// Candidate is the controller's view of one replica.
type Candidate struct {
	ID BrokerID
	// InSync is set for a member of the ISR, and Live if the broker is able to lead.
	InSync, Live bool
	// Reported is set once a live replica has stopped fetching, and has described its log. Until
	// then, the next two fields have no meaning.
	Reported bool
	// LastEpoch is the leader epoch of the last record, or NoLeaderEpoch.
	LastEpoch LeaderEpoch
	// LogEnd is the end of the log.
	LogEnd Offset
}
