// Package metrics serves /metrics, /healthz and /readyz on metrics.listener. Broker counters are
// named as in the JMX exporter, and offsets and lag as in kafka_exporter, so that existing
// dashboards and alerts keep working. The node is queried only during a scrape.
//
// The package must never register a global metric, or let a scrape delay startup or a health probe.
//
// Read server.go first, then collect.go, page.go and rounds.go. See also docs/operate/metrics.md.
package metrics
