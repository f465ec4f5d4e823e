package server_test

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/metadata/config"
	"odradek/dev/testkit/suite"
	"odradek/sim/server"
)

// Each replica rolls its own segments, so each must stop at its own limit.
func TestAllReplicasLimitTheirSegments(t *testing.T) {
	suite.LongOnly(t)
	s := newAdminScript(t, config.Entry{Name: "client.state.max.bytes", Value: "64000"},
		config.Entry{Name: "log.index.size.max.bytes", Value: "12"})
	active, a, b := s.roles()
	s.create(active, "t", int32(a.ID), int32(b.ID), int32(active.ID))
	s.world.RunFor(time.Second)
	records := batch.NewBuilder()
	records.Append(1, nil, nil)
	q := &kmsg.ProduceRequest{Version: 9, Acks: -1, TimeoutMillis: 1000,
		Topics: []kmsg.ProduceRequestTopic{{Topic: "t",
			Partitions: []kmsg.ProduceRequestTopicPartition{{Records: records.Build()}}}}}
	for offset := range int64(80) {
		result := s.call(a, q).(*kmsg.ProduceResponse).Topics[0].Partitions[0]
		if result.ErrorCode != 0 || result.BaseOffset != offset {
			t.Fatalf("batch %d gets %+v", offset, result)
		}
	}
	for _, n := range []*server.Node{active, a, b} {
		var used int64
		for _, shard := range n.Shards() {
			used += shard.ClientStateBytes()["segments"]
		}
		if used == 0 || used > 32000 {
			t.Errorf("the segments of node %d use %d bytes", n.ID, used)
		}
	}
}
