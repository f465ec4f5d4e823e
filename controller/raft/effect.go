package raft

import (
	"odradek/core/kafka"
)

// Event is what has happened: one of Asked, Answered, Failed, Flushed, Appended, VotersAppended,
// SnapshotPart, Change, Resign, or nil when time has passed.
type Event interface{ event() }

// Asked: a request has come. Tag names it in the Reply.
type Asked struct {
	Request Request
	Tag     int
}

// Answered: the answer to a request has come.
type Answered struct {
	From    kafka.BrokerID
	Request Request
	Answer  *Answer
}

// Failed: a request has no answer, and will have none. Refused says that nobody listens there: the
// process has ended, or not begun.
type Failed struct {
	To      kafka.BrokerID
	Request Request
	Refused bool
}

// Flushed: more of the log is on disk.
type Flushed struct{}

// Appended: whoever uses the log has appended records, as the leader of Epoch.
type Appended struct{ Epoch kafka.LeaderEpoch }

// Resign asks a leader to give up: the node is to stop, or cannot go on.
type Resign struct{}

// VotersAppended: the log has a KRaftVoters record at an offset, or began with a snapshot that has
// one. It holds from then on, committed or not.
type VotersAppended struct {
	At     kafka.Offset
	Voters []Voter
}

// SnapshotPart: a part of a snapshot was given to a peer, or has come from one, in an epoch. It
// counts as a Fetch does, on both sides: a large snapshot takes longer than they wait for one.
type SnapshotPart struct {
	Peer  Voter
	Epoch kafka.LeaderEpoch
}

// Change asks a leader to add a voter, to remove one, or to write the voters down again as
// something else about one has changed. Tag names it in the Reply, which comes when the change is
// committed.
type Change struct {
	Tag                 int
	Add, Remove, Update Voter
}

func (*Asked) event()          {}
func (*Answered) event()       {}
func (*Failed) event()         {}
func (Flushed) event()         {}
func (Appended) event()        {}
func (*VotersAppended) event() {}
func (*SnapshotPart) event()   {}
func (*Change) event()         {}
func (Resign) event()          {}

// Effect is something to do: one of Save, Truncate, Store, Install, Send, Reply, Reject, Lead,
// AppendVoters, Cede and Commit. Effects are carried out in order. What is sent has to wait until
// a Save before it is on disk; everything else goes on meanwhile.
type Effect interface{ effect() }

// Save makes the state durable.
type Save struct{ State State }

// Truncate cuts the log off at an offset. As with Store and Install, Flushed has to follow when
// the change is on disk.
type Truncate struct{ To kafka.Offset }

// Store appends the records of an answer to a Fetch to the log.
type Store struct{ Answer *Answer }

// Install replaces the log by a snapshot of the leader's, which has to be fetched first. It may
// come again before that is done.
type Install struct {
	Leader   kafka.BrokerID
	Snapshot Position
}

// Send sends a request to a voter.
type Send struct {
	To      kafka.BrokerID
	Request Request
}

// Reply answers a request. An answer to a Fetch that has neither Diverging nor Snapshot nor an
// error gets the records from the asked offset on, as many as fit.
type Reply struct {
	Tag    int
	Answer *Answer
}

// Reject reports that a response of the leader contradicts this node's log and was not applied.
type Reject struct {
	Leader kafka.BrokerID
	Reason string
}

// Lead: the node leads an epoch. It begins with a LeaderChange record, which is to be appended now.
type Lead struct{ Epoch kafka.LeaderEpoch }

// AppendVoters: a KRaftVoters record is to be appended now, and VotersAppended and Appended told.
type AppendVoters struct{ Voters []Voter }

// Cede: the node does not lead any more. What it has appended may be truncated.
type Cede struct{ Epoch kafka.LeaderEpoch }

// Commit: the log is committed up to the high watermark.
type Commit struct{ HighWatermark kafka.Offset }

func (*Save) effect()         {}
func (*Truncate) effect()     {}
func (*Store) effect()        {}
func (*Install) effect()      {}
func (*Send) effect()         {}
func (*Reply) effect()        {}
func (*Reject) effect()       {}
func (*Lead) effect()         {}
func (*AppendVoters) effect() {}
func (*Cede) effect()         {}
func (*Commit) effect()       {}
