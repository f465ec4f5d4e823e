package server_test

import (
	"cmp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/sim"
	"odradek/sim/server"
)

// The controller enforces the limit of a broker with less memory, until an operator raises it.
func TestMetadataLimitOfAnotherBroker(t *testing.T) {
	c := newRig(t, sim.Config{Seed: 1})
	for i, memory := range []int64{0, 0, 72 << 20} {
		c.addNode(server.Config{ID: kafka.BrokerID(i + 1), Cluster: nodeIDs(1, 2), MemoryBytes: memory})
	}
	c.world.RunFor(5 * time.Second)
	var got []string
	create := func(name string, partitions int32) {
		response := c.call(c.nodes[0], &kmsg.CreateTopicsRequest{Version: 7, TimeoutMillis: 10_000,
			Topics: []kmsg.CreateTopicsRequestTopic{
				{Topic: name, NumPartitions: partitions, ReplicationFactor: 3}}})
		message := response.(*kmsg.CreateTopicsResponse).Topics[0].ErrorMessage
		got = append(got, *cmp.Or(message, new("created")))
	}
	create("large", 6000)
	for _, limit := range []string{"1000", "100000"} {
		c.call(c.nodes[0], &kmsg.AlterConfigsRequest{Resources: []kmsg.AlterConfigsRequestResource{{
			ResourceType: kmsg.ConfigResourceTypeBroker, ResourceName: "2",
			Configs: []kmsg.AlterConfigsRequestResourceConfig{
				{Name: config.MetadataMemoryMaxBytes, Value: &limit}}}}})
		create("small", 1)
	}
	if !slices.EqualFunc(got, []string{"node 3", "node 2", "created"}, strings.Contains) {
		t.Fatalf("got %q", got)
	}
	if !strings.Contains(got[0], "allows 16777216") {
		t.Errorf("the limit of 18 MiB was not rounded down: %s", got[0])
	}
}
