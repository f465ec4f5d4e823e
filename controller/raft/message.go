package raft

import (
	"time"

	"odradek/core/kafka"
)

// Voter names a voter: a node, and the log directory that holds its log. A node whose disk was
// replaced is another voter. Directory is zero where only the settings say who votes.
type Voter struct {
	ID        kafka.BrokerID
	Directory kafka.TopicID
}

// Is reports whether two names may mean the same voter: a name without a directory means whoever
// has the id, as where the settings say who votes.
func (v Voter) Is(other Voter) bool {
	var none kafka.TopicID
	return v.ID == other.ID && (v.Directory == other.Directory || v.Directory == none ||
		other.Directory == none)
}

// NoVoter is nobody.
func NoVoter() Voter { return Voter{ID: kafka.NoBroker} }

// Position is an offset and the epoch of the record before it: the end of a log, or of a
// snapshot.
type Position struct {
	Epoch kafka.LeaderEpoch
	End   kafka.Offset
}

// before reports whether a log that ends here may lack committed records that one which ends at q
// has.
func (p Position) before(q Position) bool {
	return p.Epoch < q.Epoch || p.Epoch == q.Epoch && p.End < q.End
}

// Request is one of Vote, Begin, End and Fetch.
type Request interface{ epoch() kafka.LeaderEpoch }

// Vote asks for a vote, or with Pre whether there would be one.
type Vote struct {
	Epoch     kafka.LeaderEpoch
	Candidate Voter
	// Last is where the candidate's log ends.
	Last Position
	Pre  bool
}

// Begin tells a voter who leads an epoch, as long as it does not fetch.
type Begin struct {
	Epoch  kafka.LeaderEpoch
	Leader kafka.BrokerID
}

// End tells a voter that the leader of an epoch gives up. The first of the successors should
// try at once, the others later.
type End struct {
	Epoch      kafka.LeaderEpoch
	Leader     kafka.BrokerID
	Successors []kafka.BrokerID
}

// Fetch asks for the records behind the end of a log that is on disk.
type Fetch struct {
	Epoch kafka.LeaderEpoch
	From  Voter
	// Last is where that log ends.
	Last Position
	// HighWatermark is what the follower knows of it, or NoOffset. Before Fetch version 18 it is
	// math.MaxInt64, and the leader goes by what it has sent.
	HighWatermark kafka.Offset
	// MaxWait is how long the leader may wait for something to tell.
	MaxWait time.Duration
}

func (q *Vote) epoch() kafka.LeaderEpoch  { return q.Epoch }
func (q *Begin) epoch() kafka.LeaderEpoch { return q.Epoch }
func (q *End) epoch() kafka.LeaderEpoch   { return q.Epoch }
func (q *Fetch) epoch() kafka.LeaderEpoch { return q.Epoch }

// Answer is the answer to any request. Every answer says which epoch it is, and who leads it.
type Answer struct {
	Code   kafka.ErrorCode
	Epoch  kafka.LeaderEpoch
	Leader kafka.BrokerID
	// Granted is the answer to a Vote.
	Granted bool
	// What follows answers a Fetch. Diverging says where the logs part: the follower truncates to
	// it and asks again. Snapshot says that the records are not there any more. Otherwise there are
	// the records from the follower's end to End, whose epochs Batches tells.
	Diverging, Snapshot *Position
	Batches             []Position
	// Records are the bytes of the batches, at which the kernel does not look.
	Records       []byte
	HighWatermark kafka.Offset
}
