package raft

import (
	"time"

	"odradek/core/kafka"
)

// Voter identifies a voter by node ID and directory ID, so a node whose disk was replaced is a
// different voter. Directory is zero in a static quorum.
type Voter struct {
	ID        kafka.BrokerID
	Directory kafka.TopicID
}

// Is reports whether v and other may be the same voter. A zero Directory matches any directory.
func (v Voter) Is(other Voter) bool {
	var none kafka.TopicID
	return v.ID == other.ID && (v.Directory == other.Directory || v.Directory == none ||
		other.Directory == none)
}

// NoVoter returns the value that stands for no voter.
func NoVoter() Voter { return Voter{ID: kafka.NoBroker} }

// Position is the end of a log or snapshot: an offset, and the epoch of the record before it.
type Position struct {
	Epoch kafka.LeaderEpoch
	End   kafka.Offset
}

// before reports whether a log that ends at p is less up to date than one that ends at q.
func (p Position) before(q Position) bool {
	return p.Epoch < q.Epoch || p.Epoch == q.Epoch && p.End < q.End
}

// Request is one of Vote, Begin, End and Fetch.
type Request interface{ epoch() kafka.LeaderEpoch }

// Vote requests a vote, or a pre-vote if Pre is set.
type Vote struct {
	Epoch     kafka.LeaderEpoch
	Candidate Voter
	// Last is the end of the candidate's log.
	Last Position
	Pre  bool
	// Static is set in a received request if the candidate's log has no voter set.
	Static bool
}

// Begin (BeginQuorumEpoch) announces the leader to a voter that is not fetching.
type Begin struct {
	Epoch  kafka.LeaderEpoch
	Leader kafka.BrokerID
}

// End (EndQuorumEpoch) announces that the leader has resigned. The first successor should start an
// election at once, and the others after a delay.
type End struct {
	Epoch      kafka.LeaderEpoch
	Leader     kafka.BrokerID
	Successors []kafka.BrokerID
}

// Fetch requests the records after the end of the sender's durable log.
type Fetch struct {
	Epoch kafka.LeaderEpoch
	From  Voter
	// Last is the end of the sender's durable log.
	Last Position
	// HighWatermark is the follower's high watermark, or NoOffset. Fetch versions before 18 lack the
	// field, and decode as math.MaxInt64. The leader then uses the value that it last sent to this
	// follower.
	HighWatermark kafka.Offset
	// MaxWait is how long the leader may park the request.
	MaxWait time.Duration
}

func (q *Vote) epoch() kafka.LeaderEpoch  { return q.Epoch }
func (q *Begin) epoch() kafka.LeaderEpoch { return q.Epoch }
func (q *End) epoch() kafka.LeaderEpoch   { return q.Epoch }
func (q *Fetch) epoch() kafka.LeaderEpoch { return q.Epoch }

// Response is the response to any request. It always carries the sender's epoch and leader.
type Response struct {
	Code   kafka.ErrorCode
	Epoch  kafka.LeaderEpoch
	Leader kafka.BrokerID
	// Granted is the result of a Vote.
	Granted bool
	// The remaining fields are for Fetch. If Diverging is set, the follower truncates its log and
	// fetches again. If Snapshot is set, the leader has deleted the requested records. Otherwise
	// Batches has the epoch and end offset of each returned batch.
	Diverging, Snapshot *Position
	Batches             []Position
	// Records holds the encoded batches, which this package does not interpret.
	Records       []byte
	HighWatermark kafka.Offset
}
