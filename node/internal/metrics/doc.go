// Package metrics observes a running node from other threads, and serves /metrics, /healthz,
// /readyz and /insyncz on metrics.listener. Broker counters are named as in the JMX exporter, and
// offsets and lag as in kafka_exporter, so that existing dashboards and alerts keep working.
// Metrics are collected only during a scrape.
//
// The package must never register a global metric, let a scrape delay startup or a health probe, or
// touch a broker.Shard outside that shard's thread.
//
// Read server.go first, then collect.go, page.go and rounds.go. health.go has the probes and the
// watchdog. See also docs/operate/monitor.md. reference_table_test.go describes every metric.
//
// The files client_*.go keep and export the metrics that clients push (KIP-714).
package metrics
