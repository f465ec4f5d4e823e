package checks

import (
	"math"
	"strings"

	"odradek/core/metadata/config"
)

// span is an inclusive range of values.
type span struct{ low, high int64 }

var anyValue = span{math.MinInt64, math.MaxInt64}

// supported lists the settings that the checks allow for. Beyond a span, a healthy cluster may miss
// their deadlines or never become stable.
var supported = map[string]span{
	config.FlushPolicy:           anyValue,
	config.MinInsyncReplicas:     anyValue,
	config.UncleanLeaderElection: anyValue,

	config.ReplicaLagTimeMs:      {20, 30_000},
	config.ReplicaFetchWaitMs:    {1, 500},
	config.ReplicaFetchBytes:     {1024, math.MaxInt32},
	config.BrokerSessionMs:       {100, 9000},
	config.BrokerHeartbeatMs:     {20, 2000},
	config.QuorumFetchTimeout:    {50, 2000},
	config.QuorumElectionTimeout: {5, 1000},
	config.QuorumElectionBackoff: {0, 1000},

	config.CompressionType:      anyValue,
	config.CompressionGzipLevel: anyValue,
	config.CompressionZstdLevel: anyValue,
	"compression.lz4.level":     anyValue,

	"log.segment.bytes":               anyValue,
	"log.roll.ms":                     anyValue,
	"log.roll.jitter.ms":              anyValue,
	"log.index.interval.bytes":        anyValue,
	"log.index.size.max.bytes":        anyValue,
	"log.segment.delete.delay.ms":     anyValue,
	"log.cleaner.min.cleanable.ratio": anyValue,
	config.CleanerBackoffMs:           {10, 15_000},
	config.RetentionCheckMs:           {100, 1000},
	config.MetadataSnapshotBytes:      {2000, math.MaxInt64},

	config.FetchMaxBytes:              {4096, math.MaxInt32},
	config.FetchSessionCacheSlots:     anyValue,
	config.OffsetsTopicNumPartitions:  {1, 50},
	config.TransactionTopicPartitions: {1, 50},
}

// reserved lists, by prefix, the settings that cannot be fixed at all.
var reserved = []struct{ reason, prefixes string }{
	{"the simulator chooses the identities, addresses, disks and memory of its nodes",
		"node.id process.roles shards broker.rack listener advertised. inter.broker. " +
			"controller.listener. controller.quorum.voters controller.quorum.bootstrap. " +
			"controller.quorum.auto. log.dir metadata.log.dir metadata.memory. cordoned."},
	{"the seed decides whether and how a run is secured",
		"sasl. security. authorizer. allow.everyone. super.users delegation. connection.failed. " +
			"connections.max.reauth."},
	{"it configures a part of the broker that is not simulated",
		"ssl. metrics. logger. config.providers socket.receive. socket.send."},
	{"the seed configures tiered storage", "remote. follower.fetch."},
	{"the workloads depend on their own values for it",
		"group.share. group.streams. client.state. clock. log.scrub. replica.alter."},
	{"give the time in milliseconds, with the setting that ends in .ms",
		"log.roll.hours log.roll.jitter.hours"},
}

// clusterPrefixes select the settings that have no effect on a single node.
const clusterPrefixes = "replica. broker. controller.quorum. min.insync. unclean."

// hasPrefix reports whether a name starts with one of the space-separated prefixes.
func hasPrefix(name, prefixes string) bool {
	for prefix := range strings.FieldsSeq(prefixes) {
		if strings.HasPrefix(name, prefix) {
			return true
		}
	}
	return false
}
