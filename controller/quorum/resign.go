package quorum

import "odradek/controller/raft"

// Resign ends this node's leadership, if it is the leader. It remains a voter.
func (q *Quorum) Resign() { q.events.Put(raft.Resign{}) }

// OutOfSpace reports whether the quorum waits for disk space. It receives no metadata meanwhile.
func (q *Quorum) OutOfSpace() bool { return q.outOfSpace }
