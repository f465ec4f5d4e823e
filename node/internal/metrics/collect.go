package metrics

import (
	"context"
	"runtime"
	"slices"
	"time"

	"odradek/broker"
	"odradek/core/kafka"
	"odradek/core/stats"
	"odradek/diskio"
	"odradek/node/version"
)

// collect returns the metrics that are available in the current state of the node.
func (s *Server) collect(ctx context.Context) (*page, error) {
	set, shards := &page{}, s.shards.Load()
	if s.pushed != nil {
		set.pushed = s.pushed.Lines(time.Now())
	}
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
		set.seal()
		return set, nil
	}
	snapshots, err := callShard(ctx, shards, (*broker.Shard).Snapshots)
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
	complete := s.serving.Load() && set.collectGroups(ctx, shards)
	set.put(stats.One(complete), "odradek_offsets_scrape_success")
	set.seal()
	shards.Post(func(first *broker.Shard) { first.SetMetricsBytes(set.bytes) })
	return set, nil
}

// collectGroups adds the groups that the node coordinates, and reports whether all could be read.
func (p *page) collectGroups(ctx context.Context, shards *ShardHealth) bool {
	ctx, cancel := context.WithTimeout(ctx, offsetsTimeout)
	defer cancel()
	groups, err := callShard(ctx, shards, (*broker.Shard).GroupMetrics)
	if err != nil {
		return false
	}
	p.addGroups(groups)
	return groups.Complete
}

// addDiskSpace adds the space of each directory whose file system reports it.
func (p *page) addDiskSpace(directories []*diskio.Directory) {
	for _, d := range directories {
		r, known := d.Space()
		if !known {
			continue
		}
		var labels []string
		if len(directories) > 1 {
			labels = []string{"directory", d.Path()}
		}
		p.put(r.Free, "odradek_disk_free_bytes", labels...)
		p.put(r.Total-r.Reserved, "odradek_disk_total_bytes", labels...)
		p.put(r.Reserve, "odradek_disk_kept_aside_bytes", labels...)
		p.put(stats.One(r.Full), "odradek_disk_full", labels...)
		p.put(stats.One(r.OutOfInodes), "odradek_disk_out_of_inodes", labels...)
		if r.TotalInodes > 0 {
			p.put(r.FreeInodes, "odradek_disk_free_inodes", labels...)
			p.put(r.TotalInodes, "odradek_disk_total_inodes", labels...)
			p.put(r.ReserveInodes, "odradek_disk_kept_aside_inodes", labels...)
		}
	}
}

// addDescriptors adds the open files of all directories, which share one limit.
func (p *page) addDescriptors(directories []*diskio.Directory) {
	for i, d := range directories {
		use := d.Descriptors()
		if i == 0 {
			p.put(use.Open, "odradek_files_open")
			p.put(use.Limit, "odradek_files_limit")
		}
		p.put(use.Exhaustions, "odradek_files_exhausted_total")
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
func (p *page) addSnapshots(shards []stats.Snapshot, history *latencyHistory, now time.Time) {
	latencies := map[string]stats.LatencySample{}
	for _, shard := range shards {
		for i := range shard.Samples {
			p.add(&shard.Samples[i])
		}
		for _, l := range shard.Latencies {
			series := string(appendSeries(nil, l.Name, l.Labels...))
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
		p.addLatency(&l, &earlier.Latency)
	}
}

// addLatency adds a distribution in milliseconds, as the JMX exporter does.
func (p *page) addLatency(l *stats.LatencySample, earlier *stats.Latency) {
	p.put(l.Count, l.Name+"_count", l.Labels...)
	p.putMicros(l.SumMicros, l.Name+"_sum", l.Labels...)
	p.families[l.Name+"_count"].isCounter = true
	p.families[l.Name+"_sum"].isCounter = true
	for label, thousandths := range map[string]int64{"0.50": 500, "0.75": 750, "0.95": 950,
		"0.98": 980, "0.99": 990, "0.999": 999} {
		micros := l.Quantile(thousandths, earlier).Microseconds()
		p.putMicros(micros, l.Name, append(slices.Clip(l.Labels), "quantile", label)...)
	}
}
