// Package registry is a schema registry without its REST API: a Kafka client that keeps its state
// in a compacted topic. Any number of instances can share the topic, and each serves all requests.
//
// The packages below it, in import order:
//
//   - state is the state machine.
//   - instance reads and writes the topic through a gateway, without goroutines.
//
// This package makes them safe for concurrent use, and
// schema/registry/internal/simulation runs them on a simulated cluster.
//
// Read registry.go first. See docs/guides/schemas.md.
package registry
