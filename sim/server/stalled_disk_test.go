package server_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller/raft"
	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/protocol/dirstate"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
	"odradek/sim"
	"odradek/sim/client"
	"odradek/sim/disk"
	"odradek/sim/server"
)

// stallNoticed is long enough for a broker to detect a stalled disk. It is at least twice the
// default stall timeout, because an idle disk has no operation that could time out until the broker
// probes it.
const stallNoticed = 20 * time.Second

// addDataDisk gives a node two more disks, /data and /spare, and moves its replica of orders to
// /data. It returns the /data disk.
func (s *replicaSet) addDataDisk(n *server.Node) *disk.Disk {
	data, spare := n.AddDisk("/data"), n.AddDisk("/spare")
	n.LogDirs = []sim.LogDir{{Path: "/metadata", Disk: n.Disk()}, data, spare}
	s.steps(n.Kill, n.Start)
	s.call(n, &kmsg.AlterReplicaLogDirsRequest{Version: 2,
		Dirs: []kmsg.AlterReplicaLogDirsRequestDir{{Dir: "/data",
			Topics: []kmsg.AlterReplicaLogDirsRequestDirTopic{{Topic: "orders", Partitions: []int32{0}}}}}})
	s.world.RunFor(twoRebalances)
	if s.expect(s.first, 3); data.Disk.Names("orders-0") == nil {
		s.t.Fatal("the replica has not moved")
	}
	return data.Disk
}

func (s *replicaSet) expectFenced(n *server.Node, want bool) {
	s.t.Helper()
	if s.controller().Shards()[0].Metadata().Broker(n.ID).Fenced != want {
		s.t.Fatalf("node %d: fenced is not %v; readiness: %q", n.ID, want, n.NotReady())
	}
}

// expectReturn calls heal, and checks that node n recovers without a restart: n is ready, the ISR
// is full, and the preferred leader leads.
func (s *replicaSet) expectReturn(n *server.Node, heal func()) {
	s.t.Helper()
	process := n.Incarnations()
	heal()
	s.world.RunFor(twoRebalances)
	s.expect(s.first, 3)
	if n.NotReady() != "" || n.Incarnations() != process {
		s.t.Errorf("readiness %q, %d restarts", n.NotReady(), n.Incarnations()-process)
	}
	s.commit()
	s.do(s.readAll)
}

func TestStalledDataDiskLosesOnlyItsRoles(t *testing.T) {
	suite.LongOnly(t)
	for _, leads := range []bool{true, false} {
		s := newReplicaSet(t, config.FlushDurable, "2", 1, 2, 3)
		n, leader := s.third, s.first
		if leads {
			n, leader = s.first, s.second
		}
		d := s.addDataDisk(n)
		d.Stall()
		s.world.RunFor(stallNoticed)
		s.expect(leader, 2)
		s.expectFenced(n, false)
		s.commit()
		s.expectStableLeaders()
		described := s.call(n, &kmsg.DescribeLogDirsRequest{Version: 4}).(*kmsg.DescribeLogDirsResponse)
		if got := dirstate.Read(&described.UnknownTags); len(got) != 1 ||
			got.Of("/data") != dirstate.Stalled || !strings.Contains(n.NotReady(), "/data is stalled") {
			t.Errorf("DescribeLogDirs reports %v, and readiness %q", got, n.NotReady())
		}
		s.expectReturn(n, d.Resume)
	}
}

func TestStalledOnlyDisk(t *testing.T) {
	suite.LongOnly(t)
	// stall each node in turn: the leader and both followers; one of the nodes is the active
	// controller
	for id := range 3 {
		s := newReplicaSet(t, config.FlushDurable, "2", 1, 2, 3)
		n, leader := s.nodes[id], s.first
		if n == leader {
			leader = s.second
		}
		n.Disk().Stall()
		s.world.RunFor(stallNoticed)
		if s.expect(leader, 2); s.controller() == n {
			t.Errorf("node %d still leads the quorum", n.ID)
		}
		s.expectFenced(n, true)
		// would hang if the stalled node still answered Metadata requests from its stale metadata
		s.commit()
		s.expectStableLeaders()
		s.expectReturn(n, n.Disk().Resume)
	}
}

// While the link is cut, the observer asks the other voters for a new leader. That must not end its
// repeated fetches, which tell the leader that it is alive.
func TestStalledObserverKeepsFetchingAfterASearch(t *testing.T) {
	suite.LongOnly(t)
	s := newReplicaSetWithControllers(t, config.FlushDurable, "2")
	leader, observer := s.controller(), s.third
	observer.Disk().Stall()
	s.call(s.first, creation("other", int32(s.first.ID)))
	s.world.RunFor(time.Second)
	s.world.PartitionLink(leader.Node, observer.Node)
	s.world.RunFor(6 * time.Second)
	s.world.RepairLink(leader.Node, observer.Node)
	s.world.RunFor(6 * time.Second)
	now := leader.Quorum().World.Loop.Now()
	if !slices.ContainsFunc(leader.Quorum().Followers(), func(p raft.Progress) bool {
		return p.Voter.ID == observer.ID && now.Since(p.Heard) < time.Second
	}) {
		t.Errorf("at %v, the leader has %+v", now, leader.Quorum().Followers())
	}
}

