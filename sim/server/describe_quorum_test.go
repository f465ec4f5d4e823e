package server_test

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/sim/server"
)

// localView sends DescribeQuorum with the tag that prevents forwarding.
func (r *rig) localView(n *server.Node) *kmsg.DescribeQuorumResponse {
	q := &kmsg.DescribeQuorumRequest{Version: 2, Topics: []kmsg.DescribeQuorumRequestTopic{{
		Topic: kafka.MetadataTopic, Partitions: make([]kmsg.DescribeQuorumRequestTopicPartition, 1)}}}
	q.UnknownTags.Set(10_002, []byte{})
	return r.call(n, q).(*kmsg.DescribeQuorumResponse)
}

func TestLocalViewListsTheVotersWithoutALeader(t *testing.T) {
	s := newAdminScript(t)
	active, other, survivor := s.roles()
	s.kill(active, 0)
	s.kill(other, 5*time.Second)
	for range 4 { // connections are spread over the shards
		r := s.localView(survivor)
		if len(r.Nodes) != 3 ||
			kafka.ErrorCode(r.Topics[0].Partitions[0].ErrorCode) != kafka.ErrNotLeaderOrFollower {
			t.Fatalf("got %+v", r)
		}
	}
}
