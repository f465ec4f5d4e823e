package server_test

import (
	"bytes"
	"fmt"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/protocol/healing/healingconfig"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
	"odradek/sim/client"
	"odradek/sim/server"
)

const (
	// retiredBytes is the size of the log that is retired, and takes 32 s to read at retireRate.
	retiredBytes, retireRate = 2 << 20, 64 << 10
	retiredBatchBytes        = 32 << 10
)

// meteredSet is a replicaSet that counts the bytes read from the segments of its topics.
type meteredSet struct {
	*replicaSet
	fromLogs, fromStrays int
}

// newMeteredSet returns brokers with two shards each, which neither scrub nor heal.
func newMeteredSet(t *testing.T) *meteredSet {
	s := &meteredSet{replicaSet: startReplicaSet(t, nil, nodeIDs(4, 5, 6),
		config.Entry{Name: config.ScrubBytesPerSecond, Value: "0"},
		config.Entry{Name: healingconfig.Mode, Value: healingconfig.Plan},
		config.Entry{Name: healingconfig.Rate, Value: fmt.Sprint(retireRate)})}
	s.boots = func(w *env.World) { w.Disk = meteredDisk{w.Disk, s} }
	for _, n := range []*server.Node{s.first, s.second, s.third} {
		n.StartWith(2)
		s.steps(n.Stop, n.Start)
	}
	return s
}

type meteredDisk struct {
	env.Disk
	set *meteredSet
}

func (d meteredDisk) Open(name string) (env.File, error) {
	file, err := d.Disk.Open(name)
	return d.meter(name, file), err
}

func (d meteredDisk) Create(name string) (env.File, error) {
	file, err := d.Disk.Create(name)
	return d.meter(name, file), err
}

func (d meteredDisk) meter(name string, file env.File) env.File {
	switch {
	case file == nil || path.Ext(name) != ".log" || strings.HasPrefix(name, kafka.MetadataTopic):
		return file
	case strings.HasSuffix(path.Dir(name), "-stray"):
		return meteredFile{file, &d.set.fromStrays}
	}
	return meteredFile{file, &d.set.fromLogs}
}

type meteredFile struct {
	env.File
	bytes *int
}

func (f meteredFile) ReadAt(t *task.Task, p []byte, at kafka.Position) (int, error) {
	n, err := f.File.ReadAt(t, p, at)
	*f.bytes += n
	return n, err
}

func (f meteredFile) ReadNow(p []byte, at kafka.Position) (int, error) {
	n, err := f.File.ReadNow(p, at)
	*f.bytes += n
	return n, err
}

// fill commits about size bytes to a partition.
func (s *replicaSet) fill(id kafka.TopicPartition, size int) {
	writer := &ordersCluster{rig: s.rig, topic: id}
	s.doWithin(time.Minute, func(on *task.Task, of *client.Client) {
		b := batch.NewBuilder()
		b.Append(s.driver.Wall(), nil, make([]byte, min(size, retiredBatchBytes)))
		for records := b.Build(); size > 0; {
			if _, ok := writer.produce(on, of, records); ok {
				size -= retiredBatchBytes
			}
		}
	})
}

// directories returns the names of a node's logs and strays that start with a prefix.
func directories(n *server.Node, prefix string) []string {
	return slices.DeleteFunc(n.Disk().Names(""),
		func(name string) bool { return !strings.HasPrefix(name, prefix) })
}

// timeToFree calls begin, and returns the virtual time until a node has no directory of a topic. It
// resets the counters of bytes read.
func (s *meteredSet) timeToFree(n *server.Node, topic string, begin func()) time.Duration {
	s.t.Helper()
	if len(directories(n, topic)) == 0 {
		s.t.Fatal("the log was deleted too early")
	}
	s.fromLogs, s.fromStrays = 0, 0
	started := s.world.Now()
	begin()
	if !s.within(5*time.Minute, func() bool { return len(directories(n, topic)) == 0 }) {
		s.t.Fatalf("%v are never deleted", directories(n, topic))
	}
	took := s.world.Now().Since(started)
	s.t.Logf("freed after %v; read %d bytes of logs and %d of strays", took, s.fromLogs, s.fromStrays)
	return took
}

// move reassigns the first count partitions of a topic, and does not wait for the result.
func (s *replicaSet) move(topic string, count int, nodes ...*server.Node) {
	moves := kmsg.AlterPartitionAssignmentsRequestTopic{Topic: topic}
	for i := range count {
		p := kmsg.AlterPartitionAssignmentsRequestTopicPartition{Partition: int32(i)}
		for _, n := range nodes {
			p.Replicas = append(p.Replicas, int32(n.ID))
		}
		moves.Partitions = append(moves.Partitions, p)
	}
	s.call(nodes[0], &kmsg.AlterPartitionAssignmentsRequest{TimeoutMillis: 10_000,
		Topics: []kmsg.AlterPartitionAssignmentsRequestTopic{moves}})
}

