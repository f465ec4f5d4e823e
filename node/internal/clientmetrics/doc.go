// Package clientmetrics stores the latest metrics pushed by each client (KIP-714) and exports them
// in the Prometheus text format.
//
// Client data is untrusted. It must never consume unbounded memory, produce invalid output, or
// impersonate metrics of the broker or another user.
//
// Read store.go first. docs/reference/metrics.md describes the series.
package clientmetrics
