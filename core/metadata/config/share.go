package config

import "odradek/core/batch"

// Names of the node settings for share group membership. Source: KIP-932.
const (
	ShareHeartbeatIntervalMs       = "group.share.heartbeat.interval.ms"
	shareMinHeartbeatIntervalMs    = "group.share.min.heartbeat.interval.ms"
	shareMaxHeartbeatIntervalMs    = "group.share.max.heartbeat.interval.ms"
	ShareSessionTimeoutMs          = "group.share.session.timeout.ms"
	shareMinSessionTimeoutMs       = "group.share.min.session.timeout.ms"
	shareMaxSessionTimeoutMs       = "group.share.max.session.timeout.ms"
	ShareAssignmentIntervalMs      = "group.share.assignment.interval.ms"
	shareMinAssignmentIntervalMs   = "group.share.min.assignment.interval.ms"
	shareMaxAssignmentIntervalMs   = "group.share.max.assignment.interval.ms"
	ShareMaxSize                   = "group.share.max.size"
	ShareInitializeRetryIntervalMs = "group.share.initialize.retry.interval.ms"
)

// Names of the node settings for record delivery. Source: KIP-932, KIP-1191.
const (
	ShareRecordLockDurationMs    = "group.share.record.lock.duration.ms"
	shareMinRecordLockDurationMs = "group.share.min.record.lock.duration.ms"
	shareMaxRecordLockDurationMs = "group.share.max.record.lock.duration.ms"
	ShareDeliveryCountLimit      = "group.share.delivery.count.limit"
	shareMinDeliveryCountLimit   = "group.share.min.delivery.count.limit"
	shareMaxDeliveryCountLimit   = "group.share.max.delivery.count.limit"
	ShareRecordLocks             = "group.share.partition.max.record.locks"
	shareMinRecordLocks          = "group.share.min.partition.max.record.locks"
	shareMaxRecordLocks          = "group.share.max.partition.max.record.locks"
	ShareMaxSessions             = "group.share.max.share.sessions"
	DeadLetterTopicPrefix        = "errors.deadletterqueue.topic.name.prefix"
	DeadLetterAutoCreate         = "errors.deadletterqueue.auto.create.topics.enable"
)

// Names of the node settings for the share coordinator. Source: KIP-932.
const (
	ShareTopicPartitions        = "share.coordinator.state.topic.num.partitions"
	ShareTopicReplicas          = "share.coordinator.state.topic.replication.factor"
	ShareTopicMinISR            = "share.coordinator.state.topic.min.isr"
	ShareTopicSegmentBytes      = "share.coordinator.state.topic.segment.bytes"
	ShareTopicCompressionCodec  = "share.coordinator.state.topic.compression.codec"
	SharePruneIntervalMs        = "share.coordinator.state.topic.prune.interval.ms"
	ShareColdSnapshotIntervalMs = "share.coordinator.cold.partition.snapshot.interval.ms"
	ShareUpdatesPerSnapshot     = "share.coordinator.snapshot.update.records.per.snapshot"
	ShareWriteTimeoutMs         = "share.coordinator.write.timeout.ms"
)

// shareTopicPartitionsMax limits the partitions of __share_group_state. The controller creates a
// topic in one atomic write of at most 10,000 records: one for the topic, seven for its settings
// and one per partition.
const shareTopicPartitionsMax = 10_000 - 8

// ShareSettings holds the node settings for share groups that a group cannot override.
type ShareSettings struct {
	// MaxSize limits the members of a group, and MaxSessions the share sessions of a broker.
	MaxSize, MaxSessions int

	DeadLetterAutoCreate bool

	// UpdatesPerSnapshot and the remaining fields configure the share coordinator.
	UpdatesPerSnapshot     int
	WriteTimeoutMs         int64
	PruneIntervalMs        int64
	ColdSnapshotIntervalMs int64
	TopicCompression       batch.Codec
	// TopicPartitions, TopicMinISR and TopicSegmentBytes apply when the state topic is created.
	TopicPartitions   int32
	TopicMinISR       int32
	TopicSegmentBytes int
}

