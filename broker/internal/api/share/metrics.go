package share

import (
	"iter"

	"odradek/broker/internal/persister"
	"odradek/core/sharepartition"
	"odradek/core/stats"
	"odradek/core/task"
)

type counters struct {
	// acknowledged, delivered, redelivered and expired count records.
	acknowledged                    sharepartition.Tally
	delivered, redelivered, expired int64
	loads, sessionsLost             int64
	// skipped is the sum of partition.skipped.
	skipped int64
}

// count records the errors and the traffic of a response.
func (r *request) count(t *task.Task, resp *response) {
	h := r.handler
	if h.Counters == nil {
		return
	}
	api := h.Counters.Requests.Of(resp.header.Key)
	api.CountError(resp.code)
	for i := range resp.rows {
		t.Pace(1)
		w := &resp.rows[i]
		api.CountError(w.code)
		api.CountError(w.ack.Code)
		h.Partitions.CountTraffic(w.id.Topic, stats.BytesOut, w.records.Length)
	}
}

// AddMetrics adds the share group metrics to a snapshot. It yields.
func (h *Handler) AddMetrics(t *task.Task, into *stats.Snapshot) {
	c := &h.counters
	into.Add(int64(len(h.registry.sessions)), "odradek_share_sessions")
	into.Add(c.sessionsLost, "odradek_share_sessions_lost_total")
	into.Add(int64(h.loaded.Len()), "odradek_share_partitions")
	into.Add(c.loads, "odradek_share_partition_loads_total")
	into.Add(c.delivered, "odradek_share_deliveries_total")
	into.Add(c.redelivered, "odradek_share_redeliveries_total")
	into.Add(c.expired, "odradek_share_expired_locks_total")
	into.Add(c.skipped, "odradek_share_expired_records_total")
	for kind, name := range [...]string{"gap", "accept", "release", "reject", "renew"} {
		into.Add(c.acknowledged[kind], "odradek_share_acknowledgements_total", "type", name)
	}
	for _, g := range groupTotals(h.loadedFrom(t, "")) {
		t.Pace(1)
		into.Add(g.backlog, "odradek_share_backlog_records", "group", g.name)
		into.Add(g.Acquired, "odradek_share_acquired_records", "group", g.name)
		into.Add(g.Delayed, "odradek_share_delayed_records", "group", g.name)
		into.Add(g.Archiving, "odradek_share_archiving_records", "group", g.name)
		into.Add(g.Ranges, "odradek_share_ranges", "group", g.name)
	}
}

// Usage counts the registered share sessions and the locked records.
func (h *Handler) Usage() (sessions int, locked int64) {
	for _, g := range groupTotals(h.loaded.Entries()) {
		locked += g.Acquired
	}
	return len(h.registry.sessions), locked
}

// groupTotal sums the loaded share partitions of a group.
type groupTotal struct {
	name    string
	backlog int64
	sharepartition.Counts
}

func groupTotals(loaded iter.Seq2[persister.Key, *partition]) (totals []groupTotal) {
	for key, p := range loaded {
		if p.state == nil {
			continue
		}
		if n := len(totals); n == 0 || totals[n-1].name != key.Group {
			totals = append(totals, groupTotal{name: key.Group})
		}
		g, c := &totals[len(totals)-1], p.state.Counts()
		g.backlog += max(0, int64(p.hosted.HighWatermark()-p.state.InFlight().First)-c.Finished)
		g.Acquired += c.Acquired
		g.Delayed += c.Delayed
		g.Archiving += c.Archiving
		g.Ranges += c.Ranges
	}
	return totals
}
