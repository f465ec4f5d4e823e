// Package apprun runs ordinary Kafka applications against simulated brokers. It is the engine of
// its two front ends: sim/simtest on virtual time, and `odradek sim serve` on real ports. Package
// bridge has the cluster and its connections to real clients, and package invariants the checks of
// the brokers, which the campaign uses too.
//
//	supervisor*.go   the application's instances
//	nemesis*.go      the faults
//	pipeline*.go     the input, and the checks of the result
//	capture*.go      the history of the clients' requests
//
// A run must never pass without evidence. If the application does not start, stalls, or escapes the
// faults, the verdict is Inconclusive.
//
// The replication and quorum invariants and the brokers' assertions stay on. The linearizability
// checks do not run, because they need the history of the simulator's own clients.
//
// Read run.go first, then check.go. See docs/guides/application-testing.md.
package apprun
