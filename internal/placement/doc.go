// Package placement decides which brokers and log directories hold the replicas of each partition.
// The controller's healer and `odradek cluster balance` share it.
//
// [Plan] reassigns existing partitions, and [Placer] assigns new ones. Both pursue these goals, and
// never harm an earlier one for a later one:
//
//	goal_replication.go  the replication factor
//	goal_racks.go        each partition in as many racks as possible
//	goal_disk.go         no nearly full directory
//	goal_spread.go       each topic even over the brokers
//	goal_bytes.go        each broker's bytes near the mean (band.go, market.go)
//	goal_counts.go       even replica counts, where that is nearly free
//	goal_leaders.go      even leaders, also after one broker fails (leveler.go)
//
// The package is deterministic, and never queries or modifies a cluster. Read cluster.go, plan.go
// and step.go first. See docs/internals/placement.md.
package placement