// ShareSettings returns the current node settings for share groups.
func (l Layers) ShareSettings() ShareSettings {
	return ShareSettings{
		MaxSize:                int(l.brokerNumber(ShareMaxSize)),
		MaxSessions:            int(l.brokerNumber(ShareMaxSessions)),
		DeadLetterAutoCreate:   l.brokerText(DeadLetterAutoCreate) == "true",
		UpdatesPerSnapshot:     int(l.brokerNumber(ShareUpdatesPerSnapshot)),
		WriteTimeoutMs:         l.brokerNumber(ShareWriteTimeoutMs),
		PruneIntervalMs:        l.brokerNumber(SharePruneIntervalMs),
		ColdSnapshotIntervalMs: l.brokerNumber(ShareColdSnapshotIntervalMs),
		TopicCompression:       batch.Codec(l.brokerNumber(ShareTopicCompressionCodec)),
		TopicPartitions:        int32(l.brokerNumber(ShareTopicPartitions)),
		TopicMinISR:            int32(l.brokerNumber(ShareTopicMinISR)),
		TopicSegmentBytes:      max(int(l.brokerNumber(ShareTopicSegmentBytes)), 1<<20),
	}
}

func shareMembershipDefinitions() []Definition {
	return []Definition{
		{Name: ShareHeartbeatIntervalMs, Type: Int, Default: "5000", check: least(1),
			Doc: "The default share.heartbeat.interval.ms for groups."},
		{Name: shareMinHeartbeatIntervalMs, Type: Int, Default: "5000", check: least(1),
			Doc: "The minimum share.heartbeat.interval.ms that a group can set."},
		{Name: shareMaxHeartbeatIntervalMs, Type: Int, Default: "15000", check: least(1),
			Doc: "The maximum share.heartbeat.interval.ms that a group can set."},
		{Name: ShareSessionTimeoutMs, Type: Int, Default: "45000", check: least(1),
			Doc: "The default share.session.timeout.ms for groups."},
		{Name: shareMinSessionTimeoutMs, Type: Int, Default: "45000", check: least(1),
			Doc: "The minimum share.session.timeout.ms that a group can set."},
		{Name: shareMaxSessionTimeoutMs, Type: Int, Default: "60000", check: least(1),
			Doc: "The maximum share.session.timeout.ms that a group can set."},
		{Name: ShareAssignmentIntervalMs, Type: Int, Default: "1000",
			check: least(0), Update: ClusterWide,
			Doc: "The default share.assignment.interval.ms for groups."},
		{Name: shareMinAssignmentIntervalMs, Type: Int, Default: "0", check: least(0),
			Doc: "The minimum share.assignment.interval.ms that a group can set."},
		{Name: shareMaxAssignmentIntervalMs, Type: Int, Default: "15000", check: least(0),
			Doc: "The maximum share.assignment.interval.ms that a group can set."},
		{Name: ShareMaxSize, Type: Int, Default: "200", check: within(limits{1, 1000}),
			Doc: "The maximum number of members in a share group."},
		{Name: ShareInitializeRetryIntervalMs, Type: Int, Default: "30000", check: least(1),
			Doc: "Has no effect: the group coordinator retries the initialization of a share partition" +
				" at the group's next heartbeat."},
	}
}

