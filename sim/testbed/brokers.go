package testbed

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"odradek/broker"
	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/internal/client/gateway"
	"odradek/internal/tiered/simobjects"
	"odradek/sim/server"
)

func (b *Bed) startBrokers() {
	count := kafka.BrokerID(b.config.Brokers)
	var voters []kafka.BrokerID
	for id := kafka.BrokerID(1); id <= count && count > 1; id++ {
		voters = append(voters, id)
	}
	settings := brokerSettings(b.config.Brokers)
	if b.config.Tiered {
		b.disaster.bucket = simobjects.New()
		settings = append(settings, []config.Entry{{Name: config.RemoteStorageURL, Value: "s3://bucket"},
			{Name: "remote.log.manager.task.interval.ms", Value: fmt.Sprint(uploadInterval.Milliseconds())},
			{Name: "remote.storage.loss.window.ms", Value: fmt.Sprint(lossWindow.Milliseconds())}}...)
	}
	for id := range count {
		n, err := server.Add(b.World, server.Config{ID: id + 1, Cluster: voters, Shards: 1,
			Settings: config.Sources{Flags: settings},
			Journal:  journal.Options{FileBytes: 2 << 20, FilesMax: 4},
			Boots:    func(w *env.World) { b.wrap(w, b.brokers[id]) }})
		if err != nil {
			b.fail(RuleCluster, "tester", "%v", err)
			return
		}
		n.Bucket = b.disaster.bucket
		b.brokers = append(b.brokers, n)
	}
	b.awaitBrokers()
}

// wrap puts the testbed between a broker and its world.
func (b *Bed) wrap(w *env.World, n *server.Node) {
	w.Trace = transitions{w.Trace, n}
	if b.config.Tiered {
		w.Objects = heldStore{w.Objects.(*simobjects.Client), &b.disaster}
	}
}

func (b *Bed) awaitBrokers() {
	b.require("start the brokers", func() bool {
		return !slices.ContainsFunc(b.brokers,
			func(n *server.Node) bool { return !n.Up() || !n.Serves() })
	})
}

// transitions wraps a broker's env.Trace to report its events to the simulator, which can then
// inject a fault right after one.
type transitions struct {
	env.Trace
	node *server.Node
}

// Event implements env.Trace.
func (t transitions) Event(kind, subject string, a, b int64) {
	t.Trace.Event(kind, subject, a, b)
	t.node.Transition(kind)
	if kind == broker.EndsTransaction {
		t.node.HasWritten()
	}
}

// brokerSettings returns settings that make failover and compaction fast, and that keep clock jumps
// from expiring the input.
func brokerSettings(brokers int) (entries []config.Entry) {
	set := func(name string, value any) {
		entries = append(entries, config.Entry{Name: name, Value: fmt.Sprint(value)})
	}
	set(config.FlushPolicy, config.FlushDurable)
	set(config.AutoCreateTopicsEnable, false)
	set(config.DefaultReplication, min(brokers, 3))
	set(config.OffsetsTopicNumPartitions, 1)
	set(config.TransactionTopicPartitions, 2)
	set(config.GroupInitialRebalanceDelayMs, 0)
	set(config.GroupMinSessionTimeoutMs, 100)
	set(config.CleanerBackoffMs, 400)
	set(config.CleanerDedupeBufferSize, 1<<20+1)
	set(config.RetentionCheckMs, 1000)
	set(config.ProducerIDExpirationMs, math.MaxInt32)
	set("log.retention.ms", -1)
	set("log.message.timestamp.after.max.ms", int64(math.MaxInt64))
	if brokers > 1 {
		set(config.MinInsyncReplicas, 2)
		set(config.BrokerSessionMs, 600)
		set(config.BrokerHeartbeatMs, 150)
		set(config.ReplicaLagTimeMs, 600)
		set(config.ReplicaFetchWaitMs, 200)
		set(config.QuorumFetchTimeout, 400)
		set(config.QuorumElectionTimeout, 100)
		set(config.QuorumElectionBackoff, 100)
	}
	return entries
}

// withRetention applies Bed.TombstoneRetention to the compacted topics.
func (b *Bed) withRetention(topics []gateway.TopicSpec) []gateway.TopicSpec {
	if b.TombstoneRetention == 0 {
		return topics
	}
	topics, millis := slices.Clone(topics), fmt.Sprint(b.TombstoneRetention.Milliseconds())
	for i, t := range topics {
		topics[i] = overrideIfCompacted(CompactEagerly(t),
			gateway.TopicConfig{Name: config.SegmentIndexBytes, Value: "36"},
			gateway.TopicConfig{Name: config.DeleteRetentionMs, Value: millis})
	}
	return topics
}

// CompactEagerly changes a compacted topic's config so that its segments roll every few batches and
// are compacted promptly.
func CompactEagerly(t gateway.TopicSpec) gateway.TopicSpec {
	return overrideIfCompacted(t, gateway.TopicConfig{Name: "index.interval.bytes", Value: "0"},
		gateway.TopicConfig{Name: config.SegmentIndexBytes, Value: "96"},
		gateway.TopicConfig{Name: config.MinCleanableDirtyRatio, Value: "0.1"})
}

func overrideIfCompacted(t gateway.TopicSpec, configs ...gateway.TopicConfig) gateway.TopicSpec {
	if !slices.ContainsFunc(t.Configs, func(c gateway.TopicConfig) bool {
		return c.Name == config.CleanupPolicy && strings.Contains(c.Value, config.CleanupCompact)
	}) {
		return t
	}
	for _, c := range configs {
		t.Configs = append(slices.DeleteFunc(slices.Clone(t.Configs),
			func(old gateway.TopicConfig) bool { return old.Name == c.Name }), c)
	}
	return t
}
