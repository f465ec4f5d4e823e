package server_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin/tiered"
	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/protocol/ancestry"
	"odradek/core/remote"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
	"odradek/sim"
	"odradek/sim/client"
	"odradek/sim/server"
	"odradek/sim/simobjects"
)

// operatorLink implements tiered.RepairCluster.
type operatorLink struct {
	set   *tieredSet
	world *env.World
}

func (l operatorLink) Request(t *task.Task, to kafka.BrokerID, q kmsg.Request) (
	kmsg.Response, error) {
	at := int(to) - 1
	if to == kafka.NoBroker {
		at = slices.IndexFunc(l.set.nodes, func(n *server.Node) bool { return n.Up() })
	}
	conn, err := l.set.dial(t, l.world, l.set.nodes[at].Address())
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	q.SetVersion(map[kmsg.Key]int16{kmsg.Metadata: 12, kmsg.ListOffsets: 8, kmsg.Fetch: 13,
		kmsg.ElectLeaders: 2, kmsg.OffsetForLeaderEpoch: 4, kmsg.DescribeConfigs: 4,
		kmsg.DescribeLogDirs: 4}[kmsg.Key(q.Key())])
	if _, response := conn.Call(t, q); response != nil {
		return response, nil
	}
	return nil, client.ErrGone
}

// operate runs an operator's command on the first partition of a topic.
func (s *tieredSet) operate(topic string,
	command func(*task.Task, *tiered.RepairPartition) error) error {
	var result error
	s.run(5*time.Minute, func(t *task.Task, w *env.World, _ *client.Client) {
		c := &tiered.RepairClient{Cluster: operatorLink{s, w}, Now: s.driver.Wall,
			Bucket: &remote.Bucket{Store: s.bucket, Random: w.Random}}
		all, err := c.Describe(t, topic)
		if err == nil {
			err = command(t, &all[0])
		}
		result = err
	})
	return result
}

func recoverFromBucket(t *task.Task, p *tiered.RepairPartition) error {
	if len(tiered.OfflinePartitions(t, []tiered.RepairPartition{*p})) == 0 {
		return errors.New("the partition is served")
	}
	r, err := p.PlanRecovery(t)
	if err == nil {
		err = r.Start(t)
	}
	if err == nil {
		err = r.Await(t, time.Minute)
	}
	return err
}

// expectKeys checks the keys that a node serves from an offset to its log end offset.
func (s *tieredSet) expectKeys(n *server.Node, offset kafka.Offset, want string) {
	s.t.Helper()
	var keys []string
	for tries := 0; offset < s.log(n).LogEndOffset() && tries < 5; tries++ {
		var data []byte
		s.do(func(on *task.Task, of *client.Client) {
			conn := mustConnect(func() *client.Conn { return of.Broker(on, n.ID) })
			if p := s.fetch(on, conn, offset, ""); p != nil {
				data = slices.Clone(p.RecordBatches)
			} else {
				on.Sleep(time.Second)
			}
		})
		for b, rest, err := batch.Next(data); err == nil; b, rest, err = batch.Next(rest) {
			if _, key, found := strings.Cut(string(b.RecordBytes()), "key-"); found {
				keys = append(keys, key[:1])
			}
			offset = b.NextOffset()
			tries = 0
		}
	}
	if got := strings.Join(keys, ""); got != want || offset < s.log(n).LogEndOffset() {
		s.t.Fatalf("node %d serves %q up to offset %d, want %q", n.ID, got, offset, want)
	}
}

// writeKeys writes a record for each letter.
func (s *tieredSet) writeKeys(letters string) {
	for _, letter := range letters {
		s.write("key-" + string(letter))
	}
}

func (s *tieredSet) losses() []ancestry.Loss {
	q := &kmsg.MetadataRequest{Version: 12}
	ancestry.Request(q)
	report, err := ancestry.Read(s.call(s.leader(), q).(*kmsg.MetadataResponse), []string{"orders"})
	suite.NoError(s.t, err)
	return report.Topics[0].Losses
}

func (s *tieredSet) leader() *server.Node { return s.nodes[s.partition().Leader-1] }

