package broker

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/replica"
)

// The leader has deleted the records that would reveal a follower's divergence. A Fetch response
// must then include the new log start offset, or the follower would apply the high watermark to its
// divergent records. The fetch therefore fails with OFFSET_NOT_AVAILABLE until the leader has
// flushed that offset.
func TestFollowerWaitsForTheLogStartFlush(t *testing.T) {
	n := newTestNode(t, 1)
	r, self := n.shard.Replica(kafka.TopicPartition{Topic: n.topic}), n.shard.ctx.Node.NodeID
	old := r.Epoch()
	r.Assign(n.Now(), replica.Assignment{Leader: self, Epoch: old + 1, Version: 1,
		Replicas: []kafka.BrokerID{self, self + 1}, ISR: []kafka.BrokerID{self}})
	n.send(0, smallBatch(7, 0)).expect("the new epoch's record", kafka.None, 0)
	n.shard.ctx.Node.Cluster = &config.Cluster{}
	if err := r.Log.DeleteRecords(1); err != nil {
		t.Fatal(err)
	}
	q, wanted := kmsg.NewPtrFetchRequest(), kmsg.NewFetchRequestTopicPartition()
	wanted.FetchOffset, wanted.LastFetchedEpoch = 1, int32(old)
	q.Version, q.ReplicaID = 12, int32(self+1)
	q.Topics = []kmsg.FetchRequestTopic{{Topic: testTopic,
		Partitions: []kmsg.FetchRequestTopicPartition{wanted}}}
	p := exchange[*kmsg.FetchResponse](n.connect(), q).Topics[0].Partitions[0]
	if kafka.ErrorCode(p.ErrorCode) != kafka.ErrOffsetNotAvailable {
		t.Errorf("before the flush: %+v", p)
	}
	n.runUntilIdle()
	p = exchange[*kmsg.FetchResponse](n.connect(), q).Topics[0].Partitions[0]
	if p.ErrorCode != 0 || p.LogStartOffset != 1 {
		t.Errorf("after the flush: %+v", p)
	}
}

// A follower's last record is of an epoch that the leader's log lacks. The logs diverge, although
// the leader's previous epoch reaches the follower's end offset. Source: KIP-279.
func TestAFollowerWithAnUnknownEpochDiverges(t *testing.T) {
	n := newTestNode(t, 1)
	n.send(0, smallBatch(7, 0)).expect("the first record", kafka.None, 0)
	r, self := n.shard.Replica(kafka.TopicPartition{Topic: n.topic}), n.shard.ctx.Node.NodeID
	old := r.Epoch()
	r.Assign(n.Now(), replica.Assignment{Leader: self, Epoch: old + 2, Version: 1,
		Replicas: []kafka.BrokerID{self, self + 1}, ISR: []kafka.BrokerID{self}})
	n.shard.ctx.Node.Cluster = &config.Cluster{}
	q, wanted := kmsg.NewPtrFetchRequest(), kmsg.NewFetchRequestTopicPartition()
	wanted.FetchOffset, wanted.LastFetchedEpoch = 1, int32(old+1)
	q.Version, q.ReplicaID = 12, int32(self+1)
	q.Topics = []kmsg.FetchRequestTopic{{Topic: testTopic,
		Partitions: []kmsg.FetchRequestTopicPartition{wanted}}}
	p := exchange[*kmsg.FetchResponse](n.connect(), q).Topics[0].Partitions[0]
	if p.DivergingEpoch.Epoch != int32(old) {
		t.Errorf("the diverging epoch is %+v, want %d", p.DivergingEpoch, old)
	}
}

// DeleteRecords waits for the followers, so a new log start offset ends their long polls.
func TestANewLogStartEndsAFollowersLongPoll(t *testing.T) {
	n := newTestNode(t, 1)
	n.send(0, smallBatch(7, 0)).expect("the first record", kafka.None, 0)
	r, self := n.shard.Replica(kafka.TopicPartition{Topic: n.topic}), n.shard.ctx.Node.NodeID
	both := []kafka.BrokerID{self, self + 1}
	r.Assign(n.Now(), replica.Assignment{Leader: self, Epoch: r.Epoch() + 1, Version: 1,
		Replicas: both, ISR: both})
	n.shard.ctx.Node.Cluster = &config.Cluster{LagMs: 60_000}
	q, wanted := kmsg.NewPtrFetchRequest(), kmsg.NewFetchRequestTopicPartition()
	wanted.FetchOffset, wanted.LogStartOffset = 1, 0
	q.Version, q.ReplicaID = 12, int32(self+1)
	q.MinBytes, q.MaxWaitMillis = 1, 500
	q.Topics = []kmsg.FetchRequestTopic{{Topic: testTopic,
		Partitions: []kmsg.FetchRequestTopicPartition{wanted}}}
	follower := n.connect()
	follower.receive(frameOf(q, q.Key()))
	n.runUntilIdle()
	if follower.responses != 0 {
		t.Fatal("the fetch does not wait")
	}
	if err := r.Log.DeleteRecords(1); err != nil {
		t.Fatal(err)
	}
	n.runUntilIdle()
	if follower.responses != 1 {
		t.Error("the fetch still waits after the log start offset has advanced")
	}
}

// ListOffsets returns the log end offset to a follower, even while the high watermark is lower. An
// Apache Kafka follower needs that offset to resume fetching.
func TestListOffsetsGivesAFollowerTheLogEndOffset(t *testing.T) {
	n := newTestNode(t, 1)
	n.send(0, smallBatch(7, 0)).expect("the first record", kafka.None, 0)
	r, self := n.shard.Replica(kafka.TopicPartition{Topic: n.topic}), n.shard.ctx.Node.NodeID
	both := []kafka.BrokerID{self, self + 1}
	r.Assign(n.Now(), replica.Assignment{Leader: self, Epoch: r.Epoch() + 1, Version: 1,
		Replicas: both, ISR: both})
	r.ResetHighWatermark()
	for from, want := range map[kafka.BrokerID]int64{self + 1: 1, kafka.NoBroker: 0} {
		q := &kmsg.ListOffsetsRequest{Version: 7, ReplicaID: int32(from),
			Topics: []kmsg.ListOffsetsRequestTopic{{Topic: testTopic,
				Partitions: []kmsg.ListOffsetsRequestTopicPartition{{CurrentLeaderEpoch: -1, Timestamp: -1}}}}}
		p := exchange[*kmsg.ListOffsetsResponse](n.connect(), q).Topics[0].Partitions[0]
		if p.Offset != want {
			t.Errorf("replica %d: %+v, want offset %d", from, p, want)
		}
	}
}
