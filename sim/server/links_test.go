package server_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
	"odradek/replica"
	"odradek/sim/client"
	"odradek/sim/server"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// linkTest is an idle cluster with one partition. head leads the partition, controller leads the
// quorum, and follower leads neither.
type linkTest struct {
	*ordersCluster
	head, follower, controller *server.Node
}

const floodBatchBytes = 32 << 10

func newLinkTest(t *testing.T) *linkTest {
	l := &linkTest{ordersCluster: newCluster(t, 1, false)}
	l.await("a first record", func() bool { return len(l.acknowledged) > 10 })
	l.end()
	at := slices.Index(l.nodes, l.cluster.Controller())
	l.controller, l.head, l.follower = l.nodes[at], l.nodes[(at+1)%3], l.nodes[(at+2)%3]
	q := creation("bulk", int32(l.head.ID), int32(l.follower.ID), int32(l.controller.ID))
	l.topic.Topic = l.call(l.head, q).(*kmsg.CreateTopicsResponse).Topics[0].TopicID
	l.world.RunFor(time.Second)
	return l
}

// spawn runs a client that is connected to the partition's leader.
func (l *linkTest) spawn(run func(*task.Task, *env.World, *client.Conn)) {
	l.rig.spawn(func(on *task.Task, w *env.World, of *client.Client) {
		of.Any(on)
		run(on, w, mustConnect(func() *client.Conn { return of.Broker(on, l.head.ID) }))
		on.Sleep(time.Hour) // keep the connection open for requests in flight
	})
}

// flood sends batches of one record without waiting for responses.
func (l *linkTest) flood(acks int16, batches int) {
	l.spawn(func(_ *task.Task, w *env.World, to *client.Conn) {
		records, _ := new(client.Builder).Build(client.Origin{Client: 2}, client.Shape{Records: 1,
			ValueBytes: floodBatchBytes, Timestamp: w.Clock.Wall()}, client.Anonymous())
		q := &kmsg.ProduceRequest{Version: 9, Acks: acks, TimeoutMillis: 30_000,
			Topics: []kmsg.ProduceRequestTopic{{Topic: "bulk",
				Partitions: []kmsg.ProduceRequestTopicPartition{{Records: records}}}}}
		for range batches {
			to.Send(q, acks != 0)
		}
	})
}

func (l *linkTest) replica() *replica.Replica { return l.head.Replica("bulk", 0) }

func (l *linkTest) limitAll(bytesPerSecond int64) {
	for i, n := range l.nodes {
		l.world.LimitBandwidth(n.Node, l.nodes[(i+1)%3].Node, bytesPerSecond)
	}
}

func TestFollowerCatchesUpOverASlowLink(t *testing.T) {
	suite.LongOnly(t)
	l := newLinkTest(t)
	l.follower.KeepDown()
	l.follower.Kill()
	l.flood(-1, 48)
	l.await("the backlog", func() bool { return l.replica().HighWatermark() == 48 })
	l.limitAll(4 * floodBatchBytes)
	l.follower.ComeBack()
	l.await("a full ISR", func() bool { return len(l.replica().ISR()) == 3 })
}

// The follower appends most of one large response while it arrives, but cannot flush it.
func TestStreamedRecordsAreReportedOnlyOnceFlushed(t *testing.T) {
	suite.LongOnly(t)
	l := newLinkTest(t)
	l.follower.KeepDown()
	l.follower.Kill()
	large := config.Entry{Name: config.ReplicaFetchBytes, Value: "4000000"}
	suite.NoError(t, l.follower.AddFlags(large))
	l.flood(-1, 96)
	l.await("the backlog", func() bool { return l.replica().HighWatermark() == 96 })
	l.limitAll(256 * floodBatchBytes)
	l.follower.ComeBack()
	l.await("the replica", func() bool { return l.follower.Replica("bulk", 0) != nil })
	copied := l.follower.Replica("bulk", 0).Log
	// The leader limits its first response to 1 MiB, which is too little to be appended early.
	l.await("an early append", func() bool { return copied.LogEndOffset() > 32 })
	l.follower.Disk().Stall()
	l.world.RunFor(time.Second)
	_, reported, _ := l.replica().FollowerLog(l.follower.ID)
	flushed := copied.FlushedEndOffset()
	if reported > flushed || flushed == copied.LogEndOffset() {
		t.Errorf("the follower reports %d, and has flushed %d of %d", reported, flushed,
			copied.LogEndOffset())
	}
	l.follower.Disk().Resume()
}

func TestBackpressureKeepsFollowersInTheISR(t *testing.T) {
	suite.LongOnly(t)
	for _, acks := range []int16{-1, 0, 1} {
		l := newLinkTest(t)
		l.limitAll(4 * floodBatchBytes)
		l.flood(acks, 180)
		r := l.replica()
		l.await("all records", func() bool {
			if backlog := r.Log.LogEndOffset() - r.HighWatermark(); len(r.ISR()) < 3 || backlog > 30 {
				t.Fatalf("acks=%d: ISR %v, %d batches unreplicated", acks, r.ISR(), backlog)
			}
			return r.HighWatermark() == 180
		})
	}
}

// The follower keeps its session with the controller, so only the partition leader can remove it
// from the ISR.
func TestStuckFollowerLeavesTheISROnTime(t *testing.T) {
	l := newLinkTest(t)
	l.world.PartitionLink(l.head.Node, l.follower.Node)
	l.flood(1, 64)
	if l.world.RunFor(7 * time.Second); l.replica().Log.LogEndOffset() != 64 {
		t.Errorf("acks=1 is still held at offset %d", l.replica().Log.LogEndOffset())
	}
	if l.world.RunFor(9 * time.Second); l.replica().HighWatermark() != 64 {
		t.Errorf("the ISR is still %v", l.replica().ISR())
	}
}

// The links are so slow that one metadata batch takes several fetch timeouts to reach either
// follower. The quorum must keep its leader anyway.
func TestQuorumKeepsItsLeaderOverSlowLinks(t *testing.T) {
	l := newLinkTest(t)
	q, epoch := creation("large", int32(l.head.ID)), l.controller.Quorum().Epoch()
	q.Topics[0].Configs = []kmsg.CreateTopicsRequestTopicConfig{{
		Name:  "leader.replication.throttled.replicas",
		Value: kmsg.StringPtr("0:" + strings.Repeat("0", 30_000) + "1")}}
	l.limitAll(8 << 10)
	l.spawn(func(on *task.Task, _ *env.World, to *client.Conn) { to.Send(q, true) })
	l.await("the topic", func() bool { return l.head.Shards()[0].Metadata().Topic("large") != nil })
	if now := l.controller.Quorum().Epoch(); now != epoch {
		t.Errorf("the quorum went from epoch %d to %d", epoch, now)
	}
}

func TestClusterRecoversFromSwappedAddresses(t *testing.T) {
	suite.LongOnly(t)
	l := newLinkTest(t)
	a, b := l.follower.Node, l.controller.Node
	for _, n := range l.nodes {
		l.world.PointName(n.Node, a, b)
		l.world.PointName(n.Node, b, a)
	}
	a.Kill()
	b.Kill()
	l.world.RunFor(8 * time.Second)
	for _, n := range l.nodes {
		l.world.PointName(n.Node, a, a)
		l.world.PointName(n.Node, b, b)
	}
	l.flood(1, 1)
	l.await("replication to all nodes", func() bool {
		return l.replica().HighWatermark() == kafka.Offset(1) && len(l.replica().ISR()) == 3
	})
}