func TestStalledDedicatedControllerResigns(t *testing.T) {
	suite.LongOnly(t)
	s := newReplicaSetWithControllers(t, config.FlushDurable, "2")
	n := s.controller()
	n.Disk().Stall()
	if s.world.RunFor(stallNoticed); s.controller() == n || n.NotReady() == "" {
		t.Errorf("node %d leads the quorum or is ready", n.ID)
	}
	s.expectReturn(n, n.Disk().Resume)
}

func TestLastInSyncReplicaKeepsLeadingWhenStalled(t *testing.T) {
	suite.LongOnly(t)
	s := newReplicaSetWithControllers(t, config.FlushDurable, "1")
	s.steps(s.second.Stop, s.third.Stop, s.first.Disk().Stall)
	s.world.RunFor(stallNoticed)
	s.expect(s.first, 1)
	s.do(s.readAll)
}

func TestBlockedShardGetsItsBrokerFenced(t *testing.T) {
	suite.LongOnly(t)
	s := newReplicaSet(t, config.FlushDurable, "2", 1, 2, 3)
	s.first.StartWith(2)
	s.steps(s.first.Kill, s.first.Start)
	s.world.RunFor(twoRebalances)
	resume := s.first.PauseShard(1)
	s.world.RunFor(stallNoticed)
	s.expect(s.second, 2)
	s.expectFenced(s.first, true)
	s.expectReturn(s.first, resume)
}

func TestSlowDiskDoesNotFlap(t *testing.T) {
	suite.LongOnly(t)
	for delay, isr := range map[time.Duration]int{7 * time.Second: 3, 10 * time.Second: 2} {
		s := newReplicaSetWithControllers(t, config.FlushDurable, "2")
		s.third.Disk().DelayWrites(delay)
		s.world.RunFor(stallNoticed)
		s.expect(s.first, isr)
		for range 3 {
			s.expectStableLeaders()
		}
		s.expectReturn(s.third, func() { s.steps(func() { s.third.Disk().DelayWrites(0) }) })
	}
}

func TestBrokerThatCannotStoreMetadataIsFenced(t *testing.T) {
	suite.LongOnly(t)
	s := newReplicaSetWithControllers(t, config.FlushDurable, "2")
	s.addDataDisk(s.first)
	s.first.Disk().KeepFull()
	for i := range 40 { // these changes use up the space reserved for the metadata log
		value := strings.Repeat(" ", 30_000+i) + "1000000000"
		s.call(s.second, &kmsg.AlterConfigsRequest{Resources: []kmsg.AlterConfigsRequestResource{{
			ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: "orders",
			Configs: []kmsg.AlterConfigsRequestResourceConfig{{Name: config.RetentionMs, Value: &value}}}}})
	}
	s.world.RunFor(stallNoticed)
	s.expectFenced(s.first, true)
	s.expect(s.second, 2)
	s.commit()
	s.expectStableLeaders()
	s.expectReturn(s.first, s.first.Disk().Unsqueeze)
}

func TestStalledLeaderRequestsFencingFromKafka(t *testing.T) {
	suite.LongOnly(t)
	s := newReplicaSetAmongKafka(t)
	d := s.addDataDisk(s.first)
	d.Stall()
	s.world.RunFor(stallNoticed)
	s.expectFenced(s.first, true)
	s.expectReturn(s.first, d.Resume)
}

func TestNewPartitionsAvoidAFullBroker(t *testing.T) {
	s := newReplicaSet(t, config.FlushDurable, "2", 1, 2, 3)
	s.first.Disk().KeepFull()
	s.world.RunFor(twoRebalances)
	s.call(s.second, &kmsg.CreateTopicsRequest{Version: 7, TimeoutMillis: 1000,
		Topics: []kmsg.CreateTopicsRequestTopic{{Topic: "new", NumPartitions: 6, ReplicationFactor: 1}}})
	for i, p := range s.second.Shards()[0].Metadata().Topic("new").Partitions() {
		if p.Leader == s.first.ID || p.Leader == kafka.NoBroker {
			t.Errorf("partition %d has leader %d", i, p.Leader)
		}
	}
}

func TestProduceDoesNotQueueBehindAStalledDisk(t *testing.T) {
	suite.LongOnly(t)
	s := startReplicaSet(t, nil, nodeIDs(1, 2, 3),
		config.Entry{Name: "message.max.bytes", Value: "20000000"})
	s.addDataDisk(s.first).Stall()
	s.run(time.Minute, func(on *task.Task, w *env.World, _ *client.Client) {
		conn, err := s.dial(on, w, s.first.Address())
		suite.NoError(t, err)
		defer conn.Close()
		produce := func(timeoutMillis int32) kafka.ErrorCode {
			b := batch.NewBuilder()
			b.Append(s.driver.Wall(), nil, make([]byte, 16<<20))
			_, response := conn.Call(on, &kmsg.ProduceRequest{Version: 9, Acks: -1,
				TimeoutMillis: timeoutMillis, Topics: []kmsg.ProduceRequestTopic{{Topic: "orders",
					Partitions: []kmsg.ProduceRequestTopicPartition{{Records: b.Build()}}}}})
			return kafka.ErrorCode(response.(*kmsg.ProduceResponse).Topics[0].Partitions[0].ErrorCode)
		}
		for range 5 { // more than the journal stages
			produce(1)
		}
		on.Sleep(stallNoticed)
		if code := produce(500); code != kafka.ErrNotLeaderOrFollower {
			t.Errorf("the former leader responds with %v", code)
		}
	})
}
