package server_test

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
)

// Topics from before the other nodes joined get three replicas, unless their creator chose one.
func TestDefaultReplicationFactorFollowsTheCluster(t *testing.T) {
	c := newOperatedCluster(t, 1, true, 1, 2, 3)
	first := c.add(3 * time.Second)
	c.call(first, &kmsg.CreateTopicsRequest{Version: 7, TimeoutMillis: 30_000,
		Topics: []kmsg.CreateTopicsRequestTopic{
			{Topic: "default", NumPartitions: 1, ReplicationFactor: -1},
			{Topic: "chosen", NumPartitions: 1, ReplicationFactor: 1}}})
	c.mustCreate("placed", 1)
	c.call(first, &kmsg.FindCoordinatorRequest{CoordinatorKey: "early"})
	c.add(3 * time.Second)
	c.add(time.Minute)
	for topic, want := range map[string]int{"default": 3, kafka.ConsumerOffsetsTopic: 3, "chosen": 1,
		"placed": 1} {
		if p := c.partition(first, topic); len(p.Replicas) != want || len(p.ISR) != want {
			t.Errorf("%s has the replicas %v and the ISR %v, want %d", topic, p.Replicas, p.ISR, want)
		}
	}
	c.expectNoWarning()
}
