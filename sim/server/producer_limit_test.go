package server_test

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/dev/testkit/suite"
	"odradek/sim/server"
)

// A follower counts the producers that it replicates, so the bound and the detection of duplicates
// both survive a failover.
func TestProducerLimitSurvivesAFailover(t *testing.T) {
	suite.LongOnly(t)
	s := newAdminScript(t, config.Entry{Name: "client.state.max.bytes", Value: "64000"})
	active, a, b := s.roles()
	s.create(active, "t", int32(a.ID), int32(b.ID), int32(active.ID))
	s.world.RunFor(time.Second)
	send := func(to *server.Node, id kafka.ProducerID) kmsg.ProduceResponseTopicPartition {
		records := batch.NewBuilder().Producer(id, 0, 0)
		records.Append(1, nil, nil)
		r := s.call(to, &kmsg.ProduceRequest{Version: 9, Acks: -1, TimeoutMillis: 1000,
			Topics: []kmsg.ProduceRequestTopic{{Topic: "t",
				Partitions: []kmsg.ProduceRequestTopicPartition{{Records: records.Build()}}}}})
		return r.(*kmsg.ProduceResponse).Topics[0].Partitions[0]
	}
	next := kafka.ProducerID(0)
	fill := func(leader *server.Node) {
		for next < 4000 && send(leader, next).ErrorCode == 0 {
			next++
		}
	}
	fill(a)
	admitted := next
	s.kill(a, 20*time.Second)
	fill(b)
	// The new leader has a little more room, because it holds fewer fetch sessions of followers.
	if admitted < 2 || next == 4000 || next > admitted*5/4 {
		t.Fatalf("%d producers before the failover, and %d after it", admitted, next)
	}
	if retry := send(b, 1); retry.ErrorCode != 0 || retry.BaseOffset != 1 {
		t.Errorf("the retry of a known producer gets %+v", retry)
	}
}
