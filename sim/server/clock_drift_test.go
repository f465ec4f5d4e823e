package server_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/protocol/dirstate"
	"odradek/dev/testkit/suite"
	"odradek/sim/server"
)

// These tests have the clock errors of ordinary operation. Records and offsets live two minutes.
const shortRetention = "log.retention.ms=120000 "

// expectUndisturbed checks that the running nodes are healthy, and that node 1 leads.
func (s clockTest) expectUndisturbed() {
	s.t.Helper()
	for _, n := range s.nodes {
		if n.Up() {
			s.expectConditions(n, 0)
		}
	}
	if leader := s.leader("t"); leader != s.nodes[0] {
		s.t.Errorf("node %d leads", leader.ID)
	}
}

func TestDriftedClocksExpireByTheEarliest(t *testing.T) {
	suite.LongOnly(t)
	for _, errors := range [][]time.Duration{
		{80 * time.Second, 40 * time.Second, 0},
		{10 * time.Minute, 10 * time.Minute, 0},
		{5 * time.Minute, 0},
	} {
		t.Run(fmt.Sprint(errors), func(t *testing.T) {
			s := newClockTest(t, nodeIDs(1, 2, 3)[:len(errors)], shortRetention, errors...)
			s.produce(0, "k", nil)
			s.world.RunFor(110 * time.Second)
			s.expectKept("record")
			s.world.RunFor(15 * time.Second)
			s.expectKept()
			s.expectUndisturbed()
			s.expectLogged("is ahead of another node's", len(errors)-1)

			for _, n := range s.nodes {
				n.MissetClock(-n.ClockError())
			}
			s.world.RunFor(15 * time.Second)
			s.expectUndisturbed()
			s.expectLogged("matches the other nodes again", len(errors)-1)
		})
	}
}

func TestSmallClockStepDisturbsNothing(t *testing.T) {
	suite.LongOnly(t)
	for _, by := range []time.Duration{5 * time.Second, 10 * time.Minute, -10 * time.Minute} {
		t.Run(fmt.Sprint(by), func(t *testing.T) {
			s := newClockTest(t, nodeIDs(1, 2, 3), shortRetention, 0, 0, 0)
			s.fill()
			s.misset(by, false, s.nodes[0])
			s.expectUndisturbed()
			s.world.RunFor(time.Minute)
			s.expectKept("record", "offset")
			s.misset(-by, false, s.nodes[0])
			s.expectUndisturbed()
			s.expectKept("record", "offset")
			s.world.RunFor(3 * time.Minute)
			s.expectKept()
		})
	}
}

func TestSmallClockStepOfAStandaloneNodeAwaitsTheProbation(t *testing.T) {
	s := newClockTest(t, nil, shortRetention, 0)
	s.fill()
	s.misset(10*time.Minute, false, s.nodes...)
	s.expectUndisturbed()
	s.expectKept("record", "offset")
	s.world.RunFor(afterProbation)
	s.expectKept("offset")
}

func TestRetentionRunsWithDriftAndAStoppedVoter(t *testing.T) {
	suite.LongOnly(t)
	s := newClockTest(t, nodeIDs(1, 2, 3), shortRetention, time.Minute, 0, 0)
	s.kill(s.nodes[2], 15*time.Second)
	s.produce(0, "k", nil)
	s.world.RunFor(110 * time.Second)
	s.expectRecord(true)
	s.world.RunFor(15 * time.Second)
	s.expectRecord(false)
	s.expectUndisturbed()
}

// expectRecord checks whether the leader has the first record. It needs no group coordinator.
func (s clockTest) expectRecord(want bool) {
	s.t.Helper()
	if got := s.leader("t").Replica("t", 0).Log.LogStartOffset() == 0; got != want {
		s.t.Fatalf("the record is kept: %t, want %t", got, want)
	}
}

