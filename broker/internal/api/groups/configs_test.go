package groups

import (
	"testing"
	"time"

	"odradek/core/metadata/config"
	"odradek/core/metadata/record"
	"odradek/replica/shardtest"
)

// A group's override applies immediately and only to that group. Cached lookups do not allocate.
func TestGroupConfigsFollowTheMetadata(t *testing.T) {
	node := shardtest.New(t)
	h := &Handler{Context: node.Context}
	set := func(value string) {
		node.Apply(&record.ConfigRecord{ResourceType: record.GroupResource, ResourceName: "own",
			Name: config.GroupHeartbeatIntervalMs, Value: &value})
	}
	check := func(own time.Duration) {
		t.Helper()
		for name, want := range map[string]time.Duration{"own": own, "other": 5 * time.Second} {
			if got := *h.groupConfig(name).HeartbeatInterval; got != want {
				t.Errorf("group %s has an interval of %v, want %v", name, got, want)
			}
		}
	}
	check(5 * time.Second)
	for _, value := range []string{"7000", "8000"} {
		set(value)
		want, _ := time.ParseDuration(value + "ms")
		check(want)
		if got := testing.AllocsPerRun(10, func() { h.groupConfig("own") }); got > 0 {
			t.Errorf("%v allocations for a cached config", got)
		}
	}
}
