package server_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/protocol/dirstate"
	"odradek/sim"
	"odradek/sim/server"
)

const (
	year = 365 * 24 * time.Hour
	// afterProbation outlasts the probation in clockSettings.
	afterProbation = 25 * time.Second

	clockDisagrees = dirstate.ClockDisagrees | dirstate.ClockFarOff

	clockSettings = `clock.probation.ms=20000
log.retention.check.interval.ms=500
log.cleaner.backoff.ms=500
offsets.retention.check.interval.ms=500
offsets.retention.minutes=2
offsets.topic.num.partitions=1
offsets.topic.replication.factor=1
min.insync.replicas=1
`
)

// clockTest has a topic with a replica on each broker, led by node 1, and a group.
type clockTest struct{ *rig }

// newClockTest starts a node for each clock error. Without voters the node is standalone.
func newClockTest(t *testing.T, voters []kafka.BrokerID, settings string,
	errors ...time.Duration) clockTest {
	s := clockTest{newRig(t, sim.Config{Seed: 1})}
	var replicas []int32
	for i, by := range errors {
		n := s.addNode(server.Config{ID: kafka.BrokerID(i + 1), Cluster: voters, Joins: len(voters) == 1,
			Shards: 2, Settings: config.Sources{
				File: clockSettings + strings.ReplaceAll(settings, " ", "\n")}})
		n.MissetClock(by)
		replicas = append(replicas, int32(n.ID))
	}
	s.world.RunFor(8 * time.Second)
	s.create(s.nodes[0], "t", replicas...)
	s.call(s.nodes[0], &kmsg.FindCoordinatorRequest{CoordinatorKey: "g"})
	s.world.RunFor(5 * time.Second)
	return s
}

func (s clockTest) leader(topic string) *server.Node {
	return s.nodes[s.partition(s.nodes[0], topic).Leader-1]
}

// produce writes a record whose timestamp is ahead of the true time.
func (s clockTest) produce(ahead time.Duration, key string, value []byte) {
	s.t.Helper()
	if code := s.tryProduce(ahead, key, value); code != kafka.None {
		s.t.Fatalf("Produce: %v", code)
	}
}

func (s clockTest) tryProduce(ahead time.Duration, key string, value []byte) kafka.ErrorCode {
	return kafka.ErrorCode(s.send(ahead, key, value).ErrorCode)
}

func (s clockTest) send(ahead time.Duration, key string,
	value []byte) kmsg.ProduceResponseTopicPartition {
	n := s.leader("t")
	b := batch.NewBuilder()
	b.Append(n.Wall()+kafka.Timestamp((ahead-n.ClockError()).Milliseconds()), []byte(key), value)
	r := s.call(n, &kmsg.ProduceRequest{Version: 9, Acks: -1, TimeoutMillis: 1000,
		Topics: []kmsg.ProduceRequestTopic{{Topic: "t",
			Partitions: []kmsg.ProduceRequestTopicPartition{{Records: b.Build()}}}}})
	return r.(*kmsg.ProduceResponse).Topics[0].Partitions[0]
}

// fill writes a record and commits an offset.
func (s clockTest) fill() {
	s.t.Helper()
	s.produce(0, "k", []byte("v"))
	s.call(s.leader(kafka.ConsumerOffsetsTopic), &kmsg.OffsetCommitRequest{Version: 8, Generation: -1,
		Group: "g", Topics: []kmsg.OffsetCommitRequestTopic{{Topic: "t",
			Partitions: []kmsg.OffsetCommitRequestTopicPartition{{}}}}})
}

// expectKept checks which of "record" and "offset" exist.
func (s clockTest) expectKept(want ...string) {
	s.t.Helper()
	var got []string
	if s.leader("t").Replica("t", 0).Log.LogStartOffset() == 0 {
		got = append(got, "record")
	}
	r := s.call(s.leader(kafka.ConsumerOffsetsTopic), &kmsg.OffsetFetchRequest{Version: 5, Group: "g"})
	if len(r.(*kmsg.OffsetFetchResponse).Topics) > 0 {
		got = append(got, "offset")
	}
	if !slices.Equal(got, want) {
		s.t.Fatalf("kept %v, want %v", got, want)
	}
}

// stores reports whether a segment of node 1 contains a text.
func (s clockTest) stores(text string) bool {
	d := s.nodes[0].Disk()
	return slices.ContainsFunc(d.Names("t-0"), func(name string) bool {
		contents, _ := d.Contents("t-0/" + name)
		return strings.HasSuffix(name, ".log") && strings.Contains(string(contents), text)
	})
}

func (s clockTest) expectConditions(n *server.Node, want dirstate.Conditions) {
	s.t.Helper()
	r := s.call(n, &kmsg.DescribeLogDirsRequest{Version: 4}).(*kmsg.DescribeLogDirsResponse)
	if got := dirstate.ReadConditions(&r.UnknownTags); got != want {
		s.t.Fatalf("node %d has the conditions %b, want %b", n.ID, got, want)
	}
}

func (s clockTest) expectLogged(text string, want int) {
	s.t.Helper()
	if got := s.countLogged(text); got != want {
		s.t.Errorf("%q is logged %d times, want %d", text, got, want)
	}
}

// misset changes the clocks of nodes, which may restart, and lets a few seconds pass.
func (s clockTest) misset(by time.Duration, restart bool, nodes ...*server.Node) {
	for _, n := range nodes {
		if restart {
			s.kill(n, 0)
		}
		n.MissetClock(by)
	}
	if restart {
		for _, n := range nodes {
			n.Start()
		}
	}
	s.world.RunFor(15 * time.Second)
}