func TestAReplicaRetiresWithoutAReadIfTwoRemain(t *testing.T) {
	suite.LongOnly(t)
	// Each case returns the step after which the third node can free the space.
	for name, prepare := range map[string]func(*meteredSet) func(){
		"running": func(s *meteredSet) func() {
			return func() { s.move("orders", 1, s.first, s.second) }
		},
		"down": func(s *meteredSet) func() {
			s.steps(s.third.Stop)
			s.assignTo(s.first, s.second)
			return s.third.Start
		},
		"killed while verifying": func(s *meteredSet) func() {
			s.world.PartitionLink(s.third.Node, s.first.Node)
			s.world.PartitionLink(s.third.Node, s.second.Node)
			s.assignTo(s.first, s.second)
			s.steps(s.third.Kill)
			s.world.RepairLink(s.third.Node, s.first.Node)
			s.world.RepairLink(s.third.Node, s.second.Node)
			return s.third.Start
		},
		"killed during the startup that sets it aside": func(s *meteredSet) func() {
			s.steps(s.third.Stop)
			s.assignTo(s.first, s.second)
			s.third.Start()
			s.await("the stray", func() bool {
				return s.countLogged("reassigned while this node was down") > 0
			})
			s.steps(s.third.Kill)
			return s.third.Start
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newMeteredSet(t)
			s.fill(s.topic, retiredBytes)
			if took := s.timeToFree(s.third, "orders", prepare(s)); took > 3*time.Second {
				t.Errorf("the space is free after %v", took)
			}
			if s.fromLogs > 0 || s.fromStrays > retiredBytes/4 {
				t.Errorf("read %d bytes of logs and %d of the stray", s.fromLogs, s.fromStrays)
			}
		})
	}
}

// createFilled creates a topic on all brokers, and commits size bytes to each of its partitions.
func (s *replicaSet) createFilled(topic string, count, size int) {
	response := s.call(s.first, &kmsg.CreateTopicsRequest{Version: 7, TimeoutMillis: 30_000,
		Topics: []kmsg.CreateTopicsRequestTopic{{Topic: topic, NumPartitions: int32(count),
			ReplicationFactor: 3}}})
	id := response.(*kmsg.CreateTopicsResponse).Topics[0].TopicID
	s.world.RunFor(3 * time.Second)
	for i := range count {
		s.fill(kafka.TopicPartition{Topic: id, Partition: kafka.Partition(i)}, size)
	}
}

func TestASoleRemainingReplicaIsReadAtTheHealersRate(t *testing.T) {
	suite.LongOnly(t)
	const partitions, expected = 8, retiredBytes / retireRate * time.Second
	for _, restarts := range []bool{false, true} {
		s := newMeteredSet(t)
		s.createFilled("sole", partitions, retiredBytes/partitions)
		begin := func() { s.move("sole", partitions, s.first) }
		if restarts {
			s.steps(begin, s.third.Kill)
			begin = s.third.Start
		}
		took := s.timeToFree(s.third, "sole", begin)
		if took < expected*3/4 || took > expected+3*time.Second || s.fromLogs < retiredBytes*3/4 {
			t.Errorf("restarts: %t: read %d bytes in %v", restarts, s.fromLogs, took)
		}
	}
}

func TestManyReplicasRetireTogetherAndAheadOfSlowOnes(t *testing.T) {
	suite.LongOnly(t)
	const slow = 8
	const many = 500
	s := newMeteredSet(t)
	s.createFilled("sole", slow, retiredBytes/slow)
	s.createFilled("many", many, 100)
	s.steps(s.third.Stop)
	s.move("sole", slow, s.first)
	s.move("many", many, s.first, s.second)
	s.world.RunFor(3 * time.Second)
	// Each replica costs a few disk syncs. The sole replicas take 32 s to read.
	limit := 2*time.Second + time.Duration(many)*10*time.Millisecond
	if took := s.timeToFree(s.third, "many", s.third.Start); took > limit {
		t.Errorf("the space is free after %v", took)
	}
	if len(directories(s.third, "sole")) == 0 {
		t.Error("the sole replicas were not read")
	}
}

