package serve

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"slices"
	"strings"
	"time"

	"odradek/broker"
	"odradek/broker/stats"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/core/env"
	"odradek/netio"
)

// observedNode is the node whose metrics are served.
type observedNode struct {
	running *netio.Node
	shards  watchdog
}

// onFirstShard calls ask on the thread of shard 0, and waits for what it gives to done.
func onFirstShard[T any](ctx context.Context, n *observedNode,
	ask func(first *broker.Shard, done func(T))) (T, error) {
	var none T
	answer := make(chan T, 1)
	if !n.running.Shard(0).Post(func() {
		if first := n.shards[0].shard; first != nil {
			ask(first, func(value T) { answer <- value })
		}
	}) {
		return none, errors.New("it has stopped")
	}
	select {
	case value := <-answer:
		return value, nil
	case <-ctx.Done():
		return none, ctx.Err()
	}
}

// dial makes a connection within the process, whose requests go to Shard.AskForMetrics.
func (n *observedNode) dial(_ context.Context, _, address string) (net.Conn, error) {
	client, server := net.Pipe()
	go func() { // ends with the connection
		defer server.Close()
		for n.relay(server, env.Address(address)) == nil {
		}
	}()
	return client, nil
}

// relay answers one request.
func (n *observedNode) relay(conn net.Conn, to env.Address) error {
	var length uint32
	if err := binary.Read(conn, binary.BigEndian, &length); err != nil {
		return err
	}
	payload := make([]byte, length)
	if _, err := io.ReadFull(conn, payload); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), metricsWithin)
	defer cancel()
	frame, err := onFirstShard(ctx, n, func(first *broker.Shard, done func([]byte)) {
		first.AskForMetrics(to, payload, done)
	})
	if frame == nil {
		return errors.Join(clierr.ErrMissingResult, err)
	}
	_, err = conn.Write(frame)
	return err
}

// quantileWindow is how far back quantiles reach at least, and half as far as they do at most if
// the metrics are scraped that often.
const quantileWindow = time.Minute

// latencyHistory keeps the histograms of two earlier scrapes, by series.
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
