package server_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/protocol/dirstate"
	"odradek/core/protocol/walltime"
	"odradek/dev/testkit/suite"
	"odradek/sim/server"
)

func withAndWithoutRestart(t *testing.T, test func(t *testing.T, restart bool)) {
	t.Run("running", func(t *testing.T) { test(t, false) })
	t.Run("restart", func(t *testing.T) { test(t, true) })
}

func TestWrongClockDeletesNothing(t *testing.T) {
	suite.LongOnly(t)
	for _, c := range []struct {
		voters []kafka.BrokerID
		nodes  int
		by     time.Duration
	}{
		{nodeIDs(1, 2, 3), 3, year},
		{nodeIDs(1, 2, 3), 3, -3 * time.Hour},
		{nodeIDs(1, 2), 2, year},
		{nodeIDs(1), 3, year},
		{nodeIDs(2), 2, year},
	} {
		t.Run(fmt.Sprint(c), func(t *testing.T) {
			withAndWithoutRestart(t, func(t *testing.T, restart bool) {
				s := newClockTest(t, c.voters, "", make([]time.Duration, c.nodes)...)
				n := s.nodes[0]
				s.fill()
				s.misset(c.by, restart, n)
				s.world.RunFor(afterProbation)
				s.expectKept("record", "offset")
				s.expectConditions(n, clockDisagrees)
				s.expectConditions(s.nodes[1], 0)
				if p := s.partition(n, "t"); p.Leader == n.ID || len(p.ISR) != c.nodes {
					t.Errorf("leader %d, ISR %v", p.Leader, p.ISR)
				}
				s.misset(-c.by, false, n)
				s.expectConditions(n, 0)
				s.world.RunFor(twoRebalances)
				if s.leader("t") != n {
					t.Error("the leadership has not returned")
				}
			})
		})
	}
}

func TestSoleReplicaServesWithAClockInThePast(t *testing.T) {
	suite.LongOnly(t)
	s := newClockTest(t, nodeIDs(1, 2, 3), "", -year, 0, 0)
	for _, topic := range []string{"t", kafka.ConsumerOffsetsTopic} {
		s.reassign(s.nodes[0], topic, 1)
	}
	s.world.RunFor(5 * time.Second)
	s.fill()
	s.misset(year, false, s.leader("t"))
	s.expectConditions(s.nodes[0], 0)
	s.expectKept("record", "offset")
}

func TestControllerWithAWrongClockResigns(t *testing.T) {
	s := newReplicaSetWithControllers(t, config.FlushDurable, "2")
	n := s.controller()
	n.MissetClock(year)
	s.world.RunFor(15 * time.Second)
	r := s.call(s.first, &kmsg.DescribeQuorumRequest{Topics: []kmsg.DescribeQuorumRequestTopic{{
		Topic: kafka.MetadataTopic, Partitions: []kmsg.DescribeQuorumRequestTopicPartition{{}}}}})
	state := &r.(*kmsg.DescribeQuorumResponse).Topics[0].Partitions[0]
	wrong := dirstate.ReadWrongClocks(&state.UnknownTags)
	if s.controller() == n || !slices.Equal(wrong, []int32{int32(n.ID)}) {
		t.Errorf("node %d is wrong; node %d leads and reports %v", n.ID, state.LeaderID, wrong)
	}
}

func TestRunawayClockIsOutvoted(t *testing.T) {
	suite.LongOnly(t)
	s := newClockTest(t, nodeIDs(1, 2, 3), "log.retention.ms=100000", 0, 0, 0)
	s.fill()
	for range 200 {
		s.nodes[0].MissetClock(10 * time.Second)
		s.world.RunFor(100 * time.Millisecond)
	}
	s.expectKept("record", "offset")
	s.expectConditions(s.nodes[0], clockDisagrees)
}

func TestAllClocksStepTogether(t *testing.T) {
	suite.LongOnly(t)
	for _, voters := range [][]kafka.BrokerID{nil, {1, 2, 3}} {
		withAndWithoutRestart(t, func(t *testing.T, restart bool) {
			s := newClockTest(t, voters, "", make([]time.Duration, max(len(voters), 1))...)
			s.fill()
			s.misset(year, restart, s.nodes...)
			s.expectConditions(s.nodes[0], dirstate.ClockUnconfirmed)
			s.misset(-year, restart, s.nodes...)
			s.expectConditions(s.nodes[0], 0)
			s.expectKept("record", "offset")

			s.misset(year, restart, s.nodes...)
			s.produce(year, "k", nil)
			s.world.RunFor(afterProbation)
			s.expectConditions(s.nodes[0], 0)
			s.expectKept("offset")
		})
	}
}

