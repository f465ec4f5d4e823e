package quorum

import "odradek/controller/raft"

// Resign ends this node's leadership, if it is the leader. It remains a voter.
func (q *Quorum) Resign() { q.events.Put(raft.Resign{}) }