// After a suspend or a downtime, the wall clock has advanced and the monotonic clock has not. To
// simulate that, all clocks begin behind, and the others advance while node 1 is away.
func TestNodeRejoinsAfterAWeekend(t *testing.T) {
	suite.LongOnly(t)
	const weekend = 60 * time.Hour
	withAndWithoutRestart(t, func(t *testing.T, restart bool) {
		s := newClockTest(t, nodeIDs(1, 2, 3), "", -weekend, -weekend, -weekend)
		n := s.nodes[0]
		resume := n.Start
		if restart {
			s.kill(n, 0)
		} else {
			resume = n.Pause()
		}
		s.misset(weekend+time.Minute, false, s.nodes[1:]...)
		s.world.RunFor(afterProbation)
		n.MissetClock(weekend)
		resume()
		s.world.RunFor(15 * time.Second)
		s.expectConditions(n, 0)
	})
}

func TestUnsetClocksAreOutvoted(t *testing.T) {
	suite.LongOnly(t)
	for _, errors := range [][]time.Duration{
		{0, 0, -56 * year},
		{0, -26 * year},
		{0, -26 * year, -26 * year},
	} {
		t.Run(fmt.Sprint(errors), func(t *testing.T) {
			s := newClockTest(t, nodeIDs(1, 2, 3)[:len(errors)], "log.retention.ms=10000", errors...)
			last := s.nodes[len(errors)-1]
			s.produce(0, "k", nil)
			s.world.RunFor(15 * time.Second)
			s.expectRecord(false)
			s.expectConditions(s.nodes[0], 0)
			s.expectConditions(last, clockDisagrees)
			s.misset(-last.ClockError(), false, last)
			s.expectConditions(last, 0)
		})
	}
}

func TestDisputeEndsWhenTheClocksAreSynchronized(t *testing.T) {
	s := newClockTest(t, nodeIDs(1, 2), "", 0, 3*time.Hour)
	s.expectConditions(s.nodes[0], clockDisagrees)
	s.expectLogged("none has a majority", 2)
	s.misset(-3*time.Hour, false, s.nodes[1])
	s.expectUndisturbed()
}

func TestClockIsConfirmedWhenTheVotersReturn(t *testing.T) {
	suite.LongOnly(t)
	s := newClockTest(t, nodeIDs(1, 2, 3), "", 0, 0, 0)
	for _, n := range s.nodes[1:] {
		s.kill(n, 0)
	}
	s.misset(time.Hour, false, s.nodes...)
	s.expectLogged("too few nodes have confirmed", 1)
	s.nodes[1].Start()
	s.world.RunFor(15*time.Second + afterProbation)
	s.expectConditions(s.nodes[0], 0)
}

func TestCorrectedClockStampsAndValidatesAtOnce(t *testing.T) {
	suite.LongOnly(t)
	const bothLimits = "log.message.timestamp.before.max.ms=60000 "
	for _, voters := range [][]kafka.BrokerID{nil, {1, 2, 3}} {
		for _, kind := range []string{"CreateTime", "LogAppendTime"} {
			withAndWithoutRestart(t, func(t *testing.T, restart bool) {
				errors := []time.Duration{year, year, year}[:max(len(voters), 1)]
				s := newClockTest(t, voters,
					shortRetention+bothLimits+"log.message.timestamp.type="+kind, errors...)
				s.produce(year, "k", nil)
				s.misset(-year, restart, s.nodes...)
				s.expectConditions(s.nodes[0], 0)

				before := s.nodes[0].Wall()
				r := s.send(0, "k", nil)
				if r.ErrorCode != 0 || (kind == "LogAppendTime" && r.LogAppendTime > int64(before+1000)) {
					t.Errorf("%s at %d: error %d, stamped %d", kind, before, r.ErrorCode, r.LogAppendTime)
				}
				if kind == "CreateTime" && s.tryProduce(year, "k", nil) != kafka.ErrInvalidTimestamp {
					t.Error("a record with the wrong time is accepted")
				}
				s.expectRecord(true)
				s.world.RunFor(5 * time.Minute)
				s.expectRecord(false)
			})
		}
	}
}

func TestStateFromABriefStepBackKeepsItsLifetime(t *testing.T) {
	for _, by := range []time.Duration{-10 * time.Minute, -year, -56 * year} {
		s := newClockTest(t, nil, shortRetention+"log.message.timestamp.type=LogAppendTime", 0)
		s.misset(by, false, s.nodes...)
		s.fill()
		s.misset(-by, false, s.nodes...)
		s.world.RunFor(afterProbation)
		s.expectConditions(s.nodes[0], 0)
		s.expectKept("record", "offset")
	}
}