func TestStateFromAClockInThePastKeepsItsLifetime(t *testing.T) {
	withAndWithoutRestart(t, func(t *testing.T, restart bool) {
		s := newClockTest(t, nil, "log.message.timestamp.type=LogAppendTime log.retention.ms=120000",
			-year)
		s.fill()
		s.misset(year, restart, s.nodes...)
		s.world.RunFor(afterProbation)
		s.misset(0, true, s.nodes...)
		s.expectConditions(s.nodes[0], 0)
		s.expectKept("record", "offset")
		s.world.RunFor(2 * time.Minute)
		s.expectKept()
	})
}

func TestSizeRetentionIgnoresTheClock(t *testing.T) {
	s := newClockTest(t, nil, "log.retention.bytes=0", 0)
	s.nodes[0].MissetClock(-year)
	s.fill()
	s.world.RunFor(2 * time.Second)
	s.expectKept("offset")
}

const anyTimestamp = "log.message.timestamp.after.max.ms=9223372036854775807 "

func TestRecordAheadOfTheClockExpires(t *testing.T) {
	suite.LongOnly(t)
	withAndWithoutRestart(t, func(t *testing.T, restart bool) {
		s := newClockTest(t, nil, anyTimestamp+"log.retention.ms=40000", 0)
		s.produce(year, "k", nil)
		for range 2 {
			s.misset(0, restart, s.nodes...)
		}
		s.expectKept("record")
		for range 5 {
			s.misset(0, restart, s.nodes...)
		}
		s.expectKept()
	})
}

func TestRecordFromAnAcceptedWrongClockExpires(t *testing.T) {
	s := newClockTest(t, nil, "log.retention.ms=20000", year)
	s.produce(year, "k", nil)
	s.world.RunFor(time.Second)
	s.misset(-year, false, s.nodes...)
	s.expectKept("record")
	s.world.RunFor(2 * afterProbation)
	s.expectKept()
}

const eagerCompaction = "log.cleanup.policy=compact log.cleaner.min.cleanable.ratio=0 "

func TestRecordAheadOfTheClockIsCompacted(t *testing.T) {
	s := newClockTest(t, nil, anyTimestamp+eagerCompaction+
		"log.cleaner.min.compaction.lag.ms=10000 log.cleaner.max.compaction.lag.ms=10000", 0)
	s.produce(year, "k", []byte("outdated"))
	s.produce(0, "k", []byte("current"))
	s.world.RunFor(30 * time.Second)
	if s.stores("outdated") || !s.stores("current") {
		t.Error("the log is not compacted")
	}
}

func TestTombstoneOutlastsAWrongClock(t *testing.T) {
	s := newClockTest(t, nil, eagerCompaction+"log.roll.ms=1", 0)
	s.produce(0, "tombstone", nil)
	compact := func() {
		for range 3 {
			s.produce(0, "k", []byte("v"))
			s.world.RunFor(2 * time.Second)
		}
	}
	compact()
	s.nodes[0].MissetClock(year)
	compact()
	if !s.stores("tombstone") {
		t.Fatal("the tombstone has expired early")
	}
	s.misset(-year, false, s.nodes...)
	s.nodes[0].JumpClock(48 * time.Hour)
	compact()
	if s.stores("tombstone") {
		t.Error("the tombstone does not expire")
	}
}

func TestWrongClocksLeaveTheBucketAlone(t *testing.T) {
	suite.LongOnly(t)
	s := newTieredSet(t, "local.retention.ms=1000")
	s.write("a", "b")
	s.world.RunFor(5 * time.Second)
	for _, n := range s.all {
		n.MissetClock(year)
	}
	s.world.RunFor(10 * time.Second)
	s.expectOffloaded(s.first)
	s.expectStored(0, 3)
}

func TestWrongClocksKeepTokens(t *testing.T) {
	suite.LongOnly(t)
	s := newAdminScript(t, config.Entry{Name: config.TokenSecret, Value: "secret"})
	active, _, _ := s.roles()
	s.envelope(active, alice, clientHost, &kmsg.CreateDelegationTokenRequest{Version: 3})
	for _, n := range s.nodes {
		n.MissetClock(year)
	}
	s.world.RunFor(70 * time.Second)
	if got := countTokens(active); got != 1 {
		t.Errorf("%d tokens are left", got)
	}
}

