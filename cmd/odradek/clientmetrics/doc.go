// Package clientmetrics keeps the latest metrics that each client has pushed (KIP-714), and writes
// them in Prometheus's text format. It re-exports internal/telemetry/clientmetrics at the import
// path that earlier releases published.
package clientmetrics