func TestClockErrorsDoNotShortenATransaction(t *testing.T) {
	suite.LongOnly(t)
	s := newClockTest(t, nodeIDs(1, 2, 3), "transaction.state.log.num.partitions=1", 0, 0, 0)
	s.call(s.nodes[0], &kmsg.FindCoordinatorRequest{Version: 1, CoordinatorKey: "x",
		CoordinatorType: 1})
	s.world.RunFor(5 * time.Second)
	coordinator := func() *server.Node { return s.leader(kafka.TransactionStateTopic) }
	first := coordinator()
	expectState := func(want string) {
		t.Helper()
		r := s.call(coordinator(), &kmsg.DescribeTransactionsRequest{TransactionalIDs: []string{"x"}})
		if got := r.(*kmsg.DescribeTransactionsResponse).TransactionStates[0].State; got != want {
			t.Fatalf("the transaction is %q, want %s", got, want)
		}
	}
	id := s.call(first, &kmsg.InitProducerIDRequest{TransactionalID: new("x"),
		TransactionTimeoutMillis: 90_000}).(*kmsg.InitProducerIDResponse)
	s.call(first, &kmsg.AddOffsetsToTxnRequest{TransactionalID: "x", ProducerID: id.ProducerID,
		ProducerEpoch: id.ProducerEpoch, Group: "g"})
	next := s.nodes[int(first.ID)%3]
	s.misset(5*time.Minute, false, next)
	s.reassign(s.nodes[0], kafka.TransactionStateTopic, int32(next.ID))
	s.world.RunFor(15 * time.Second)
	if coordinator() != next {
		t.Fatal("the coordinator has not moved")
	}
	expectState("Ongoing")

	// A further partition neither ends nor extends the timeout.
	s.call(next, &kmsg.AddPartitionsToTxnRequest{TransactionalID: "x", ProducerID: id.ProducerID,
		ProducerEpoch: id.ProducerEpoch,
		Topics:        []kmsg.AddPartitionsToTxnRequestTopic{{Topic: "t", Partitions: []int32{0}}}})
	s.world.RunFor(50 * time.Second)
	expectState("Ongoing")
	s.world.RunFor(15 * time.Second)
	expectState("CompleteAbort")
}

func TestTokenExpiresByTheEarliestClock(t *testing.T) {
	suite.LongOnly(t)
	s := newAdminScript(t, config.Entry{Name: config.TokenSecret, Value: "secret"})
	active, _, _ := s.roles()
	s.envelope(active, alice, clientHost,
		&kmsg.CreateDelegationTokenRequest{Version: 3, MaxLifetimeMillis: 90_000})
	active.MissetClock(10 * time.Minute)
	s.world.RunFor(80 * time.Second)
	before := countTokens(active)
	s.world.RunFor(2 * time.Minute)
	if after := countTokens(active); before != 1 || after != 0 {
		t.Errorf("%d tokens within the lifetime, %d after it", before, after)
	}
}

func TestDriftedClocksUploadAndOffload(t *testing.T) {
	suite.LongOnly(t)
	s := newTieredSet(t, "local.retention.ms=1000")
	s.first.MissetClock(2 * time.Minute)
	s.world.RunFor(10 * time.Second)
	s.write("a", "b")
	s.world.RunFor(2*time.Minute + 10*time.Second)
	s.expectOffloaded(s.first)
	s.expectStored(0, 3)
}

func TestCorrectionEndsTheRejectionOfProducers(t *testing.T) {
	s := newClockTest(t, nil, "", -3*time.Hour)
	s.tryProduce(0, "k", nil)
	s.expectConditions(s.nodes[0], dirstate.ClockBehindProducers)
	s.nodes[0].MissetClock(3 * time.Hour)
	s.produce(0, "k", nil)
	s.world.RunFor(time.Minute)
	s.expectConditions(s.nodes[0], 0)
}
