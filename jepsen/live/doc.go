// Package live runs real broker processes with real clients, injects faults, and checks the
// clients' history with jepsen/check.
//
// The simulator searches for event orders that break the broker. This package tests the same
// guarantees with the real clock, scheduler, file system and client libraries. Runs are not
// reproducible: each yields a verdict and measurements, and a failed run leaves the brokers' data
// directories and logs for inspection.
//
// The package must never touch a broker that the test did not start, or record an operation as
// failed if it may have taken effect.
//
// Invariants: every produced record is unique. Calls and returns are numbered in real-time order: a
// call before the client library is invoked, and a return after it has reported the result.
//
// Read kill.go first, then workload.go. failover.go measures downtime and checks no history.
// queue.go tests share groups through the queue commands, and the subpackages test stream
// processing and connectors. traffic.go runs the clients on a cluster that the caller has started.
// external.go runs other brokers. See docs/lab/histories.md.
package live
