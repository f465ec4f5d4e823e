package shard

import "odradek/broker/stats"

// Counters are what a shard counts for its metrics. Without metrics.listener it has none.
type Counters struct {
	Requests stats.Requests
	// Traffic is that of all topics; each topic's own is in its route. lastTopic caches a lookup.
	Traffic stats.Traffic
	Changes stats.Changes
	// Opened counts connections, by listener.
	Opened map[string]int64
}
