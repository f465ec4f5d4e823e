package server_test

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/metadata/config"
	"odradek/core/protocol/dirstate"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
	"odradek/sim"
	"odradek/sim/client"
	"odradek/sim/server"
)

func (s *replicaSet) request(q kmsg.Request) {
	s.do(func(on *task.Task, of *client.Client) {
		mustConnect(func() *client.Conn { return of.Any(on) }).Call(on, q)
	})
	s.world.RunFor(3 * time.Second)
}

func (s *replicaSet) electUncleanly() {
	s.cluster.WaiveCommittedRecords("orders")
	s.request(&kmsg.ElectLeadersRequest{Version: 2, ElectionType: 1, TimeoutMillis: 1000,
		Topics: []kmsg.ElectLeadersRequestTopic{{Topic: "orders", Partitions: []int32{0}}}})
}

func (s *replicaSet) assignTo(nodes ...*server.Node) {
	var ids []int32
	for _, n := range nodes {
		ids = append(ids, int32(n.ID))
	}
	s.request(&kmsg.AlterPartitionAssignmentsRequest{TimeoutMillis: 1000,
		Topics: []kmsg.AlterPartitionAssignmentsRequestTopic{{Topic: "orders",
			Partitions: []kmsg.AlterPartitionAssignmentsRequestTopicPartition{{Replicas: ids}}}}})
}

// strayBytes returns the concatenated contents of the first segment of each stray partition on a
// node.
func strayBytes(n *server.Node) (all []byte) {
	for _, d := range n.Disks() {
		for _, name := range d.Names("") {
			if strings.HasSuffix(name, "-stray") {
				content, _ := d.Contents(name + strings.TrimPrefix(firstSegment, "orders-0"))
				all = append(all, content...)
			}
		}
	}
	return all
}

// loseLeaderWhileUnmounted restarts both followers with empty mount points while they cannot reach
// the leader, and then kills the leader. The returned function restarts a follower with its
// original disks.
func loseLeaderWhileUnmounted(t *testing.T) (s *replicaSet, mount func(*server.Node)) {
	s = newReplicaSetWithControllers(t, config.FlushDurable, "1")
	mounted := map[*server.Node][]sim.LogDir{}
	for _, n := range []*server.Node{s.second, s.third} {
		n.Kill()
		n.Disk().RemoveAll("orders-0")
		n.LogDirs = []sim.LogDir{n.AddDisk("/a"), n.AddDisk("/b")}
		s.steps(n.Start, s.commit, n.Kill)
		mounted[n] = slices.Clone(n.LogDirs)
	}
	s.steps(s.second.Start, s.third.Start)
	s.expect(s.first, 3)
	for _, n := range []*server.Node{s.second, s.third} {
		s.world.PartitionLink(s.first.Node, n.Node)
		n.Kill()
		at := slices.IndexFunc(n.LogDirs,
			func(d sim.LogDir) bool { return d.Disk.Names("orders-0") != nil })
		n.LogDirs[at] = n.AddDisk(n.LogDirs[at].Path)
		n.LogDirs[at].Disk.Put(dirstate.InitializedFile, nil) // by mistake
		s.steps(n.Start)
	}
	s.steps(s.first.Kill)
	s.expect(nil, 1)
	return s, func(n *server.Node) {
		s.steps(n.Stop, func() { n.LogDirs = mounted[n] }, n.Start)
	}
}

func TestAReturningDiskWinsAnUncleanElection(t *testing.T) {
	suite.LongOnly(t)
	s, mount := loseLeaderWhileUnmounted(t)
	mount(s.third)
	s.electUncleanly()
	s.expect(s.third, 2)
	s.do(s.readAll)
}

func TestRecordsThatAnUncleanLeaderLacksAreSetAside(t *testing.T) {
	suite.LongOnly(t)
	s, mount := loseLeaderWhileUnmounted(t)
	want, _ := s.first.Disk().Contents(firstSegment)
	s.electUncleanly()
	mount(s.third)
	s.expect(s.second, 2)
	if got := strayBytes(s.third); !bytes.Equal(got, want) {
		t.Errorf("%d of %d bytes were set aside", len(got), len(want))
	}
}

// segmentWith returns the name and contents of the node's segment that contains text.
func (s *replicaSet) segmentWith(n *server.Node, text string) (name string, content []byte) {
	s.t.Helper()
	for _, name := range n.Disk().Names("orders-0") {
		content, _ := n.Disk().Contents("orders-0/" + name)
		if strings.HasSuffix(name, ".log") && bytes.Contains(content, []byte(text)) {
			return "orders-0/" + name, content
		}
	}
	s.t.Fatalf("node %d lacks %q", n.ID, text)
	return "", nil
}

// corruptText flips a bit in the first occurrence of text in a node's log, and returns the intact
// segment.
func (s *replicaSet) corruptText(n *server.Node, text string) []byte {
	s.t.Helper()
	name, intact := s.segmentWith(n, text)
	if !n.Disk().Corrupt(name, int64(bytes.Index(intact, []byte(text))), 1) {
		s.t.Fatal("the record is not on disk")
	}
	return intact
}

