package quorum

import (
	"odradek/controller/raft"
	"odradek/core/kafka"
)

// HasLeader reports whether this node leads the quorum or is in contact with its leader.
func (q *Quorum) HasLeader() bool { return q.node.HasLeader(q.World.Loop.Now()) }

// logElection logs a change of the durable election state.
func (q *Quorum) logElection(before raft.State) {
	log, now := q.World.Log, q.node.State()
	switch {
	case now.Epoch == before.Epoch && now.Leader == before.Leader:
	case now.Leader != kafka.NoBroker:
		log.Info("quorum leader elected", "leader", now.Leader, "epoch", now.Epoch)
	case now.Epoch != before.Epoch:
		log.Info("quorum election started", "epoch", now.Epoch, "role", q.node.Role())
	}
}
