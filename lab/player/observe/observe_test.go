package observe_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"odradek/core/kafka"
	"odradek/dev/testkit/suite"
	"odradek/lab/player"
	"odradek/lab/player/observe"
	"odradek/lab/scenario"
	"odradek/sim"
	"odradek/sim/cluster"
	"odradek/sim/invariants"
	"odradek/sim/server"
)

// session is a scenario that a test continues line by line.
type session struct {
	*player.Session
	t *testing.T
}

func start(t *testing.T, lines ...string) session {
	t.Helper()
	file, err := scenario.Parse("test", strings.Join(lines, "\n"), nil)
	suite.NoError(t, err)
	s, err := player.Start(t.Context(), file, player.Options{})
	suite.NoError(t, err)
	t.Cleanup(s.Close)
	return session{s, t}
}

func (s session) do(lines ...string) {
	s.t.Helper()
	for _, line := range lines {
		suite.NoError(s.t, s.Do(s.t.Context(), line))
	}
}

func (s session) story() (text string) {
	for _, line := range s.Story() {
		text += line.Actor + " " + line.Text + "\n"
	}
	return text
}

// narrated checks that the story has the parts in this order.
func (s session) narrated(parts ...string) {
	s.t.Helper()
	rest := s.story()
	for _, part := range parts {
		var found bool
		if _, rest, found = strings.Cut(rest, part); !found {
			s.t.Fatalf("the story lacks %q:\n%s", part, s.story())
		}
	}
}

func (s session) equal(got, want any) {
	s.t.Helper()
	if diff := cmp.Diff(want, got); diff != "" {
		s.t.Errorf("%s\n%s", diff, s.story())
	}
}

// replica returns a replica of the first partition.
func (s session) replica(index int) observe.Replica {
	return s.State().Partitions[0].Replicas[index]
}

func TestObservingDoesNotChangeARun(t *testing.T) {
	hash := func(observed bool) string {
		world := sim.New(sim.Config{Seed: 7})
		o := observe.New(world, observe.Options{})
		nodes := cluster.New(world, invariants.Config{})
		add := nodes.Add
		if observed {
			add = func(c server.Config) (*server.Node, error) { return o.Add(nodes, c) }
		}
		ids := []kafka.BrokerID{1, 2, 3}
		for _, id := range ids {
			_, err := add(server.Config{ID: id, Cluster: ids, Shards: 2})
			suite.NoError(t, err)
		}
		for _, node := range world.Nodes() {
			o.State()
			world.RunFor(2 * time.Second)
			node.Kill()
		}
		return world.Close().Hash
	}
	if with, without := hash(true), hash(false); with != without {
		t.Errorf("hash %s with an observer, and %s without", with, without)
	}
}

func TestDivergedLeader(t *testing.T) {
	s := start(t, "topic t", "producer p acks=1", "produce p t a", "wait 100ms", "isolate broker-1",
		"produce p t k:b", "wait leader t-0 == broker-2", "wait 1s", "kill broker-1")
	s.equal(s.replica(0), observe.Replica{Node: "broker-1", Status: observe.Down, Role: "leader",
		LogEndOffset: 2, FlushedOffset: 2, HighWatermark: 1, LastStableOffset: 1,
		Records: []observe.Record{
			{Value: "a", Producer: "p", Acknowledged: true, Flushed: true, Committed: true},
			{Offset: 1, Key: "k", Value: "b", Producer: "p", Acknowledged: true, Flushed: true,
				Diverged: true},
		}})
	s.equal(s.State().Nodes[0].Fenced, true)
	s.do("heal", "wait healthy", "elect t-0 preferred")
	s.narrated("controller fences broker-1",
		"elects broker-2 leader of t-0 in epoch 1 (ISR: broker-2, broker-3)",
		"broker-1 truncates 1 record (k:b) from t-0; it was acknowledged",
		"adds broker-1 to the ISR", "as the preferred leader")
}

func TestRetriedRecordIsNotALoss(t *testing.T) {
	s := start(t, "topic t", "producer p request-timeout=4s", "produce p t a", "wait 100ms",
		"isolate broker-1", "produce p t b", "heal", "wait healthy")
	s.narrated("broker-1 truncates 1 record (b) from t-0; another replica has")
}

func TestPowerLossOnEveryReplica(t *testing.T) {
	s := start(t, "set flush.policy=background", "topic t", "producer p", "produce p t a b",
		"power-loss brokers")
	s.equal(s.replica(0).Records[0].Flushed, false)
	s.do("heal", "wait 10s")
	s.equal(strings.Count(s.story(), "without 2 records (a, b); all were acknowledged"), 3)
}