func shareDeliveryDefinitions() []Definition {
	return []Definition{
		{Name: ShareRecordLockDurationMs, Type: Int, Default: "30000",
			check: within(limits{1000, hourMs}),
			Doc:   "The default share.record.lock.duration.ms for groups."},
		{Name: shareMinRecordLockDurationMs, Type: Int, Default: "15000",
			check: within(limits{1000, 30_000}),
			Doc:   "The minimum share.record.lock.duration.ms that a group can set."},
		{Name: shareMaxRecordLockDurationMs, Type: Int, Default: "60000",
			check: within(limits{30_000, hourMs}),
			Doc:   "The maximum share.record.lock.duration.ms that a group can set."},
		{Name: ShareDeliveryCountLimit, Type: Int, Default: "5", check: within(limits{2, 10}),
			Doc: "The default share.delivery.count.limit for groups."},
		{Name: shareMinDeliveryCountLimit, Type: Int, Default: "2", check: within(limits{2, 5}),
			Doc: "The minimum share.delivery.count.limit that a group can set."},
		{Name: shareMaxDeliveryCountLimit, Type: Int, Default: "10", check: within(limits{5, 25}),
			Doc: "The maximum share.delivery.count.limit that a group can set."},
		{Name: ShareRecordLocks, Type: Int, Default: "2000", check: within(limits{100, 10_000}),
			Doc: "The default share.partition.max.record.locks for groups."},
		{Name: shareMinRecordLocks, Type: Int, Default: "100", check: within(limits{100, 2000}),
			Doc: "The minimum share.partition.max.record.locks that a group can set."},
		{Name: shareMaxRecordLocks, Type: Int, Default: "4000", check: within(limits{2000, 10_000}),
			Doc: "The maximum share.partition.max.record.locks that a group can set."},
		{Name: ShareMaxSessions, Type: Int, Default: "2000", check: least(1),
			Doc: "The maximum number of share sessions on a broker. It must be at least" +
				" group.share.max.size."},
		{Name: DeadLetterTopicPrefix, Type: String, Default: "dlq.", Update: ClusterWide,
			Doc: "The required prefix of dead-letter topic names. If empty, any name is allowed" +
				" that does not start with two underscores."},
		{Name: DeadLetterAutoCreate, Type: Boolean, Default: "false", Update: ClusterWide,
			Doc: "Whether a broker creates a missing dead-letter topic."},
	}
}

func shareCoordinatorDefinitions() []Definition {
	return []Definition{
		{Name: ShareTopicPartitions, Type: Int, Default: "50",
			check: within(limits{1, shareTopicPartitionsMax}),
			Doc: "The partition count with which __share_group_state is created. Share partitions" +
				" are hashed to its partitions, so do not add partitions later."},
		{Name: ShareTopicReplicas, Type: Short, Default: "1", check: least(1),
			Doc: "The replication factor with which __share_group_state is created. If it is not" +
				" set, a cluster uses its number of registered brokers or static voters, and adds" +
				" replicas as brokers join, up to 3. Kafka's default is always 3."},
		{Name: ShareTopicMinISR, Type: Short, Default: "2", check: least(1),
			Doc: "The min.insync.replicas with which __share_group_state is created. The effective" +
				" value is capped at a partition's replication factor."},
		{Name: ShareTopicSegmentBytes, Type: Int, Default: "104857600", check: least(1),
			Doc: "The segment.bytes with which __share_group_state is created. A value below 1 MiB" +
				" is raised to 1 MiB."},
		{Name: ShareTopicCompressionCodec, Type: Int, Default: "0", check: within(limits{0, 4}),
			Doc: "The compression codec for __share_group_state: 0 none, 1 gzip, 2 snappy, 3 lz4," +
				" 4 zstd."},
		{Name: SharePruneIntervalMs, Type: Int, Default: "300000", check: least(1),
			Doc: "The interval in milliseconds between deletions of obsolete records from" +
				" __share_group_state."},
		{Name: ShareColdSnapshotIntervalMs, Type: Int, Default: "300000", check: least(1),
			Doc: "The age in milliseconds at which the snapshot of an idle share partition is" +
				" rewritten, so that older records can be deleted."},
		{Name: ShareUpdatesPerSnapshot, Type: Int, Default: "500", check: within(limits{0, 500}),
			Doc: "The number of update records between two snapshots of a share partition."},
		{Name: ShareWriteTimeoutMs, Type: Int, Default: "5000", check: least(1),
			Doc: "The timeout in milliseconds for a share coordinator write to become durable."},
	}
}
