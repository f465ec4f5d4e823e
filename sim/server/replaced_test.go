package server_test

import (
	"bytes"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/dev/testkit/suite"
)

func TestAReturningNodeDeletesItsReplacedLog(t *testing.T) {
	suite.LongOnly(t)
	s := newReplicaSetWithControllers(t, config.FlushDurable, "1")
	s.commitKeys("precious")
	s.steps(s.third.Kill)
	s.assignTo(s.first, s.second)
	s.steps(s.second.Kill, s.third.Start, s.third.Stop, s.third.Start)
	if strayBytes(s.third) == nil {
		t.Fatal("the log was deleted while the partition is under-replicated")
	}
	s.second.Start()
	s.world.RunFor(15 * time.Second)
	if strayBytes(s.third) != nil {
		t.Error("the copy of an intact log was kept")
	}
}

func TestAReturningNodeKeepsTheLastIntactCopy(t *testing.T) {
	suite.LongOnly(t)
	s := newReplicaSetWithControllers(t, config.FlushDurable, "1")
	s.commitKeys("precious")
	s.steps(s.third.Kill)
	s.assignTo(s.first)
	s.steps(s.first.Stop, s.first.Start)
	intact := s.corruptText(s.first, "precious")
	s.third.Start()
	s.world.RunFor(30 * time.Second)
	if !bytes.Equal(strayBytes(s.third), intact) {
		t.Error("the last intact copy was deleted")
	}
}

func TestAReturningNodeKeepsRecordsThatTheLeaderLacks(t *testing.T) {
	suite.LongOnly(t)
	s := newReplicaSetWithControllers(t, config.FlushDurable, "1")
	s.commitKeys("common")
	s.steps(s.second.Kill, s.third.Kill)
	s.commitKeys("precious")
	s.steps(s.first.Kill, s.second.Start, s.electUncleanly)
	s.assignTo(s.second)
	s.first.Start()
	s.world.RunFor(30 * time.Second)
	if !bytes.Contains(strayBytes(s.first), []byte("precious")) {
		t.Error("the only copy of a committed record was deleted")
	}
	if bytes.Contains(strayBytes(s.first), []byte("common")) {
		t.Error("the whole log was kept")
	}
}

// The former leader follows the metadata, but cannot reach the new leader to compare their logs.
func TestAReplacedReplicaKeepsWhatAnUncleanElectionHasLost(t *testing.T) {
	suite.LongOnly(t)
	s := newReplicaSetWithControllers(t, config.FlushDurable, "1")
	s.assignTo(s.first, s.second)
	s.steps(s.second.Kill)
	s.commitKeys("precious")
	s.steps(s.first.Stop, s.second.Start, s.electUncleanly)
	s.world.PartitionLink(s.first.Node, s.second.Node)
	s.steps(s.first.Start)
	s.assignTo(s.second, s.third)
	s.world.RepairLink(s.first.Node, s.second.Node)
	s.world.RunFor(30 * time.Second)
	if !bytes.Contains(strayBytes(s.first), []byte("precious")) {
		t.Error("the only copy of a committed record was deleted")
	}
}

// passRetention moves the log start offset past the end of every stray.
func (s *replicaSet) passRetention() {
	s.commitKeys("later", "records")
	s.request(&kmsg.DeleteRecordsRequest{TimeoutMillis: 1000,
		Topics: []kmsg.DeleteRecordsRequestTopic{{Topic: "orders",
			Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Offset: -1}}}}})
}

func TestAKeptLogOutlivesTheLeadersRetention(t *testing.T) {
	suite.LongOnly(t)
	s := newReplicaSetWithControllers(t, config.FlushDurable, "1")
	s.steps(s.second.Kill, s.third.Kill, s.first.Stop, s.first.Start) // a new leader epoch
	s.commitKeys("precious")
	s.steps(s.first.Kill, s.second.Start, s.electUncleanly)
	s.assignTo(s.second)
	s.steps(s.first.Start, s.first.Stop)
	s.passRetention()
	s.steps(s.first.Start)
	if !bytes.Contains(strayBytes(s.first), []byte("precious")) {
		t.Error("a log that was kept for the operator was deleted")
	}
}

// failTailCopy returns a cluster whose first node has no space to copy its replaced log's tail.
func failTailCopy(t *testing.T) *replicaSet {
	s := newReplicaSetWithControllers(t, config.FlushDurable, "1")
	s.commitKeys("oldest")
	s.steps(s.third.Kill)
	s.commitKeys("common")
	s.steps(s.second.Kill)
	s.commitKeys("precious")
	s.steps(s.first.Kill, s.second.Start, s.electUncleanly)
	s.assignTo(s.second)
	s.steps(s.second.Stop, s.first.Start, s.first.Disk().KeepFull, s.second.Start)
	s.world.RunFor(15 * time.Second)
	if !bytes.Contains(strayBytes(s.first), []byte("common")) {
		t.Fatal("the log was deleted although the disk is full")
	}
	return s
}

