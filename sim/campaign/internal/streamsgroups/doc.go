// Package streamsgroups runs a streams group (KIP-1071) whose members crash, stall, revoke late and
// rejoin, while an operator creates the source topic late and deletes the changelog. In some runs
// the members are static, and every restart changes the topology description.
//
// The checks do not depend on time. Two members may hold the same task, provided that one of them
// has been fenced. An acknowledged offset commit has been written to the coordinator's log, so it
// proves that the member had not been fenced. The run therefore fails if both members commit
// afterwards. Read workload.go first, then checks.go.
package streamsgroups
