package shard

import "odradek/core/stats"

// Counters holds a shard's metrics. It exists only if metrics.listener is set.
type Counters struct {
	Requests stats.Requests
	// Traffic is the total over all topics. Per-topic counters are in partitions.TopicRoute.
	Traffic stats.Traffic
	Changes stats.Changes
	// Opened counts connections, by listener.
	Opened map[string]int64
}