func (s *replicaSet) expectSegment(want []byte, nodes ...*server.Node) {
	s.t.Helper()
	s.world.RunFor(10 * time.Second)
	for _, n := range nodes {
		if got, _ := n.Disk().Contents(firstSegment); !bytes.HasPrefix(got, want) {
			s.t.Errorf("node %d lacks the intact records", n.ID)
		}
	}
}

// commitKeys writes one batch, whose values equal its keys.
func (s *replicaSet) commitKeys(keys ...string) {
	s.do(func(on *task.Task, of *client.Client) {
		b := batch.NewBuilder()
		for _, key := range keys {
			b.Append(s.driver.Wall(), []byte(key), []byte(key))
		}
		for records, ok := b.Build(), false; !ok; {
			_, ok = s.produce(on, of, records)
		}
	})
}

func TestARemovedReplicaStaysUntilTheLeaderIsVerified(t *testing.T) {
	suite.LongOnly(t)
	s := newReplicaSetWithControllers(t, config.FlushDurable, "1")
	s.commitKeys("precious")
	if s.assignTo(s.first, s.second); strayBytes(s.third) != nil {
		t.Error("the copy of an intact log was kept")
	}
	s.steps(s.first.Stop, s.first.Start)
	intact := s.corruptText(s.first, "precious")
	if s.assignTo(s.first); !bytes.Equal(strayBytes(s.second), intact) {
		t.Fatal("the last intact copy was deleted")
	}
	s.assignTo(s.first, s.second)
	if s.expectSegment(intact, s.first, s.second); strayBytes(s.second) != nil {
		t.Error("the stray has outlived the repair")
	}
}

// compactWithoutFollower replicates a batch, stops the only follower, and lets the leader compact.
func compactWithoutFollower(t *testing.T, stop func(*server.Node), keys ...string) *replicaSet {
	s := newReplicaSetWithControllers(t, config.FlushDurable, "1")
	s.assignTo(s.first, s.second)
	topic := kmsg.AlterConfigsRequestResource{ResourceType: kmsg.ConfigResourceTypeTopic,
		ResourceName: "orders"}
	for _, c := range [][2]string{{config.CleanupPolicy, "compact"}, {config.SegmentMs, "1000"},
		{config.MinCleanableDirtyRatio, "0"}} {
		topic.Configs = append(topic.Configs,
			kmsg.AlterConfigsRequestResourceConfig{Name: c[0], Value: &c[1]})
	}
	s.request(&kmsg.AlterConfigsRequest{Resources: []kmsg.AlterConfigsRequestResource{topic}})
	s.commitKeys(keys...)
	s.steps(func() { stop(s.second) })
	for range 12 {
		s.steps(func() { s.commitKeys("churn") })
	}
	return s
}

// The follower's corrupt batch cannot be repaired in place, because compaction has removed records
// from the leader's copy. The follower must re-replicate the log.
func TestRepairByReplicatingAgain(t *testing.T) {
	suite.LongOnly(t)
	s := compactWithoutFollower(t, (*server.Node).Stop, "churn", "precious")
	s.corruptText(s.second, "precious")
	s.steps(s.second.Start)
	s.world.RunFor(30 * time.Second)
	s.expect(s.first, 2)
	_, stored := s.segmentWith(s.second, "precious")
	if bytes.Count(stored, []byte("precious")) != 2 || strayBytes(s.second) != nil {
		t.Error("the follower has not replaced its log")
	}
}

// The follower must re-replicate its log, but holds the only intact copy of a record. It must keep
// the old log until the leader is repaired, even though it crashed before checkpointing a high
// watermark.
func TestACompactedLogStaysUntilTheLeaderIsVerified(t *testing.T) {
	suite.LongOnly(t)
	s := compactWithoutFollower(t, (*server.Node).Kill, "precious")
	s.steps(s.first.Stop, s.first.Start)
	intact := s.corruptText(s.first, "precious")
	s.second.Start()
	s.world.RunFor(5 * time.Second)
	s.expect(s.first, 2)
	if s.second.Shards()[0].Replica(s.topic).Log.Resets() != 1 {
		t.Error("the follower did not re-replicate")
	}
	s.expectSegment(intact[:bytes.LastIndex(intact, []byte("precious"))], s.first, s.second)
}

// Compaction has rewritten the leader's corrupt batch, so the follower's copy cannot repair it.
func TestTheLastCopyOfACompactedBatchIsKept(t *testing.T) {
	suite.LongOnly(t)
	s := compactWithoutFollower(t, (*server.Node).Kill, "churn", "precious")
	s.steps(s.first.Stop, s.first.Start)
	s.corruptText(s.first, "precious")
	s.second.Start()
	s.world.RunFor(30 * time.Second)
	if _, stored := s.segmentWith(s.second, "precious"); bytes.Count(stored, []byte("precious")) != 2 {
		t.Error("the follower has discarded the only intact copy")
	}
	if s.countLogged("cannot repair a corrupt replica") == 0 {
		t.Error("the leader does not report the corruption")
	}
}
