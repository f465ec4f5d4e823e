// Package snapshot reads and writes metadata snapshots in Kafka's format (KIP-630), applies
// metadata batches to an image, and checks that an image survives a reload (check*.go). It has no
// state; package kraft decides when to take a snapshot.
//
// A reload does not cover broker sessions and log reports, which are not stored. Simulated runs
// reload no snapshot at the lowest metadata.version, which they reach by a downgrade that no
// controller allows.
//
// Read file.go first. The tests in controller*_test.go are a simulator of the controller, which
// calls CheckReload after every decision.
package snapshot
