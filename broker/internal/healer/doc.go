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
//   - A move replaces exactly one replica. It therefore completes as soon as its target joins the
//     ISR, and cancelling it never shrinks the ISR.
//   - A plan is advice. Each move is checked against the current state when it starts.
//   - The healer changes no reassignment in flight that the ledger does not list.
//
// Read healer.go first. usage_report.go has the report that the brokers send. See
// docs/internals/healing.md.
package healer
