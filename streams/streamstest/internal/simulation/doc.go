// Package simulation runs one seed of streamstest.Simulate: the production engine on sim/testbed.
//
// Each process records the steps of its tasks and attaches them to its transactions. After the run,
// the steps of the transactions that the log shows as committed are replayed, on tasks that never
// crash or move. The checks compare the two executions commit by commit, so a failure reports the
// earliest difference.
//
// A run can include one operation: the deployment of an upgrade, or an incident of our campaign.
// The replay identifies partitions by topic ID, and runs each step on the version that ran it.
//
// TestRestoreCampaign has its own application and checks for the loss and restore of a cluster.
//
// Pebble, at-least-once mode, queries, the health probe and clock jumps on instances are not
// simulated. To run our campaign, or one seed with its faults and logs:
//
//	ODRADEK_SEED=1-1000 go test ./streams/streamstest/internal/simulation -v
//	ODRADEK_SEED=42 ODRADEK_EXPLAIN=1 go test ./streams/streamstest/internal/simulation -v
//
// Read run.go first, then replay.go. See docs/reference/simulation-rules.md.
package simulation
