// Package clientmetrics keeps the latest metrics that each client has pushed (KIP-714), and writes
// them in Prometheus' text format.
//
// What clients send is not trusted: it must never take unbounded memory, make the page invalid, or
// pass for a metric of the broker or of another user.
//
// Read store.go first. docs/metrics.md describes the behaviour.
package clientmetrics