func TestLossBelowTheNewLeadersLogStart(t *testing.T) {
	s := start(t, "nodes 3 controllers=1", "topic t", "producer p acks=1", "isolate broker-1",
		"produce p t a", "wait leader t-0 == broker-2", "kill broker-1", "produce p t b c",
		"wait 1s", "delete-records t-0 before=2", "heal", "wait healthy")
	s.narrated("broker-2 deletes 2 records (b, c); t-0 now starts at offset 2",
		"1 record (a)", "it was acknowledged")
	s.equal(*s.Measures().Lost, 1)
}

func TestCleanupOfDivergedRecords(t *testing.T) {
	for _, cleanup := range []string{"delete-records t before=1", "say the stale leader is first"} {
		s := start(t, "nodes 2 controllers=1", "set log.retention.check.interval.ms=1s",
			"topic t retention.ms=30s unclean.leader.election.enable=true", "producer p", "kill 2",
			"wait isr t == 1", "produce p t a", "isolate 1", "restart 2", "wait leader t == 2",
			"producer q bootstrap=broker-2", "produce q t b", cleanup, "wait 40s")
		s.narrated(
			"broker-1 has cleaned up 1 record (a) that the leader of t-0 lacks; it was acknowledged")
		s.do("heal", "wait healthy", "wait lost p == 1", "wait lost q == 0")
	}
}

func TestReassignedReplicaIsDeletedOnce(t *testing.T) {
	s := start(t, "nodes 3 controllers=1", "topic t on=1,2", "producer p acks=1", "produce p t a",
		"wait healthy", "isolate 1", "produce p t b", "wait leader t == 2", "reassign t on=2,3",
		"wait replicas t == 2,3", "heal", "wait healthy", "restart 1", "wait healthy", "wipe 1")
	s.narrated("broker-1 deletes 2 records (a, b) of t-0 after a reassignment, " +
		"including 2 acknowledged records, of which the partition now lacks 1")
	s.equal(strings.Count(s.story(), "(a, b)"), 1)
}

func TestLostMarker(t *testing.T) {
	for want, steps := range map[string][]string{
		"open again":  nil,
		"now aborted": {"begin p", "produce p t b", "abort p"},
	} {
		s := start(t, "nodes 3 controllers=1", "topic t on=2,3 unclean.leader.election.enable=true",
			"producer p transactional-id=x", "begin p", "produce p t a", "kill 3", "wait isr t == 2",
			"commit p", "wait 3s", "kill 2", "restart 3", "wait leader t == 3", "wait 2s")
		s.do(steps...)
		s.do("heal", "wait healthy")
		s.narrated("from t-0; without its commit marker, a transaction is " + want)
	}
}

func TestRetriedMarkerIsNotALoss(t *testing.T) {
	s := start(t, "nodes 3 controllers=1", "topic t on=2,3", "producer p transactional-id=x",
		"begin p", "produce p t a", "cut 2 3", "commit p", "wipe 2")
	s.narrated("(a, commit marker) of t-0 with its disk; another replica has")
}

func TestCorruptionAndWipe(t *testing.T) {
	s := start(t, "topic t", "producer p", "produce p t a", "produce p t b", "corrupt broker-3 t-0")
	records := s.replica(2).Records
	s.equal([]bool{records[0].Corrupt, records[1].Corrupt}, []bool{true, false})
	s.do("wipe broker-3")
	s.equal(s.replica(2).Records, []observe.Record{})
	s.do("heal", "wait healthy", "wait 1s")
	s.equal(s.replica(2).Records, s.replica(0).Records)
}

func TestCompaction(t *testing.T) {
	s := start(t, "topic t cleanup.policy=compact", "producer p", "produce p t x:1 y:1 x:2 y:null",
		"compact t", "produce p t z:1", "wait 1s")
	s.narrated("broker-1 compacts t-0, removing 2 records (x:1, y:1)")
	for i := range 3 {
		var got []string
		for _, r := range s.replica(i).Records {
			got = append(got, fmt.Sprint(r.Offset, r.Key, r.Tombstone))
		}
		s.equal(got, []string{"2xfalse", "3ytrue", "4zfalse"})
	}
}

func TestLongLogIsBounded(t *testing.T) {
	s := start(t, "nodes 1", "topic t", "producer p", "produce p t count=1000")
	r := s.replica(0)
	s.equal([]int{len(r.Records), r.Omitted, int(r.Records[0].Offset)}, []int{64, 936, 936})
}

