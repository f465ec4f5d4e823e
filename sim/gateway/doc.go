// Package gateway implements client/gateway in the simulator, on the connections of
// sim/client. It passes the same contract test as the production implementation.
//
// Administration, commits and group membership are production's code, from package
// client/gateway/calls. This package routes their requests as kgo does, and has its own
// producer and reader.
//
// It uses the classic group protocol and transaction version 2 (KIP-890). Heartbeats, fetches and
// produce requests run in background tasks. A harness can inject a fault at each [Point] of a
// commit or rebalance; package sim/testbed does so.
//
// The package must not give a program stronger guarantees than a real client does: its metadata
// can be stale, and its requests can take effect after it has abandoned them.
//
// Read gateway.go first, then transport.go. See docs/internals/simulation.md.
package gateway
