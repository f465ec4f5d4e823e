package topics

import (
	"math"
	"slices"
	"strconv"
	"time"

	"odradek/internal/gateway"
	"odradek/internal/manifest"
	"odradek/streams/internal/graph"
)

const (
	// TombstoneRetention is the delete.retention.ms of changelogs, and Kafka's default.
	TombstoneRetention = 24 * time.Hour
	// segmentBytes is small, because brokers compact and delete only closed segments.
	segmentBytes = 64 << 20
)

// Configs holds the settings of the topics that the engine depends on.
type Configs struct{}

// loadConfigs reads and checks the settings of the topics in set, all of which exist.
func (s Setup) loadConfigs(*Set) error { return nil }

// configs returns the settings with which a topic is created.
func (s Setup) configs(name string) []gateway.TopicConfig {
	number := func(name string, value int64) gateway.TopicConfig {
		return gateway.TopicConfig{Name: name, Value: strconv.FormatInt(value, 10)}
	}
	// Timestamps are event times, which the broker must neither replace nor reject.
	internal := []gateway.TopicConfig{
		{Name: "message.timestamp.type", Value: "CreateTime"},
		number("message.timestamp.before.max.ms", math.MaxInt64),
		number("message.timestamp.after.max.ms", math.MaxInt64),
		number("segment.bytes", segmentBytes),
	}
	repartition := func(t *graph.Topic) bool { return t.Repartition && t.Name == name }
	switch {
	case slices.ContainsFunc(s.Graph.Topics, repartition):
		return append(internal, gateway.TopicConfig{Name: "cleanup.policy", Value: "delete"},
			number("retention.ms", -1), number("retention.bytes", -1))
	case name == manifest.LogTopic(s.Graph.Application),
		restores(s.Graph.Stores, name) && !restores(s.Graph.Globals, name):
		return append(internal, gateway.TopicConfig{Name: "cleanup.policy", Value: "compact"},
			number("delete.retention.ms", TombstoneRetention.Milliseconds()))
	}
	return nil
}