func TestALostPartitionIsRecoveredFromTheBucket(t *testing.T) {
	suite.LongOnly(t)
	kinds := map[string][]string{
		"offloaded": {"local.retention.ms=1"},
		"compacted": {"cleanup.policy=compact", "min.cleanable.dirty.ratio=0"},
		"backed up": {"state.kind=repartition", "remote.storage.enable=false",
			"remote.log.delete.on.disable=true"},
	}
	losses := map[string]func(s *tieredSet){
		"nodes": func(*tieredSet) {},
		"disks": func(s *tieredSet) {
			s.emptyDisk(s.first)
			s.emptyDisk(s.second)
			s.steps(s.first.Start, s.second.Start)
		},
		"empty directories by hand": func(s *tieredSet) {
			for _, n := range []*server.Node{s.first, s.second} {
				s.emptyDisk(n)
				s.steps(n.Start, n.Stop)
				n.Disk().Put("orders-0/partition.metadata",
					fmt.Appendf(nil, "version: 0\ntopic_id: %s\n", s.topic.Topic))
				s.steps(n.Start)
			}
		},
	}
	for kind, configs := range kinds {
		for name, lose := range losses {
			t.Run(kind+"/"+name, func(t *testing.T) { checkRecovery(t, configs, lose) })
		}
	}
}

func checkRecovery(t *testing.T, configs []string, lose func(*tieredSet)) {
	s := newTieredSet(t, configs[0])
	s.configure(configs...)
	s.assignTo(s.first, s.second)
	s.writeKeys("abc")
	end := s.bucket.Begin(simobjects.Outage{Writes: true, Err: env.ErrThrottled})
	s.writeKeys("xy")
	position := s.log(s.first).LogEndOffset()
	s.steps(s.second.Stop, s.first.Stop, end, func() { lose(s) })
	s.cluster.WaiveCommittedRecords("orders")
	suite.NoError(t, s.operate("orders", recoverFromBucket))
	s.writeKeys("d")
	s.expectKeys(s.leader(), 0, "abcd")
	s.expectKeys(s.leader(), position, "d")
	want := ancestry.Loss{Start: 4, End: int64(s.log(s.leader()).LogEndOffset() - 1), Tail: true}
	if got := s.losses(); !slices.Equal(got, []ancestry.Loss{want}) {
		t.Errorf("losses %+v, want %+v", got, want)
	}
	for _, n := range s.nodes { // a lost node returns with its disk
		if n.Up() {
			s.steps(n.Kill)
		}
		s.steps(n.Start)
	}
	s.world.RunFor(30 * time.Second)
	s.writeKeys("e")
	s.expect(s.leader(), 2)
	for _, id := range s.partition().ISR {
		s.expectKeys(s.nodes[id-1], 0, "abcde")
	}
	s.objectWith("key-e")
}

func TestANewReplicaCopiesAGap(t *testing.T) {
	suite.LongOnly(t)
	for _, policy := range []string{"compact", "delete"} {
		t.Run(policy, func(t *testing.T) {
			s := newTieredSet(t, "cleanup.policy="+policy, "min.cleanable.dirty.ratio=0")
			s.configure("state.kind=changelog", "remote.storage.enable=false",
				"remote.log.delete.on.disable=true")
			s.assignTo(s.first)
			s.writeKeys("ab")
			s.steps(s.first.Stop, func() { s.emptyDisk(s.first) }, s.first.Start)
			s.cluster.WaiveCommittedRecords("orders")
			suite.NoError(t, s.operate("orders", recoverFromBucket))
			if got, _ := s.log(s.first).ClosedAfter(4); got > 2 {
				t.Errorf("the gap has %d segments", got)
			}
			s.steps(s.first.Kill, s.first.Start)
			s.world.RunFor(30 * time.Second)
			s.writeKeys("cd")
			s.world.RunFor(time.Minute)
			s.assignTo(s.second)
			s.steps(s.second.Kill, s.second.Start)
			s.world.RunFor(time.Minute)
			s.steps(s.second.Stop, s.second.Start)
			s.writeKeys("e")
			s.expect(s.second, 1)
			s.expectKeys(s.second, 0, "abcde")
			s.expectKeys(s.second, 5_000_000_000, "cde")
			s.objectWith("key-e")
		})
	}
}

