// Package healing is the workload that loses, adds and fills brokers and disks, and checks what the
// controller's healer does about it.
//
// The rules never call the healer or the planner. They use the committed metadata, the simulated
// disks and the status that any client can read. The ledger only tells them which moves the healer
// claims, and why.
//
// A run has three phases. First nodes, racks and directories fail, brokers join and disks fill,
// while an operator interferes. Then the faults and clients stop, and the cluster must heal around
// the permanent losses. Finally everything returns, and it must heal again.
//
// How evenly the mode balance spreads the load is left to the planner's own tests, and an unclean
// election during a move to sim/seeds/scenarios.
//
// Read workload.go first. See docs/reference/simulation-rules.md.
package healing