func TestARemovedLeadersUncommittedRecordsAreNotKept(t *testing.T) {
	suite.LongOnly(t)
	s := newReplicaSetWithControllers(t, config.FlushDurable, "1")
	s.world.PartitionLink(s.first.Node, s.second.Node)
	s.world.PartitionLink(s.first.Node, s.third.Node)
	b := batch.NewBuilder()
	b.Append(s.driver.Wall(), nil, []byte("uncommitted"))
	s.call(s.first, &kmsg.ProduceRequest{Version: 13, Acks: 1, TimeoutMillis: 1000,
		Topics: []kmsg.ProduceRequestTopic{{TopicID: s.topic.Topic,
			Partitions: []kmsg.ProduceRequestTopicPartition{{Records: b.Build()}}}}})
	s.move("orders", 1, s.second, s.third)
	s.await("the stray", func() bool {
		return bytes.Contains(strayBytes(s.first), []byte("uncommitted"))
	})
	s.world.RepairLink(s.first.Node, s.second.Node)
	s.world.RepairLink(s.first.Node, s.third.Node)
	s.world.RunFor(15 * time.Second)
	if kept := directories(s.first, "orders"); len(kept) > 0 {
		t.Errorf("%v was kept", kept)
	}
}

// The new leader's log is longer than the stray, and is not read. The former leader has crashed
// before it could checkpoint its high watermark.
func TestLeaderEpochsRevealWhatAnUncleanElectionHasLost(t *testing.T) {
	suite.LongOnly(t)
	for _, running := range []bool{false, true} {
		s := newReplicaSetWithControllers(t, config.FlushDurable, "1")
		s.commitKeys("common")
		s.steps(s.second.Kill, s.third.Kill)
		s.commitKeys("precious")
		s.first.Kill()
		s.steps(s.second.Start, s.third.Start, s.electUncleanly)
		s.commitKeys("other", "records", "instead")
		s.world.PartitionLink(s.first.Node, s.second.Node)
		s.world.PartitionLink(s.first.Node, s.third.Node)
		if running {
			s.steps(s.first.Start)
		}
		s.assignTo(s.second, s.third)
		if !running {
			s.steps(s.first.Start)
		}
		s.world.RepairLink(s.first.Node, s.second.Node)
		s.world.RepairLink(s.first.Node, s.third.Node)
		s.world.RunFor(30 * time.Second)
		s.steps(s.first.Stop, s.first.Start)
		kept := strayBytes(s.first)
		if !bytes.Contains(kept, []byte("precious")) || bytes.Contains(kept, []byte("common")) {
			t.Errorf("running: %t: kept %q, want only the lost record", running, kept)
		}
	}
}

// A fork loses the topic. Its namesake has a longer log in the stray's leader epoch.
func TestAStrayIsNotComparedWithARecreatedTopic(t *testing.T) {
	suite.LongOnly(t)
	s := newReplicaSetWithControllers(t, config.FlushDurable, "1")
	s.steps(func() { s.deleteTopic("orders") }, s.all[3].Stop, func() { s.do(s.createOrders) })
	s.commitKeys("precious")
	s.steps(s.third.Kill)
	s.assignTo(s.first)
	s.steps(s.first.Kill, s.third.Start, s.third.Stop, s.second.Stop, s.fork)
	for _, n := range s.nodes {
		n.Disk().RemoveAll(kafka.MetadataTopic + "-0")
		n.Start()
	}
	s.world.RunFor(30 * time.Second)
	lost := s.topic
	s.do(s.createOrders)
	if s.topic == lost {
		t.Fatal("the topic was not recreated")
	}
	s.commitKeys("other", "records", "instead")
	s.steps(s.third.Stop, s.third.Start)
	s.world.RunFor(30 * time.Second)
	if !bytes.Contains(strayBytes(s.third), []byte("precious")) {
		t.Error("the log was deleted")
	}
}

// Earlier releases mark only the strays that their startup sets aside. An unmarked one may be a
// backup, or may have records that an election lost before retention passed them.
func TestOnlyTheMarkedStraysOfAnEarlierReleaseAreRetired(t *testing.T) {
	suite.LongOnly(t)
	const marked, unmarked = "orders-0.1-stray", "orders-0.2-stray"
	s := newReplicaSetWithControllers(t, config.FlushDurable, "1")
	s.steps(s.third.Stop)
	d := s.third.Disk()
	for _, name := range d.Names("orders-0") {
		content, _ := d.Contents("orders-0/" + name)
		d.Put(marked+"/"+name, bytes.Clone(content))
		d.Put(unmarked+"/"+name, bytes.Clone(content))
	}
	d.Put(marked+"/odradek.unassigned", nil)
	s.assignTo(s.first, s.second)
	s.steps(s.third.Start)
	if kept := directories(s.third, "orders"); !slices.Equal(kept, []string{unmarked}) {
		t.Errorf("%v were kept, want only %s", kept, unmarked)
	}
}
