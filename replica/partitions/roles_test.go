package partitions

import (
	"testing"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/replica/shardtest"
)

// A replica that was reassigned away must stop fetching. Otherwise, if it were added back, it could
// join the ISR just before its log is deleted.
func TestARemovedReplicaFollowsNoLeader(t *testing.T) {
	tbl := newTable(shardtest.New(t))
	tbl.Node = &config.Node{NodeID: 1, Cluster: &config.Cluster{}}
	others := []kafka.BrokerID{2, 3}
	a := tbl.assignmentOf(&image.Partition{Leader: 2, Replicas: others, ISR: others})
	if a.Leader != kafka.NoBroker {
		t.Errorf("it follows broker %d", a.Leader)
	}
}
