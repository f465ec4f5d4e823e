package quotas

import (
	"odradek/core/quota"
	"odradek/core/stats"
)

// AddMetrics adds the throttling metrics to a snapshot.
func (m *Manager) AddMetrics(into *stats.Snapshot) {
	for kind := range quota.Kinds {
		into.Add(m.throttles[kind], "odradek_throttles_total", "quota", kind.String())
		into.Add(m.throttled[kind].Milliseconds(), "odradek_throttle_time_ms_total",
			"quota", kind.String())
	}
	for _, b := range m.buckets.All() {
		if b.Throttled == 0 || b.Kind == quota.Accepts {
			continue
		}
		labels := []string{"quota", b.Kind.String(), "user", b.Subject, "client_id", b.Client}
		if b.Kind == quota.Connections {
			labels = append(labels[:2], "ip", b.Subject)
		}
		into.Add(b.Throttled.Milliseconds(), "odradek_client_throttle_time_ms_total", labels...)
	}
}
