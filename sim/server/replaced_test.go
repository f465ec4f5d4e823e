package server_test

import (
	"bytes"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/metadata/config"
)

func TestAReturningNodeDeletesItsReplacedLog(t *testing.T) {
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
	s := newReplicaSetWithControllers(t, config.FlushDurable, "1")
	s.assignTo(s.first, s.second)
	s.steps(s.second.Kill)
	s.commitKeys("precious")
	s.steps(s.first.Stop, s.second.Start, s.electUncleanly)
	s.world.Cut(s.first.Node, s.second.Node)
	s.steps(s.first.Start)
	s.assignTo(s.second, s.third)
	s.world.Mend(s.first.Node, s.second.Node)
	s.world.RunFor(30 * time.Second)
	if !bytes.Contains(strayBytes(s.first), []byte("precious")) {
		t.Error("the only copy of a committed record was deleted")
	}
}

func TestAKeptLogOutlivesTheLeadersRetention(t *testing.T) {
	s := newReplicaSetWithControllers(t, config.FlushDurable, "1")
	s.steps(s.second.Kill, s.third.Kill, s.first.Stop, s.first.Start) // a new leader epoch
	s.commitKeys("precious")
	s.steps(s.first.Kill, s.second.Start, s.electUncleanly)
	s.assignTo(s.second)
	s.steps(s.first.Start, s.first.Stop)
	s.commitKeys("later", "records")
	s.request(&kmsg.DeleteRecordsRequest{TimeoutMillis: 1000,
		Topics: []kmsg.DeleteRecordsRequestTopic{{Topic: "orders",
			Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Offset: -1}}}}})
	s.steps(s.first.Start)
	if !bytes.Contains(strayBytes(s.first), []byte("precious")) {
		t.Error("a log that was kept for the operator was deleted")
	}
}
