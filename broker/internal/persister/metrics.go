package persister

import (
	"time"

	"odradek/core/kafka"
	"odradek/core/stats"
)

// metrics are a shard's counters.
type metrics struct {
	// writes is nil before the first write.
	writes               *stats.Latency
	failedWrites, pruned int64
}

func (m *metrics) recordWrite(code kafka.ErrorCode, took time.Duration) {
	if m.writes == nil {
		m.writes = new(stats.Latency)
	}
	if m.writes.Observe(took); code != kafka.None {
		m.failedWrites++
	}
}

// AddMetrics adds the shard's share state metrics, once share groups are in use.
func (c *Client) AddMetrics(into *stats.Snapshot) {
	if c.metrics.writes != nil {
		into.AddLatency(c.metrics.writes, "odradek_share_state_write_time_ms")
		into.Add(c.metrics.failedWrites, "odradek_share_state_write_errors_total")
	}
	if c.cleaner == nil {
		return
	}
	keys := 0
	for _, coordinator := range c.router.CoordinatorsOf(&c.router.Kinds.Share) {
		if machine := machineOf(coordinator); machine != nil {
			keys += machine.Len()
		}
	}
	into.Add(int64(keys), "odradek_share_state_keys")
	into.Add(c.metrics.pruned, "odradek_share_state_pruned_records_total")
}
