package serve

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/VictoriaMetrics/metrics"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/broker"
	"odradek/broker/stats"
	"odradek/cmd/odradek/clientmetrics"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/cmdline"
	"odradek/core/metadata/config"
	"odradek/core/telemetry"
	"odradek/diskio"
	"odradek/internal/admin"
	"odradek/netio/certs"
)

// metricsWithin is how long one look at the metrics may take; Prometheus gives up
// after as long unless told otherwise.
const metricsWithin = 10 * time.Second

// offsetsWithin is the part of metricsWithin for offsets and groups, which may need other brokers.
const offsetsWithin = 8 * time.Second

// metricsServer serves a node's metrics over HTTP, in Prometheus' text format: the shards' counters
// under the names of the JMX exporter, and offsets and lag under those of kafka_exporter, so that
// existing dashboards and alerts go on working. It asks the node only when it is scraped.
type metricsServer struct {
	listener net.Listener
	server   http.Server
	// pushed is nil without telemetry.enable.
	pushed *clientmetrics.Store
	log    *nodeLog
	// These are set as startup proceeds. A scrape delays neither that nor a health probe.
	node         atomic.Pointer[observedNode]
	directory    atomic.Pointer[diskio.Directory]
	certificates atomic.Pointer[certs.Store]

	mutex sync.Mutex
	// client is nil until the first look.
	client    *kgo.Client
	id        int32
	latencies latencyHistory
}

// listenForMetrics takes the port of the setting, so that a wrong one ends a start
// before it touches any data. It returns nil where none is set.
func listenForMetrics(log *nodeLog, node config.Node, withTelemetry bool) (*metricsServer, error) {
	if node.MetricsListener == "" && withTelemetry {
		return nil, clierr.Usagef("%s needs %s, where the metrics of clients are served",
			config.TelemetryEnable, config.MetricsListener)
	}
	if node.MetricsListener == "" {
		return nil, nil
	}
	listener, err := net.Listen("tcp", node.MetricsListener)
	if err != nil {
		return nil, &clierr.UsageError{fmt.Sprintf("%s: %v; write HOST:PORT with a port that is free, as in "+
			"127.0.0.1:9308", config.MetricsListener, clierr.RootCause(err))}
	}
	m := &metricsServer{listener: listener, log: log, id: int32(node.NodeID)}
	if withTelemetry {
		m.pushed = &clientmetrics.Store{}
	}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /metrics", m.answer)
	mux.HandleFunc("GET /healthz", m.healthz)
	mux.HandleFunc("GET /readyz", m.readyz)
	m.server = http.Server{Handler: mux, ReadHeaderTimeout: metricsWithin,
		WriteTimeout: 6 * metricsWithin, ErrorLog: slog.NewLogLogger(log, slog.LevelWarn)}
	log.milestone("metrics at http://%s/metrics", listener.Addr())
	metrics.ExposeMetadata(true)
	go func() { _ = m.server.Serve(listener) }() // until close
	return m, nil
}

// observe sets the node whose shards run; nil if none do.
func (m *metricsServer) observe(n *observedNode) {
	if m != nil {
		m.node.Store(n)
	}
}

// attach sets the sources of the metrics that need no shard.
func (m *metricsServer) attach(directory *diskio.Directory, certificates *certs.Store) {
	if m != nil {
		m.directory.Store(directory)
		m.certificates.Store(certificates)
	}
}

// close ends every answer that is on its way.
func (m *metricsServer) close() {
	if m == nil {
		return
	}
	_ = m.server.Close()
	m.mutex.Lock()
	defer m.mutex.Unlock()
	if m.client != nil {
		m.client.Close()
	}
}

// answer serves one look. Several at a time wait for each other.
func (m *metricsServer) answer(w http.ResponseWriter, r *http.Request) {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	ctx, cancel := context.WithTimeout(r.Context(), metricsWithin)
	defer cancel()
	set, err := m.collect(ctx)
	if err != nil {
		http.Error(w, "the node cannot be asked now: "+err.Error(), http.StatusServiceUnavailable)
		return
	}
	w.Header().Set("Content-Type", "text/plain; version=0.0.4; charset=utf-8")
	set.WritePrometheus(w)
	metrics.WriteProcessMetrics(w)
	metrics.WriteFDMetrics(w)
	if m.pushed != nil {
		_ = m.pushed.WritePrometheus(w, time.Now()) // the scraper has gone
	}
}

// receive is broker.Config.Telemetry.
func (m *metricsServer) receive(push *telemetry.Push) error {
	return m.pushed.Receive(push, time.Now())
}

