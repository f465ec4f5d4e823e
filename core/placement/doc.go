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
// The healer's mode repair does not balance. It instead gives replicas back to the brokers that
// lost them (goal_return.go).
//
// A partition's heir is its second replica, which takes over if the leader fails.
//
// The replication factor never falls: a lost replica that cannot be replaced stays, with an
// obstacle. Applying any part of a plan and planning again converges.
//
// # Limits
//
//   - Spread and bytes are local searches between pairs of brokers, so a plan is not optimal.
//   - The planner has no memory, so planning again midway can move a replica twice. With a new plan
//     after every four moves, that affects 0.02% of the moved replicas, or 0.3% in random order.
//   - No data moves for the sake of leaders. A broker's heirs are those with which it shares
//     partitions.
//   - If only one of two topics can have even leaders, it keeps them until the other is twice its
//     size.
//   - The placer orders only new partitions, one at a time, so a later plan may reorder up to 2%.
//   - Traffic is not measured, and a larger disk gets no larger share until the others are full.
//
// The package is deterministic, and never queries or modifies a cluster. Read cluster.go, plan.go
// and step.go first. quality_test.go measures the plans.
package placement
