package testbed

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"odradek/broker"
	"odradek/client/gateway"
	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/sim/cluster"
	"odradek/sim/server"
	"odradek/sim/simobjects"
)

func (b *Bed) startBrokers() {
	settings := append(brokerSettings(b.config.Brokers), b.config.Settings...)
	if b.config.Tiered {
		b.disaster.bucket = simobjects.New()
		b.cluster.OnBoot(func(_ *server.Node, w *env.World) {
			w.Objects = heldStore{w.Objects.(*simobjects.Client), &b.disaster}
		})
		settings = append(settings, []config.Entry{{Name: config.RemoteStorageURL, Value: "s3://bucket"},
			{Name: "remote.log.manager.task.interval.ms", Value: fmt.Sprint(uploadInterval.Milliseconds())},
			{Name: "remote.storage.loss.window.ms", Value: fmt.Sprint(lossWindow.Milliseconds())}}...)
	}
	b.cluster.OnEvent(reportTransition)
	for i := range b.config.Brokers {
		n, err := b.cluster.Add(server.Config{ID: kafka.BrokerID(i + 1), Shards: 1,
			Cluster:  cluster.Voters(b.config.Brokers),
			Settings: config.Sources{Flags: settings},
			Journal:  journal.Options{FileBytes: 2 << 20, FilesMax: 4}})
		if err != nil {
			b.fail(RuleCluster, "tester", "%v", err)
			return
		}
		n.Bucket = b.disaster.bucket
	}
	b.awaitBrokers()
}

func (b *Bed) awaitBrokers() { b.require("start the brokers", b.cluster.AllServe) }

// reportTransition reports a broker's event to the simulator, which can then inject a fault right
// after it.
func reportTransition(n *server.Node, e cluster.Event) {
	n.Transition(e.Kind)
	if e.Kind == broker.EndsTransaction {
		n.HasWritten()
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
