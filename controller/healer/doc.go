// Package healer decides which replicas the active controller moves by itself.
//
//	metadata, usage reports --> Step: time absences, supervise moves, start moves --> records
//	                              |                                     ^
//	                              '--> Job: survey, placement.Plan --> plan
//
// It performs no I/O and reads no clock; cluster/healing.go drives it. What must survive a failover
// is in the ledger, and a Healer lasts for one term of the controller.
//
// Invariants:
//   - A move replaces or adds exactly one replica. It therefore completes as soon as its target
//     joins the ISR, and cancelling it never shrinks the ISR.
//   - A plan is advice. Each move is checked against the current state when it starts.
//   - The healer changes no reassignment in flight that the ledger does not list.
//
// No wall clock is involved. Each controller adds its monotonic time to an absence and subtracts it
// from a pause, so a failover can only lengthen a wait.
//
// Replacements start after the delay. Additions (growth.go) and the relief of a disk start at once.
// Rack repairs and balancing wait until the cluster has settled: no broker has stopped or started,
// and no operator has reassigned a partition, for a minute, or for the delay if that is shorter. A
// rolling restart therefore moves nothing. An imbalance of bytes alone must last for the delay.
// Replicas return to the broker that lost them once it has been back for the delay; see debts.go.
//
// A replacement is cancelled if the lost replica rejoins the ISR. A move whose target is lost or
// full, or makes no progress, is cancelled and planned again. The healer chooses the target's
// directory. A move within one broker is only a ledger entry, which that broker carries out.
//
// Read healer.go first. usage_report.go has the report that the brokers send. The healing workload
// of the simulator runs this package with real replication and storage. See docs/operate/scale.md.
package healer
