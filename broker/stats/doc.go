// Package stats has the counters behind a node's metrics. Each shard counts for itself in plain
// integers, and copies them into a Snapshot when the metrics are scraped. Equal series of all
// shards add up to the node's value.
//
// Counting never waits, and allocates only for an API or error code that is new to it.
// The package has no clock and no output format.
//
// Read requests.go first. docs/metrics.md lists the metrics.
package stats
