package broker

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/metadata/config"
	"odradek/core/stats"
)

func TestGroupMetricsPreferActiveGroups(t *testing.T) {
	c := newCommitters(t, "2", 20, config.Entry{Name: config.MetricsMaxGroups, Value: "5"},
		config.Entry{Name: config.MetricsMaxGroupOffsets, Value: "2"})
	c.round()
	for range 3 {
		c.connect().receive(c.produce(9, 0))
	}
	c.wallOffset++
	c.fetchAs("late", commitOf(groupName(7), 0))
	c.fetchAs("live", &kmsg.JoinGroupRequest{Version: 2, Group: groupName(9), ProtocolType: "any",
		SessionTimeoutMillis: 30_000, RebalanceTimeoutMillis: 30_000,
		Protocols: []kmsg.JoinGroupRequestProtocol{{Name: "any"}}})

	var got stats.Groups
	c.loop.SliceWork = 1
	c.shard.GroupMetrics(func(groups stats.Groups) { got = groups })
	turns := 0
	for c.turn() {
		turns++
	}
	lag := int64(c.firstPartitionOf(testTopic).HighWatermark()) - 1
	offsets := []stats.GroupOffset{{Topic: testTopic, Offset: 1, Lag: lag}}
	want := stats.Groups{OmittedGroups: 15, OmittedOffsets: 18, Complete: true,
		Reported: []stats.Group{{ID: groupName(9), Members: 1, Offsets: offsets},
			{ID: groupName(7), Offsets: offsets},
			{ID: groupName(0)}, {ID: groupName(1)}, {ID: groupName(10)}}}
	if diff := cmp.Diff(want, got); diff != "" || lag <= 0 || turns < 40 {
		t.Errorf("lag %d after %d turns; -want +got:\n%s", lag, turns, diff)
	}
}

func TestTopicBeyondTheLimitHasNoSeries(t *testing.T) {
	for limit, want := range map[string][2]int64{"3": {10, 0}, "2": {0, 1}} {
		n := newTestNode(t, 3, config.Entry{Name: config.MetricsMaxPartitions, Value: limit},
			config.Entry{Name: config.MetricsListener, Value: "127.0.0.1:0"})
		var series, omitted int64
		n.shard.Snapshots(func(all []stats.Snapshot) {
			for _, s := range all[0].Samples {
				series += stats.One(slices.Contains(s.Labels, testTopic))
				omitted += s.Value * stats.One(s.Name == "odradek_metrics_omitted_topics")
			}
		})
		n.runUntilIdle()
		if [2]int64{series, omitted} != want {
			t.Errorf("limit %s: %d series, %d omitted topics", limit, series, omitted)
		}
	}
}
