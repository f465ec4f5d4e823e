package quorum

import (
	"fmt"
	"time"

	"odradek/controller/raft"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/peer"
	"odradek/core/task"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// On a slow link one batch or snapshot chunk can take longer than the fetch timeout. Both ends
// therefore treat the progress of a transfer as a sign of life. Otherwise an election would abort
// the transfer, and every retry would end the same way.

// watchedBytesMin is the smallest response whose transfer the leader watches.
const watchedBytesMin = 8 << 10

func (q *Quorum) progressInterval() time.Duration {
	return kafka.Milliseconds(q.Cluster.FetchMs) / 6
}

// dial creates the client for another voter.
func (q *Quorum) dial(id kafka.BrokerID, at env.Address) *peer.Peer {
	p := q.NewPeer(at, fmt.Sprintf("quorum-%d", q.Self.ID)).ExpectLazily(q.ClusterID, id)
	p.ProgressInterval = q.progressInterval()
	p.OnProgress = func() {
		if q.Leader() == id {
			q.events.Put(&raft.SnapshotPart{Peer: raft.Voter{ID: id}, Epoch: q.Epoch()})
		}
	}
	return p
}

// WatchTransfer is called just before a Fetch or FetchSnapshot response is sent over conn. As long
// as the transfer makes progress, the leader treats the receiving voter as if it were still
// fetching.
func (q *Quorum) WatchTransfer(conn env.Conn, to kafka.BrokerID, response kmsg.Response) {
	before := payloadBytes(response)
	if before < watchedBytesMin {
		return
	}
	progress := &raft.SnapshotPart{Peer: q.voter(int32(to), q.DirectoryHeard(to)), Epoch: q.Epoch()}
	q.World.Loop.SpawnUrgent("watch a transfer of metadata", func(t *task.Task) {
		timeout := kafka.Milliseconds(q.Cluster.FetchMs)
		for moved := t.Now(); t.Now().Since(moved) < timeout; {
			t.Sleep(q.progressInterval())
			left, _ := conn.InTransit()
			if left == 0 {
				return
			}
			if left < before {
				before, moved = left, t.Now()
				q.events.Put(progress)
			}
		}
	})
}

// payloadBytes returns the size of the records or snapshot chunk in one of this node's responses.
func payloadBytes(response kmsg.Response) int64 {
	if r, ok := response.(*kmsg.FetchResponse); ok && len(r.Topics) > 0 {
		return int64(len(r.Topics[0].Partitions[0].RecordBatches))
	}
	if r, ok := response.(*kmsg.FetchSnapshotResponse); ok && len(r.Topics) > 0 {
		return int64(len(r.Topics[0].Partitions[0].Bytes))
	}
	return 0
}
