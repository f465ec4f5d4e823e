// Package disks is the workload for brokers with several log directories.
//
// During the faults an operator moves replicas, and breaks, adds and reorders disks, and nodes boot
// with empty mount points. A failed directory stays offline until its node restarts, so a
// supervisor restarts such nodes. Afterwards scripted scenarios fail, fill, hang, stall, replace,
// remove and remount one disk at a time.
//
// The workload must never destroy the last copy of a committed record. The run's other checks apply
// unchanged.
//
// Read workload.go first; checks.go has the rules. See docs/reference/simulation-rules.md.
package disks
