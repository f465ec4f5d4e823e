package quorum

import (
	"odradek/controller/raft"
	"odradek/core/kafka"
)

// raftLog adapts the metadata log to raft.Log.
type raftLog struct{ q *Quorum }

// Start implements raft.Log.
func (l raftLog) Start() kafka.Offset { return l.q.Log.LogStartOffset() }

// End implements raft.Log.
func (l raftLog) End() kafka.Offset { return l.q.Log.LogEndOffset() }

// Snapshot implements raft.Log.
func (l raftLog) Snapshot() raft.Position { return l.q.Machine.Snapshot() }

// Durable implements raft.Log. An empty log takes its last epoch from the snapshot.
func (l raftLog) Durable() raft.Position {
	end := l.q.Log.FlushedEndOffset()
	if snapshot := l.Snapshot(); end <= l.q.Log.LogStartOffset() && snapshot.End > 0 {
		return raft.Position{Epoch: snapshot.Epoch, End: end}
	}
	if end == 0 {
		return raft.Position{}
	}
	return raft.Position{Epoch: max(l.q.Log.EpochAt(end-1), 0), End: end}
}

// EndOf implements raft.Log.
func (l raftLog) EndOf(epoch kafka.LeaderEpoch) (kafka.LeaderEpoch, kafka.Offset) {
	if last := l.q.Log.LastLeaderEpoch(); epoch >= last {
		if last == kafka.NoLeaderEpoch {
			return kafka.NoLeaderEpoch, kafka.NoOffset
		}
		return last, l.End()
	}
	known, end := l.q.Log.EndOffsetForEpoch(epoch)
	if end <= l.Start() {
		return kafka.NoLeaderEpoch, kafka.NoOffset
	}
	return known, end
}