// collect asks the node.
func (m *metricsServer) collect(ctx context.Context) (*metrics.Set, error) {
	set, n := gauges{metrics.NewSet()}, m.node.Load()
	set.put(1, "odradek_build_info", "version", cmdline.Version(), "go_version", runtime.Version())
	set.put(stats.One(n.notReady(ctx) == ""), "odradek_ready")
	if directory := m.directory.Load(); directory != nil {
		set.addRoom(directory.Room())
	}
	if certificates := m.certificates.Load(); certificates != nil {
		for _, e := range certificates.Expiries() {
			set.put(e.NotAfter.Unix(), "odradek_tls_certificate_expiry_timestamp_seconds",
				"listener", e.Listener)
		}
	}
	if n == nil || n.shards.stalled(stallTicksUnready) != "" {
		return set.Set, nil
	}
	shards, err := onFirstShard(ctx, n, (*broker.Shard).Snapshots)
	if err != nil {
		return nil, err
	}
	succeeded, failed := n.running.Handshakes()
	shards[0].Add(succeeded, "odradek_tls_handshakes_total", "result", "succeeded")
	shards[0].Add(failed, "odradek_tls_handshakes_total", "result", "failed")
	set.addSnapshots(shards, &m.latencies, time.Now())
	// The counters matter most when a part of the cluster does not answer.
	set.put(stats.One(m.log.served.Load() && m.addOffsets(ctx, n, set) == nil),
		"odradek_offsets_scrape_success")
	return set.Set, nil
}

// addOffsets adds the partitions that the node leads and the groups that it coordinates.
func (m *metricsServer) addOffsets(ctx context.Context, n *observedNode, set gauges) error {
	if m.client == nil {
		client, err := kgo.NewClient(kgo.SeedBrokers("this-node"), kgo.ClientID("odradek-metrics"),
			kgo.DisableClientMetrics(), kgo.RetryTimeout(time.Second), kgo.Dialer(n.dial))
		if err != nil {
			return err
		}
		m.client = client
	}
	ctx, cancel := context.WithTimeout(ctx, offsetsWithin)
	defer cancel()
	adm := kadm.NewClient(m.client)
	names, err := adm.ListTopicsWithInternal(ctx)
	if err != nil {
		return clierr.Wrap("ask for topics", err)
	}
	return errors.Join(set.addTopics(ctx, adm, names, m.id), set.addGroups(ctx, m.client, adm))
}

// gauges are the values of one look.
type gauges struct{ *metrics.Set }

// put sets the gauge of a name and labels, given as key, value, key, value ...
func (g gauges) put(value int64, name string, labels ...string) {
	g.GetOrCreateGauge(seriesText(name, labels...), nil).Set(float64(value))
}

// seriesText writes a name with its labels.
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

// addRoom adds what the log directory's file system has left, where it says so.
func (g gauges) addRoom(r diskio.Room, known bool) {
	if !known {
		return
	}
	g.put(r.Free, "odradek_disk_free_bytes")
	g.put(r.Total, "odradek_disk_total_bytes")
	g.put(r.Aside, "odradek_disk_kept_aside_bytes")
	full := int64(0)
	if r.Full {
		full = 1
	}
	g.put(full, "odradek_disk_full")
}

func (g gauges) addTopics(
	ctx context.Context, adm *kadm.Client, details kadm.TopicDetails, leader int32,
) error {
	if len(details) == 0 {
		return nil // which would ask for all
	}
	names := details.Names()
	starts, err := adm.ListStartOffsets(ctx, names...)
	if err != nil && len(starts) == 0 {
		return clierr.Wrap("ask for the starts of topics", err)
	}
	ends, err := adm.ListEndOffsets(ctx, names...)
	if err != nil && len(ends) == 0 {
		return clierr.Wrap("ask for the ends of topics", err)
	}
	for _, topic := range names {
		g.put(int64(len(details[topic].Partitions)), "kafka_topic_partitions", "topic", topic)
		for _, p := range details[topic].Partitions.Sorted() {
			if p.Leader != leader {
				continue
			}
			labels := []string{"topic", topic, "partition", strconv.Itoa(int(p.Partition))}
			if start := admin.ListedOffset(starts, topic, p.Partition); start >= 0 {
				g.put(start, "kafka_topic_partition_oldest_offset", labels...)
			}
			if end := admin.ListedOffset(ends, topic, p.Partition); end >= 0 {
				g.put(end, "kafka_topic_partition_current_offset", labels...)
			}
		}
	}
	return nil
}

// addGroups adds what each group has committed and how far that is from the end. A
// partition of which nothing is committed has neither.
func (g gauges) addGroups(ctx context.Context, client *kgo.Client, adm *kadm.Client) error {
	listed, err := admin.ListGroups(ctx, client, admin.GroupFilter{})
	if err != nil {
		return clierr.Wrap("list groups", err)
	}
	names := make([]string, len(listed))
	for i := range listed {
		names[i] = listed[i].Name
	}
	names = slices.Compact(names) // this node has answered for each broker
	described, err := admin.DescribeGroups(ctx, adm, names)
	if err != nil {
		return err
	}
	for _, name := range names {
		group := described[name]
		if group == nil || group.Err != nil {
			continue // deleted since it was listed
		}
		g.put(int64(len(group.Members)), "kafka_consumergroup_members", "consumergroup", name)
		for _, p := range group.Partitions {
			labels := []string{"consumergroup", name, "topic", p.Topic,
				"partition", strconv.Itoa(int(p.Partition))}
			if committed := p.Committed; committed >= 0 {
				g.put(committed, "kafka_consumergroup_current_offset", labels...)
			}
			if lag := p.Lag; lag >= 0 {
				g.put(lag, "kafka_consumergroup_lag", labels...)
			}
		}
	}
	return nil
}
