package raft

import (
	"odradek/core/kafka"
)

// Event is an input to Step: RequestReceived, ResponseReceived, Failed, Flushed, Appended,
// VotersAppended, SnapshotPart, Change, Resign, or nil if only time has passed.
type Event interface{ event() }

// RequestReceived delivers a request. Tag identifies it in the Reply.
type RequestReceived struct {
	Request Request
	Tag     int
}

// ResponseReceived delivers the response to a request.
type ResponseReceived struct {
	From     kafka.BrokerID
	Request  Request
	Response *Response
}

// Failed reports that a request will get no response. Refused is set if the connection was refused,
// which means that the peer's process is not running.
type Failed struct {
	To      kafka.BrokerID
	Request Request
	Refused bool
}

// Flushed reports that more of the log is on disk.
type Flushed struct{}

// Appended reports that the caller has appended records as the leader of Epoch.
type Appended struct{ Epoch kafka.LeaderEpoch }

// Resign makes a leader step down, because the node is stopping or cannot continue.
type Resign struct{}

// VotersAppended reports a KRaftVoters record in the log, or in the snapshot that the log starts
// from. The voter set takes effect immediately, even if it is not committed.
type VotersAppended struct {
	At     kafka.Offset
	Voters []Voter
}

// SnapshotPart reports that a snapshot chunk was sent to or received from a peer. It resets the
// fetch timeout on both sides, because a large snapshot takes longer than that timeout.
type SnapshotPart struct {
	Peer  Voter
	Epoch kafka.LeaderEpoch
}

// Change makes a leader add a voter, remove one, or rewrite the voter set because a voter's details
// have changed. Tag identifies the Reply, which follows the commit of the change.
type Change struct {
	Tag                 int
	Add, Remove, Update Voter
}

func (*RequestReceived) event()  {}
func (*ResponseReceived) event() {}
func (*Failed) event()           {}
func (Flushed) event()           {}
func (Appended) event()          {}
func (*VotersAppended) event()   {}
func (*SnapshotPart) event()     {}
func (*Change) event()           {}
func (Resign) event()            {}

// Effect is an action for the caller: Save, Truncate, Store, Install, Send, Reply, Reject, Lead,
// AppendVoters, Cede or Commit. The caller performs effects in order. A message must wait until all
// earlier Saves are on disk; other effects need not wait.
type Effect interface{ effect() }

// Save makes the state durable.
type Save struct{ State State }

// Truncate truncates the log to an offset. As with Store and Install, the caller must deliver
// Flushed once the change is on disk.
type Truncate struct{ To kafka.Offset }

// Store appends the records of a Fetch response to the log.
type Store struct{ Response *Response }

// Install downloads the leader's snapshot and replaces the log with it. The node may emit Install
// again while the download is still running.
type Install struct {
	Leader   kafka.BrokerID
	Snapshot Position
}

// Send sends a request to a voter.
type Send struct {
	To      kafka.BrokerID
	Request Request
}

// Reply responds to a request. For a Fetch response without Diverging, Snapshot or an error, the
// caller adds as many records from the fetch offset as fit.
type Reply struct {
	Tag      int
	Response *Response
}

// Reject reports that the leader's response contradicts this node's log and was not applied.
type Reject struct {
	Leader kafka.BrokerID
	Reason string
}

// Lead reports that the node has become the leader. The caller must append a LeaderChange record.
type Lead struct{ Epoch kafka.LeaderEpoch }

// AppendVoters makes the caller append a KRaftVoters record, then deliver VotersAppended and
// Appended.
type AppendVoters struct{ Voters []Voter }

// Cede reports that the node is no longer the leader. A later leader may truncate the uncommitted
// records that this node appended.
type Cede struct{ Epoch kafka.LeaderEpoch }

// Commit reports a new high watermark.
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