func TestAFailedCopyOfATailIsRetried(t *testing.T) {
	suite.LongOnly(t)
	s := failTailCopy(t)
	s.passRetention()
	s.steps(s.second.Stop, s.second.Start) // a new leader epoch repeats the verification
	s.first.Disk().Unsqueeze()
	s.world.RunFor(30 * time.Second)
	if bytes.Contains(strayBytes(s.first), []byte("common")) {
		t.Error("the whole log was kept")
	}
	if !bytes.Contains(strayBytes(s.first), []byte("precious")) {
		t.Error("the only copy of a committed record was deleted")
	}
}

func TestARetriedTailIncludesWhatALaterElectionHasLost(t *testing.T) {
	suite.LongOnly(t)
	s := failTailCopy(t)
	s.steps(s.second.Kill)
	s.assignTo(s.third)
	s.steps(s.third.Start, s.electUncleanly)
	s.assignTo(s.third) // completes the reassignment
	s.expect(s.third, 1)
	s.first.Disk().Unsqueeze()
	s.world.RunFor(time.Minute)
	if !bytes.Contains(strayBytes(s.first), []byte("common")) {
		t.Error("the records that the new leader lacks were deleted")
	}
	if bytes.Contains(strayBytes(s.first), []byte("oldest")) {
		t.Error("the whole log was kept")
	}
}

func TestAnUncopiedTailSurvivesARestart(t *testing.T) {
	suite.LongOnly(t)
	s := failTailCopy(t)
	s.passRetention()
	s.steps(s.first.Kill, s.first.Disk().Unsqueeze, s.first.Start)
	s.world.RunFor(15 * time.Second)
	if !bytes.Contains(strayBytes(s.first), []byte("precious")) {
		t.Error("the only copy of a committed record was deleted")
	}
}

func TestAReplacedLogIsDeletedWithItsTopic(t *testing.T) {
	suite.LongOnly(t)
	for _, down := range []bool{false, true} {
		s := newReplicaSetWithControllers(t, config.FlushDurable, "1")
		s.steps(s.third.Kill)
		s.assignTo(s.first, s.second)
		s.steps(s.first.Kill, s.third.Start)
		if strayBytes(s.third) == nil {
			t.Fatal("the log was deleted while the partition is under-replicated")
		}
		if down {
			s.steps(s.third.Stop, func() { s.deleteTopic("orders") }, s.third.Start)
		} else {
			s.deleteTopic("orders")
		}
		s.world.RunFor(10 * time.Second)
		if strayBytes(s.third) != nil {
			t.Errorf("down during the deletion: %t: the log was kept", down)
		}
	}
}

// The metadata has no trace of the stray's topic ID, as after the restore of an older backup.
func TestAReplacedLogOfAnUnknownTopicIsKept(t *testing.T) {
	const stray = "orders-0.1-stray"
	r := newWrittenRig(t, rigOptions{cluster: true})
	r.stop()
	d := r.node.Disk()
	d.Put(stray+"/odradek.unassigned", nil)
	d.Put(stray+"/partition.metadata", []byte("version: 0\ntopic_id: "+kafka.TopicID{9}.String()))
	r.start()
	r.world.RunFor(10 * time.Second)
	if d.Names(stray) == nil {
		t.Error("the stray was deleted")
	}
	if !r.hasLogged("whose partition is not in the metadata") {
		t.Error("no warning was logged")
	}
}

func TestAReplacedLogOutlivesAForkThatLosesItsTopic(t *testing.T) {
	suite.LongOnly(t)
	s := newReplicaSetWithControllers(t, config.FlushDurable, "1")
	s.steps(func() { s.deleteTopic("orders") }, s.all[3].Stop, func() { s.do(s.createOrders) })
	s.commitKeys("precious")
	s.steps(s.third.Kill)
	s.assignTo(s.first)
	s.steps(s.first.Kill, s.third.Start, s.third.Stop, s.fork)
	s.third.Disk().RemoveAll(kafka.MetadataTopic + "-0")
	s.third.Start()
	s.world.RunFor(30 * time.Second)
	if !s.third.Serves() || s.third.Shards()[0].Metadata().Topic("orders") != nil {
		t.Fatalf("the node has not followed the fork: %v", s.third.LastWord())
	}
	if !bytes.Contains(strayBytes(s.third), []byte("precious")) {
		t.Error("the log was deleted")
	}
}