func TestElection(t *testing.T) {
	s := start(t, "nodes 3", "wait 1s")
	before := s.State().Quorum
	s.do("isolate controller", "wait 5s")
	after := s.State().Quorum
	s.narrated(before.Leader + " steps down")
	s.narrated(fmt.Sprint(after.Leader, " is elected controller in quorum epoch ", after.Epoch))
	for _, v := range after.Voters {
		if v.Node == before.Leader {
			s.equal(v.Role != "leader", true)
		} else {
			s.equal([]any{v.Epoch, v.VotedFor, v.Leader}, []any{after.Epoch, after.Leader, after.Leader})
		}
	}
}

func TestGroups(t *testing.T) {
	for _, protocol := range []string{"classic", "consumer"} {
		options := " topics=t group=g protocol=" + protocol
		s := start(t, "topic t partitions=2", "producer p", "produce p t-0 a", "consumer c"+options,
			"poll c", "commit c", "consumer d"+options, "wait 6s")
		s.narrated("group g: member joined", "c has t-0, t-1", "group g: member joined",
			"c has t-0; d has t-1")
		g := s.State().Groups[0]
		s.equal([]string{g.Protocol, g.State}, []string{protocol, "Stable"})
		s.equal(g.Offsets[0], observe.Offset{Partition: "t-0", Offset: 1})

		s.do("kill " + g.Coordinator)
		g.Coordinator = ""
		s.equal(s.State().Groups[0], g)
		s.do("wait 3s")
		s.narrated("becomes the coordinator of group g")
		s.equal(strings.Contains(s.story(), "__"), false)

		encoded, err := json.Marshal(s.State().State)
		suite.NoError(t, err)
		s.equal(strings.Contains(string(encoded), "null"), false)
	}
}

func TestUnreplicatedCommitIsNotShown(t *testing.T) {
	s := start(t, "topic t", "producer p", "produce p t a", "consumer c topics=t group=g", "poll c")
	s.do("isolate "+s.State().Groups[0].Coordinator, "commit c wait=false", "wait 200ms")
	s.equal(s.State().Groups[0].Offsets, []observe.Offset{})
	s.do("heal", "wait 3s")
	s.equal(s.State().Groups[0].Offsets, []observe.Offset{{Partition: "t-0", Offset: 1}})
}

func TestTransactions(t *testing.T) {
	s := start(t, "topic t", "producer p transactional-id=x transaction-timeout=2s", "begin p",
		"produce p t a", "commit p", "begin p", "produce p t b")
	statuses := func() (all []string) {
		for _, r := range s.replica(0).Records {
			all = append(all, r.Transaction+r.Control)
		}
		return append(all, s.State().Transactions[0].State)
	}
	s.equal(statuses(), []string{"committed", "commit", "open", "Ongoing"})
	s.do("wait 3s")
	s.equal(statuses(), []string{"committed", "commit", "aborted", "abort", "CompleteAbort"})
	s.narrated("decides to commit the transaction of x",
		"abort the transaction of x, which has timed out")
}

func TestCorruptCopyIsNoSurvivor(t *testing.T) {
	s := start(t, "topic t replicas=2", "producer p", "produce p t a", "corrupt 2 t", "wipe 1")
	s.narrated("loses 1 record (a) of t-0 with its disk; it was acknowledged")
}

func TestDiskFaultsAreExplained(t *testing.T) {
	s := start(t, "topic t", "producer p", "produce p t a", "corrupt 1 t", "consumer c topics=t",
		"poll c", "wait healthy", "stall 2", "produce p t b")
	s.narrated("broker-1 finds a corrupt batch at offset 0 of t-0", "broker-1 repairs the batch",
		"broker-2 detects that its disk has stalled")
}

func TestEqualChangesShareALine(t *testing.T) {
	s := start(t, "nodes 3 controllers=1", "topic t partitions=12", "reassign t-0 on=1,3,2", "kill 3",
		"wait fenced 3")
	s.narrated("sets the replicas of t-0 to broker-1, broker-3, broker-2",
		"removes broker-3 from the ISR of t-0, t-1 and 6 more partitions",
		"elects broker-1 leader of t-2, t-5, t-8, t-11 in epoch 1")
}

func TestWipedQuorumStartsANewCluster(t *testing.T) {
	s := start(t, "nodes 2 controllers=3", "topic t partitions=20", "wipe controllers for 1s",
		"wait controller != none", "wipe 1 for 1s", "wait 10s")
	s.narrated("is elected controller in quorum epoch")
	s.do("expect status broker-2 == up") // it keeps its data, because the cluster ID is new
	s.equal(len(s.State().Partitions), 20)
	s.do("wipe 2 for 1s", "wait healthy", "topic u")
	s.equal(len(s.State().Partitions), 1)

	s = start(t, "nodes 1", "topic t", "wipe 1 for 1s", "wait healthy")
	s.equal(len(s.State().Partitions), 0)
}
