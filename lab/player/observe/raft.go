package observe

import (
	"reflect"
	"strings"
	"time"

	"odradek/controller/quorum"
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/record"
)

// raftEntriesShown limits the entries of a RaftState.
const raftEntriesShown = 24

// RaftState is a voter's election timer and the end of its metadata log.
type RaftState struct {
	Node string `json:"node"`
	// Timer is nil for a leader, and for a node that is down.
	Timer   *Timer      `json:"timer"`
	Entries []RaftEntry `json:"entries"`
}

// Timer is a running election timer.
type Timer struct {
	SetAt    time.Duration `json:"set_at_ns"`
	Deadline time.Duration `json:"deadline_ns"`
}

// RaftEntry is a record of the metadata log.
type RaftEntry struct {
	Offset int64 `json:"offset"`
	Epoch  int32 `json:"epoch"`
	// Type is a name such as PartitionChange. It is "" if the segments lack the record, which those of
	// a node that is down may.
	Type string `json:"type"`
}

// RaftStates returns the state of each voter, in the order of Quorum.Voters. It reads their logs.
func (o *Observer) RaftStates() []RaftState {
	states := []RaftState{}
	for _, n := range o.nodes {
		if !n.isVoter {
			continue
		}
		state := RaftState{Node: n.Name(), Entries: n.raftEntries()}
		if n.runsQuorum() && n.deadline != kafka.Never {
			state.Timer = new(n.timer)
		}
		states = append(states, state)
	}
	return states
}

func (o *Observer) sampleRaft(n *nodeView, q *quorum.Quorum) {
	n.metadataLog = q.Log
	deadline := q.ElectionDeadline()
	if deadline == n.deadline {
		return
	}
	n.deadline = deadline
	if deadline != kafka.Never {
		// Each process's clock has its own origin.
		now := time.Duration(o.world.Now())
		n.timer = Timer{SetAt: now, Deadline: now + deadline.Since(q.World.Loop.Now())}
	}
}

// runsQuorum reports whether the last sample is that of a running process.
func (n *nodeView) runsQuorum() bool {
	return n.Up() && n.Quorum() != nil && n.Quorum().Log == n.metadataLog
}

func (n *nodeView) raftEntries() []RaftEntry {
	entries := []RaftEntry{}
	if n.metadataLog == nil {
		return entries
	}
	end := kafka.Offset(n.voter.LogEndOffset)
	start := max(n.metadataLog.LogStartOffset(), end-raftEntriesShown)
	for offset := start; offset < end; offset++ {
		epoch := n.metadataLog.EpochAt(offset)
		entries = append(entries, RaftEntry{Offset: int64(offset), Epoch: int32(epoch)})
	}
	var unwritten []byte
	if n.runsQuorum() {
		unwritten = n.metadataLog.Unwritten()
	}
	reader := segmentReader{node: n.Node, dir: n.metadataLog.Dir(), next: start}
	for _, b := range reader.read(end, unwritten) {
		for records := b.Records(batch.Limits{}); records.Next(); {
			r := records.Record()
			if offset := b.Offset(r); offset >= start {
				entries[offset-start].Type = metadataType(b, r)
			}
		}
	}
	return entries
}

func metadataType(b batch.Batch, r batch.Record) string {
	var parsed any
	var err error
	if b.IsControl() {
		parsed, err = record.ParseControl(r.Key, r.Value)
	} else {
		parsed, err = record.Parse(r.Value)
	}
	if err != nil {
		return ""
	}
	return strings.TrimSuffix(reflect.TypeOf(parsed).Elem().Name(), "Record")
}
