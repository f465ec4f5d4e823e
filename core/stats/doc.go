// Package stats holds the counters for a node's metrics. Each shard updates its own plain integers
// and copies them into a Snapshot on a scrape. The node's value is the sum over all shards.
//
// Counting never waits, and allocates only on the first use of an API or error code. The package
// reads no clock and defines no output format.
//
// Read requests.go first. docs/reference/metrics.md is generated from the descriptions in
// node/internal/metrics/reference_table_test.go, so add each new metric there.
package stats
