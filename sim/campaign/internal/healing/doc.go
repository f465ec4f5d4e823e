// Package healing is the workload that loses, adds and fills brokers and disks, and checks what the
// controller's healer does about it.
//
// The rules never call the healer or the planner. They use the committed metadata, the simulated
// disks and the status that any client can read. The ledger only tells them which moves the healer
// claims, and why.
//
// Read workload.go first. See docs/reference/simulation-rules.md.
package healing