func TestBrokersOutvoteTheClockOfASoleController(t *testing.T) {
	s := newReplicaSet(t, config.FlushDurable, "2", 4)
	expectWrong := func(want ...int32) {
		t.Helper()
		s.world.RunFor(10 * time.Second)
		r := s.call(s.first, walltime.LeaderTimeRequest()).(*kmsg.DescribeQuorumResponse)
		got := dirstate.ReadWrongClocks(&r.Topics[0].Partitions[0].UnknownTags)
		wall, ok := walltime.LeaderTime(r)
		if !slices.Equal(got, want) || !ok || walltime.IsFuture(wall, s.first.Wall()) {
			t.Errorf("wrong clocks %v, want %v; the controller's time is %d", got, want, wall)
		}
	}
	s.controller().MissetClock(year)
	expectWrong(4)
	s.controller().MissetClock(-year)
	expectWrong()
}

func TestNewNodeDoesNotEndAClockProbation(t *testing.T) {
	s := newClockTest(t, nodeIDs(1), "", 0)
	s.fill()
	s.nodes[0].MissetClock(year)
	n := s.addNode(server.Config{ID: 2, Cluster: nodeIDs(1), Joins: true})
	s.misset(year, false, n)
	s.expectKept("record", "offset")
	s.world.RunFor(afterProbation)
	s.expectConditions(n, 0)
	s.expectKept("offset")
}

func TestStateFromAClockInTheFutureExpires(t *testing.T) {
	s := newClockTest(t, nil, "transactional.id.expiration.ms=120000 "+
		"transaction.state.log.num.partitions=1 "+
		"transaction.remove.expired.transaction.cleanup.interval.ms=500", 0)
	n := s.nodes[0]
	expectIDs := func(want int) {
		t.Helper()
		r := s.call(n, kmsg.NewPtrListTransactionsRequest()).(*kmsg.ListTransactionsResponse)
		if len(r.TransactionStates) != want {
			t.Errorf("%d transactional IDs, want %d", len(r.TransactionStates), want)
		}
	}
	s.call(n, &kmsg.FindCoordinatorRequest{Version: 1, CoordinatorKey: "x", CoordinatorType: 1})
	s.world.RunFor(time.Minute)
	n.MissetClock(year)
	s.fill()
	s.call(n, &kmsg.InitProducerIDRequest{TransactionalID: new("x"), TransactionTimeoutMillis: 1000})
	n.MissetClock(-year)
	s.world.RunFor(110 * time.Second)
	s.expectKept("record", "offset")
	expectIDs(1)
	s.world.RunFor(20 * time.Second)
	s.expectKept("record")
	expectIDs(0)
}

func TestTokenFromAClockInTheFutureExpires(t *testing.T) {
	suite.LongOnly(t)
	s := newAdminScript(t, config.Entry{Name: config.TokenSecret, Value: "secret"})
	clockTest{s}.misset(year, false, s.nodes...)
	active, _, _ := s.roles()
	s.envelope(active, alice, clientHost,
		&kmsg.CreateDelegationTokenRequest{Version: 3, MaxLifetimeMillis: 90_000})
	clockTest{s}.misset(-year, false, s.nodes...)
	s.world.RunFor(time.Minute)
	before := countTokens(active)
	s.world.RunFor(2 * time.Minute)
	if after := countTokens(active); before != 1 || after != 0 {
		t.Errorf("%d tokens within the lifetime, %d after it", before, after)
	}
}

func TestStandaloneClockBehindItsProducersIsReported(t *testing.T) {
	s := newClockTest(t, nil, "", -3*time.Hour)
	if code := s.tryProduce(0, "k", nil); code != kafka.ErrInvalidTimestamp {
		t.Fatalf("Produce: %v", code)
	}
	s.expectConditions(s.nodes[0], dirstate.ClockBehindProducers)
	s.world.RunFor(time.Minute)
	s.expectConditions(s.nodes[0], 0)
}

// An unfenced broker may lead partitions, so it must not be waiting for the clocks of other nodes.
func TestClockIsCheckedBeforeUnfencing(t *testing.T) {
	s := newClockTest(t, nodeIDs(1, 2, 3), "", 0, 0, 0)
	leader := s.cluster.Controller()
	n := s.nodes[int(leader.ID)%3]
	silent := s.nodes[int(n.ID)%3]
	s.kill(n, 0)
	s.world.RunFor(15 * time.Second)
	s.world.PartitionLink(n.Node, silent.Node)
	n.MissetClock(year) // the leader's response alone cannot end the poll
	n.Start()
	isFenced := func() bool { return !leader.ShardMetadata(0).Broker(n.ID).Active() }
	if !isFenced() {
		t.Fatal("the broker was not fenced while it was down")
	}
	s.world.RunWhile(s.world.Now().Plus(time.Minute), isFenced)
	s.world.RunFor(500 * time.Millisecond)
	if !n.Serves() {
		t.Error("the broker is unfenced, but does not serve")
	}
}