func TestAReplicaWithMoreRecordsIsPreferredToTheBucket(t *testing.T) {
	suite.LongOnly(t)
	s := newTieredSet(t)
	s.assignTo(s.first, s.second)
	s.bucket.Begin(simobjects.Outage{Writes: true, Err: env.ErrThrottled})
	s.writeKeys("a")
	s.steps(s.second.Stop, s.first.Stop, s.second.Start)
	if err := s.operate("orders", recoverFromBucket); !errors.Is(err, kafka.ErrPolicyViolation) {
		t.Errorf("got %v", err)
	}
}

func TestAReplicaThatReturnsAtThePromptPreventsTheRecovery(t *testing.T) {
	suite.LongOnly(t)
	s := newTieredSet(t)
	s.assignTo(s.first)
	s.steps(s.first.Stop)
	s.world.RunAt(s.world.Now().Plus(5*time.Second), s.first.Start)
	err := s.operate("orders", func(t *task.Task, p *tiered.RepairPartition) error {
		r, err := p.PlanRecovery(t)
		if err != nil {
			return err
		}
		t.Sleep(10 * time.Second)
		return r.Start(t)
	})
	if !errors.Is(err, kafka.ErrFencedLeaderEpoch) || len(s.losses()) > 0 {
		t.Errorf("got %v", err)
	}
}

// The store is down, so only the replica's own files can show the log start offset.
func TestTheLogStartOffsetSurvivesTheLossOfStateAndEpochs(t *testing.T) {
	suite.LongOnly(t)
	s := newTieredSet(t, "local.retention.ms=1")
	s.assignTo(s.first)
	s.writeKeys("abc")
	s.call(s.first, &kmsg.DeleteRecordsRequest{TimeoutMillis: 1000,
		Topics: []kmsg.DeleteRecordsRequestTopic{{Topic: "orders",
			Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Offset: 2}}}}})
	s.bucket.Begin(simobjects.Outage{Reads: true, Writes: true, Err: env.ErrThrottled})
	s.steps(s.first.Stop)
	for _, name := range []string{"odradek.log-states", "orders-0/leader-epoch-checkpoint"} {
		s.first.Disk().RemoveAll(name)
	}
	s.steps(s.first.Start)
	if l := s.log(s.first); l.LogStartOffset() != 2 || l.LocalStartOffset() != 4 {
		t.Errorf("the log starts at %d, and locally at %d: %v", l.LogStartOffset(), l.LocalStartOffset(),
			l.Failed())
	}
}

func TestARecoveredStandalonePartitionRestartsWithoutTheStore(t *testing.T) {
	s := newRig(t, sim.Config{Seed: 1})
	n := s.addNode(server.Config{ID: 1,
		Settings: config.Sources{File: config.RemoteStorageURL + "=s3://bucket"}})
	n.Bucket = simobjects.New()
	s.world.RunFor(5 * time.Second)
	id := kafka.TopicPartition{Topic: kafka.TopicID{1, 2, 3}}
	topic := kmsg.CreateTopicsRequestTopic{Topic: "restored", NumPartitions: 1, ReplicationFactor: 1,
		Configs: []kmsg.CreateTopicsRequestTopicConfig{
			{Name: config.RemoteStorageEnable, Value: new("true")}}}
	remote.Adoption{ID: id.Topic, LeaderEpoch: 5}.Write(&topic)
	s.call(n, &kmsg.CreateTopicsRequest{Version: 7, TimeoutMillis: 1000,
		Topics: []kmsg.CreateTopicsRequestTopic{topic}})
	s.world.RunFor(10 * time.Second)
	n.Bucket.Begin(simobjects.Outage{Reads: true, Err: env.ErrUnavailable})
	s.kill(n, 5*time.Second)
	n.Start()
	s.world.RunFor(10 * time.Second)
	if !n.Shards()[0].Replica(id).Leads() {
		t.Error("the partition waits for the store again")
	}
}
