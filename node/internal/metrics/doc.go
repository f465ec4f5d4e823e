// Package metrics serves /metrics, /healthz and /readyz on metrics.listener. Broker counters have
// the names of the JMX exporter, and offsets and lag those of kafka_exporter, so that existing
// dashboards and alerts keep working. The node is queried only during a scrape.
//
// What it must never do: register a global metric, or let a scrape delay startup or a health probe.
//
// Read server.go first, then collect.go. The page is docs/metrics.md.
package metrics
