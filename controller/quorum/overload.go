package quorum

import (
	"time"

	"odradek/controller/raft"
	"odradek/core/kafka"
	"odradek/core/task"
)

// Two rules keep a slow node from causing an election. A tick is a quarter of the fetch timeout.
//   - A stall of this node counts as at most one tick against the fetch timeout.
//   - A follower that waits for its disk repeats its last Fetch every tick. The repeated request
//     reports no new offset, and the records in its response are discarded.
const (
	ticksPerFetchTimeout = 4
	// keepAlivesMax limits the repetitions of one Fetch. A disk that takes longer is hung, and its
	// node must stop counting towards the leader's majority.
	keepAlivesMax = 30 * ticksPerFetchTimeout
)

// tick returns the longest interval between two steps of a node that is not stalled.
func (q *Quorum) tick() time.Duration {
	return kafka.Milliseconds(q.Cluster.FetchMs) / ticksPerFetchTimeout
}

// discountStall excludes a local stall from the node's timeouts. It runs before each step.
func (q *Quorum) discountStall(now kafka.Instant) {
	if stall := now.Since(q.stepped) - q.tick(); stall > 0 {
		q.node.ExtendTimeouts(stall)
	}
	q.stepped = now
}

// keepAlive repeats the Fetch whose response is about to be stored, until q.flushing changes. It
// has its own task, because the quorum's task may be waiting for journal space.
func (q *Quorum) keepAlive() {
	repeated := &raft.Fetch{Epoch: q.Epoch(), From: q.node.Fetcher(), Last: raftLog{q}.Durable(),
		HighWatermark: q.HighWatermark()}
	q.flushing = repeated
	leader := q.Leader()
	q.World.Loop.SpawnUrgent("repeat a metadata fetch", func(t *task.Task) {
		for range keepAlivesMax {
			t.Sleep(q.tick())
			to := q.contact(leader)
			if q.flushing != repeated || q.Epoch() != repeated.Epoch || q.stopped || to == nil {
				return
			}
			q.World.Trace.Sometimes("quorum: a follower repeats a fetch while it flushes", true)
			response, err := q.exchangeWithin(t, to, &raft.Send{To: leader, Request: repeated},
				t.Now().Plus(responseGrace))
			if err == nil && response.Code == kafka.None {
				q.events.Put(&raft.SnapshotPart{Peer: raft.Voter{ID: leader}, Epoch: repeated.Epoch})
			}
		}
	})
}
