package partitions

import (
	"testing"

	"odradek/broker/internal/shard/shardtest"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
)

// If it kept fetching and were added again, it would join the ISR just before its log is deleted.
func TestARemovedReplicaFollowsNoLeader(t *testing.T) {
	s := newTable(shardtest.New(t))
	s.Node = &config.Node{NodeID: 1, Cluster: &config.Cluster{}}
	others := []kafka.BrokerID{2, 3}
	a := s.assignmentOf(&image.Partition{Leader: 2, Replicas: others, ISR: others})
	if a.Leader != kafka.NoBroker {
		t.Errorf("it follows broker %d", a.Leader)
	}
}
