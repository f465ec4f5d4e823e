package metrics

import (
	"context"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/VictoriaMetrics/metrics"

	"odradek/broker"
	"odradek/broker/stats"
	"odradek/core/kafka"
	"odradek/diskio"
	"odradek/internal/base/version"
	"odradek/internal/telemetry/clientmetrics"
	"odradek/node/internal/health"
)

// collect returns the metrics that are available in the current state of the node.
func (s *Server) collect(ctx context.Context) (*metrics.Set, error) {
	set, shards := gauges{metrics.NewSet()}, s.shards.Load()
	set.put(1, "odradek_build_info", "version", version.Current(), "go_version", runtime.Version())
	set.put(stats.One(shards.NotReady(ctx) == ""), "odradek_ready")
	if directories := s.directories.Load(); directories != nil {
		set.addDiskSpace(*directories)
		set.addDescriptors(*directories)
	}
	if certificates := s.certificates.Load(); certificates != nil {
		for _, e := range certificates.Expiries() {
			set.put(e.NotAfter.Unix(), "odradek_tls_certificate_expiry_timestamp_seconds",
				"listener", e.Listener)
		}
	}
	for _, gauge := range shards.Stalls(ctx).Samples {
		set.put(gauge.Value, gauge.Name, gauge.Labels...)
	}
	if !shards.Responsive() {
		return set.Set, nil
	}
	snapshots, err := health.Call(ctx, shards, (*broker.Shard).Snapshots)
	if err != nil {
		return nil, err
	}
	if count, err := shards.OutOfSync(ctx, kafka.BrokerID(s.nodeID)); err == nil {
		set.put(int64(count), "odradek_out_of_sync_replicas")
	}
	succeeded, failed := shards.Network.Handshakes()
	snapshots[0].Add(succeeded, "odradek_tls_handshakes_total", "result", "succeeded")
	snapshots[0].Add(failed, "odradek_tls_handshakes_total", "result", "failed")
	set.addSnapshots(snapshots, &s.latencies, time.Now())
	// A failure to collect offsets does not fail the scrape, because the other metrics matter most
	// when part of the cluster is down.
	set.put(stats.One(s.serving.Load() && s.addOffsets(ctx, set) == nil),
		"odradek_offsets_scrape_success")
	return set.Set, nil
}

// gauges are the values of one scrape.
type gauges struct{ *metrics.Set }

// put sets a gauge. labels alternate between keys and values.
func (g gauges) put(value int64, name string, labels ...string) {
	g.GetOrCreateGauge(seriesText(name, labels...), nil).Set(float64(value))
}

// seriesText formats a metric name with its labels.
func seriesText(name string, labels ...string) string {
	var text strings.Builder
	text.WriteString(name)
	for i := 0; i < len(labels); i += 2 {
		separator := ","
		if i == 0 {
			separator = "{"
		}
		text.WriteString(separator + labels[i] + `="` + clientmetrics.EscapeLabel(labels[i+1]) + `"`)
	}
	if len(labels) > 0 {
		text.WriteString("}")
	}
	return text.String()
}

// addDiskSpace adds the space of each directory whose file system reports it.
func (g gauges) addDiskSpace(directories []*diskio.Directory) {
	for _, d := range directories {
		r, known := d.Room()
		if !known {
			continue
		}
		var labels []string
		if len(directories) > 1 {
			labels = []string{"directory", d.Path()}
		}
		g.put(r.Free, "odradek_disk_free_bytes", labels...)
		g.put(r.Total, "odradek_disk_total_bytes", labels...)
		g.put(r.Aside, "odradek_disk_kept_aside_bytes", labels...)
		g.put(stats.One(r.Full), "odradek_disk_full", labels...)
		g.put(stats.One(r.OutOfInodes), "odradek_disk_out_of_inodes", labels...)
		if r.TotalInodes > 0 {
			g.put(r.FreeInodes, "odradek_disk_free_inodes", labels...)
			g.put(r.TotalInodes, "odradek_disk_total_inodes", labels...)
			g.put(r.AsideInodes, "odradek_disk_kept_aside_inodes", labels...)
		}
	}
}

// addDescriptors adds the open files of all directories, which share one limit.
func (g gauges) addDescriptors(directories []*diskio.Directory) {
	for _, d := range directories {
		use := d.Descriptors()
		g.put(use.Open, "odradek_files_open")
		g.put(use.Limit, "odradek_files_limit")
		g.GetOrCreateCounter("odradek_files_exhausted_total").AddInt64(use.Exhaustions)
	}
}

// quantileWindow is the minimum period that latency quantiles cover. If scrapes are at least this
// frequent, the quantiles cover about one to two windows.
const quantileWindow = time.Minute

// latencyHistory keeps the cumulative histograms of two earlier scrapes, by series. Quantiles are
// computed from the samples recorded since older. Once newer is quantileWindow old, it replaces
// older.
type latencyHistory struct {
	older, newer map[string]stats.LatencySample
	newerAt      time.Time
}

// addSnapshots adds up the counters of all shards.
func (g gauges) addSnapshots(shards []stats.Snapshot, history *latencyHistory, now time.Time) {
	latencies := map[string]stats.LatencySample{}
	for _, shard := range shards {
		for _, s := range shard.Samples {
			if series := seriesText(s.Name, s.Labels...); strings.HasSuffix(s.Name, "_total") {
				g.GetOrCreateCounter(series).AddInt64(s.Value)
			} else {
				g.GetOrCreateGauge(series, nil).Add(float64(s.Value))
			}
		}
		for _, l := range shard.Latencies {
			series := seriesText(l.Name, l.Labels...)
			sum := latencies[series]
			l.Merge(&sum.Latency)
			latencies[series] = l
		}
	}
	if now.Sub(history.newerAt) >= quantileWindow {
		*history = latencyHistory{history.newer, latencies, now}
	}
	for series, l := range latencies {
		earlier := history.older[series]
		g.addLatency(&l, &earlier.Latency)
	}
}

// addLatency adds a distribution in milliseconds, as the JMX exporter does.
func (g gauges) addLatency(l *stats.LatencySample, earlier *stats.Latency) {
	g.GetOrCreateCounter(seriesText(l.Name+"_count", l.Labels...)).AddInt64(l.Count)
	g.GetOrCreateFloatCounter(seriesText(l.Name+"_sum", l.Labels...)).Add(float64(l.SumMicros) / 1000)
	for label, thousandths := range map[string]int64{"0.50": 500, "0.75": 750, "0.95": 950,
		"0.98": 980, "0.99": 990, "0.999": 999} {
		series := seriesText(l.Name, append(slices.Clip(l.Labels), "quantile", label)...)
		micros := l.Quantile(thousandths, earlier).Microseconds()
		g.GetOrCreateGauge(series, nil).Set(float64(micros) / 1000)
	}
}
