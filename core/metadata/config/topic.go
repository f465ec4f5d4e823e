package config

import "odradek/core/protocol/statetopic"

// Values of topic settings that other packages refer to.
const (
	// CompressionProducer keeps batches as their producer compressed them.
	CompressionProducer = "producer"
	// CompressionNone stores batches without compression.
	CompressionNone = "uncompressed"
	// CleanupDelete drops old segments, CleanupCompact keeps the last record of
	// each key.
	CleanupDelete  = "delete"
	CleanupCompact = "compact"
	// CreateTime keeps the producer's timestamps.
	CreateTime = "CreateTime"
	// LogAppendTime replaces them with the time of the append.
	LogAppendTime = "LogAppendTime"
	// validateFull and validateHeader are the values of CompressedBatchValidation.
	validateFull   = "full"
	validateHeader = "header"
)

// CompressedBatchValidation is the name of a topic setting that Kafka lacks.
const CompressedBatchValidation = "compressed.batch.validation"

// Names of a topic's settings. Source: Kafka 4.4, TopicConfig.
const (
	CleanupPolicy               = "cleanup.policy"
	CompressionGzipLevel        = "compression.gzip.level"
	CompressionLz4Level         = "compression.lz4.level"
	CompressionType             = "compression.type"
	CompressionZstdLevel        = "compression.zstd.level"
	DeadLetterEnable            = "errors.deadletterqueue.group.enable"
	DeleteRetentionMs           = "delete.retention.ms"
	FileDeleteDelayMs           = "file.delete.delay.ms"
	FlushMessages               = "flush.messages"
	FlushMs                     = "flush.ms"
	FollowerThrottledReplicas   = "follower.replication.throttled.replicas"
	IndexIntervalBytes          = "index.interval.bytes"
	LeaderThrottledReplicas     = "leader.replication.throttled.replicas"
	LocalRetentionBytes         = "local.retention.bytes"
	LocalRetentionMs            = "local.retention.ms"
	MaxCompactionLagMs          = "max.compaction.lag.ms"
	MaxDecompressedMessageBytes = "max.decompressed.message.bytes"
	MaxMessageBytes             = "max.message.bytes"
	MessageTimestampAfterMaxMs  = "message.timestamp.after.max.ms"
	MessageTimestampBeforeMaxMs = "message.timestamp.before.max.ms"
	MessageTimestampType        = "message.timestamp.type"
	MinCleanableDirtyRatio      = "min.cleanable.dirty.ratio"
	MinCompactionLagMs          = "min.compaction.lag.ms"
	MinInsyncReplicas           = "min.insync.replicas"
	Preallocate                 = "preallocate"
	RemoteCopyLagBytes          = "remote.copy.lag.bytes"
	RemoteCopyLagMs             = "remote.copy.lag.ms"
	RemoteLogCopyDisable        = "remote.log.copy.disable"
	RemoteLogDeleteOnDisable    = "remote.log.delete.on.disable"
	RemoteStorageEnable         = "remote.storage.enable"
	RetentionBytes              = "retention.bytes"
	RetentionMs                 = "retention.ms"
	SegmentBytes                = "segment.bytes"
	SegmentIndexBytes           = "segment.index.bytes"
	SegmentJitterMs             = "segment.jitter.ms"
	SegmentMs                   = "segment.ms"
	UncleanLeaderElection       = "unclean.leader.election.enable"
)

// longMax is Kafka's value for "never" or "unlimited".
const longMax = "9223372036854775807"

// recordBytesMax is the largest array that a JVM can allocate.
const recordBytesMax = 2147483639

// topicDefaultDefinitions returns the defaults for topics that are not in General.
func topicDefaultDefinitions() []Definition {
	return []Definition{
		{Name: MaxDecompressedMessageBytes, Type: Int, Default: "2147483639",
			Update: ClusterWide, check: within(limits{1, recordBytesMax}),
			Doc: "The default max.decompressed.message.bytes for topics."},
		{Name: "log." + RemoteCopyLagBytes, Type: Long, Default: "-1",
			Update: ClusterWide, check: least(-1), Doc: "The default remote.copy.lag.bytes for topics."},
		{Name: "log." + RemoteCopyLagMs, Type: Long, Default: "0",
			Update: ClusterWide, check: least(-1), Doc: "The default remote.copy.lag.ms for topics."},
	}
}

// synonymOf returns a synonym list with one entry that needs no unit conversion.
func synonymOf(name string) []Synonym { return []Synonym{{name, 1}} }

// topicDefinitions is ordered by name. Settings for features that the broker lacks are Inert, as
// their Doc explains.
//
//tidy:allow package-variable a read-only table
var topicDefinitions = [...]Definition{
	{Name: CleanupPolicy, Type: List, Default: CleanupDelete,
		check:    listOf(CleanupCompact, CleanupDelete),
		Synonyms: synonymOf("log.cleanup.policy"),
		Doc: "How old records are removed: \"delete\" deletes segments by age and size, and" +
			" \"compact\" retains the latest record of each key. The two can be combined, and an empty" +
			" list retains everything. Records of a compacted topic must have keys."},
	{Name: CompressedBatchValidation, Type: String, Default: validateFull,
		Extension: true, check: either(validateFull, validateHeader),
		Doc: "How the broker checks a produced batch that is compressed: \"full\" checks every record," +
			" and \"header\" only the CRC and header. That saves CPU, but a faulty producer can then" +
			" store a batch at which consumers stop or skip records. The check remains full in internal" +
			" and compacted topics, if compression.type, max.decompressed.message.bytes or (with" +
			" CreateTime) message.timestamp.before.max.ms differs from Kafka's default, and for a batch" +
			" whose header is implausible or lacks a needed maximum timestamp."},
	{Name: CompressionGzipLevel, Type: Int, Default: "-1", check: withinOr(limits{1, 9}, -1),
		Synonyms: synonymOf(CompressionGzipLevel),
		Doc: "The compression level when compression.type is gzip: 1 is fastest, 9 compresses" +
			" best, and -1 is the codec's default."},
	{Name: CompressionLz4Level, Type: Int, Default: "9", check: within(limits{1, 17}),
		Synonyms: synonymOf(CompressionLz4Level),
		Doc: "The compression level when compression.type is lz4: 1 is fastest and 17 compresses" +
			" best."},
	{Name: CompressionType, Type: String, Default: CompressionProducer,
		check:    either(CompressionNone, "zstd", "lz4", "snappy", "gzip", CompressionProducer),
		Synonyms: synonymOf(CompressionType),
		Doc: "The compression codec of stored batches. \"producer\" keeps the producer's codec." +
			" With any other value, the broker converts batches that use a different codec."},
	{Name: CompressionZstdLevel, Type: Int, Default: "3", check: within(limits{-131072, 22}),
		Synonyms: synonymOf(CompressionZstdLevel),
		Doc: "The compression level when compression.type is zstd: negative levels are fastest" +
			" and 22 compresses best."},
	{Name: DeleteRetentionMs, Type: Long, Default: "86400000", check: least(0),
		Synonyms: synonymOf("log.cleaner.delete.retention.ms"),
		Doc: "The time in milliseconds that a compacted topic retains tombstones, so that a" +
			" consumer reading from the beginning still sees the deletions."},
	{Name: DeadLetterEnable, Type: Boolean, Default: "false",
		Doc: "Whether share groups can use the topic as their dead-letter topic."},
	{Name: FileDeleteDelayMs, Type: Long, Default: "60000", check: least(0),
		Synonyms: synonymOf("log.segment.delete.delay.ms"),
		Doc: "The delay in milliseconds before the renamed files of a deleted segment are" +
			" removed, so that reads in progress can finish."},
	{Name: FlushMessages, Type: Long, Default: longMax, Inert: true, check: least(1),
		Synonyms: synonymOf("log.flush.interval.messages"),
		Doc: "In Kafka, the number of messages between flushes. It has no effect here:" +
			" flush.policy=durable flushes every message before acknowledging it, and" +
			" flush.policy=background flushes at checkpoints and otherwise relies on the kernel."},
	{Name: FlushMs, Type: Long, Default: longMax, Inert: true, check: least(0),
		Synonyms: []Synonym{{"log.flush.interval.ms", 1}, {"log.flush.scheduler.interval.ms", 1}},
		Doc: "In Kafka, the interval in milliseconds between flushes. It has no effect here; see" +
			" flush.messages."},
	{Name: FollowerThrottledReplicas, Type: List, check: check{kind: throttledReplicas},
		Doc: "The replicas limited by follower.replication.throttled.rate while they are outside the" +
			" ISR: \"*\" for all, or a list of partition:broker."},
	{Name: IndexIntervalBytes, Type: Int, Default: "4096", check: least(0),
		Synonyms: synonymOf("log.index.interval.bytes"),
		Doc: "The bytes of log between offset index entries. A smaller value shortens lookups and" +
			" enlarges the index."},
	{Name: LeaderThrottledReplicas, Type: List, check: check{kind: throttledReplicas},
		Doc: "The replicas that serve followers outside the ISR at leader.replication.throttled.rate:" +
			" \"*\" for all, or a list of partition:broker. An entry may also name such a follower."},
	{Name: LocalRetentionBytes, Type: Long, Default: "-2", check: least(-2),
		Synonyms: synonymOf("log.local.retention.bytes"),
		Doc: "The size in bytes above which a tiered partition deletes the local copies of its oldest" +
			" uploaded segments. -2 means retention.bytes, which it must not exceed."},
	{Name: LocalRetentionMs, Type: Long, Default: "-2", check: least(-2),
		Synonyms: synonymOf("log.local.retention.ms"),
		Doc: "The time in milliseconds after which a tiered partition deletes the local copy of an" +
			" uploaded segment. -2 means retention.ms, which it must not exceed."},
	{Name: MaxCompactionLagMs, Type: Long, Default: longMax, check: least(1),
		Synonyms: synonymOf("log.cleaner.max.compaction.lag.ms"),
		Doc:      "The maximum time in milliseconds before a record becomes eligible for compaction."},
	{Name: MaxDecompressedMessageBytes, Type: Int, Default: "2147483639",
		check:    within(limits{1, recordBytesMax}),
		Synonyms: synonymOf(MaxDecompressedMessageBytes),
		Doc: "The maximum size in bytes of one record of a compressed batch, after decompression." +
			" A produced batch with a larger record fails with INVALID_RECORD."},
	{Name: MaxMessageBytes, Type: Int, Default: "1048588", check: least(0),
		Synonyms: synonymOf("message.max.bytes"),
		Doc:      "The maximum size of a record batch in bytes, after compression."},
	{Name: MessageTimestampAfterMaxMs, Type: Long, Default: "3600000", check: least(0),
		Synonyms: synonymOf("log.message.timestamp.after.max.ms"),
		Doc: "How far in milliseconds a record's timestamp may be ahead of the broker's clock" +
			" when message.timestamp.type is CreateTime. A batch with a later timestamp is rejected."},
	{Name: MessageTimestampBeforeMaxMs, Type: Long, Default: longMax, check: least(0),
		Synonyms: synonymOf("log.message.timestamp.before.max.ms"),
		Doc: "How far in milliseconds a record's timestamp may be behind the broker's clock when" +
			" message.timestamp.type is CreateTime. A batch with an earlier timestamp is rejected."},
	{Name: MessageTimestampType, Type: String, Default: CreateTime,
		check:    either(CreateTime, LogAppendTime),
		Synonyms: synonymOf("log.message.timestamp.type"),
		Doc: "The source of record timestamps: the producer (CreateTime) or the broker" +
			" (LogAppendTime)."},
	{Name: MinCleanableDirtyRatio, Type: Double, Default: "0.5", check: within(limits{0, 1}),
		Synonyms: synonymOf("log.cleaner.min.cleanable.ratio"),
		Doc: "The fraction of a log, from 0 to 1, that must be dirty (not yet compacted) to" +
			" trigger compaction. A lower ratio saves space but costs more I/O."},
	{Name: MinCompactionLagMs, Type: Long, Default: "0", check: least(0),
		Synonyms: synonymOf("log.cleaner.min.compaction.lag.ms"),
		Doc:      "The minimum age in milliseconds of a record before it can be compacted."},
	{Name: MinInsyncReplicas, Type: Int, Default: "1", check: least(1),
		Synonyms: synonymOf(MinInsyncReplicas),
		Doc: "The minimum ISR size for writes with acks=all, capped at the replication factor." +
			" With a smaller ISR they fail with NOT_ENOUGH_REPLICAS. If it is not set here or for the" +
			" brokers, a partition with three or more replicas requires 2."},
	{Name: Preallocate, Type: Boolean, Default: "false", Inert: true,
		Synonyms: synonymOf("log.preallocate"),
		Doc: "In Kafka, whether new segment files are preallocated. It has no effect here: the" +
			" journal is always preallocated, and segments reserve up to 8 MiB of disk space ahead of" +
			" their writes."},
	{Name: RemoteCopyLagBytes, Type: Long, Default: "-1", check: least(-1),
		Synonyms: synonymOf("log." + RemoteCopyLagBytes),
		Doc: "The bytes of newer records after which a closed segment is uploaded, unless" +
			" remote.copy.lag.ms passes first. -1 means local.retention.bytes, which it must not" +
			" exceed. A compacted topic is uploaded without delay."},
	{Name: RemoteCopyLagMs, Type: Long, Default: "0", check: least(-1),
		Synonyms: synonymOf("log." + RemoteCopyLagMs),
		Doc: "The age in milliseconds of its newest record at which a closed segment is uploaded," +
			" unless remote.copy.lag.bytes is reached first. -1 means local.retention.ms, which it must" +
			" not exceed. A delay turns off remote.storage.loss.window.ms for the topic, except for a" +
			" state topic. A compacted topic is uploaded without delay."},
	{Name: RemoteLogCopyDisable, Type: Boolean, Default: "false",
		Doc: "Whether a tiered topic stops uploading segments. Its remote records remain readable until" +
			" they expire. Local retention must then be -2 or equal the total retention."},
	{Name: RemoteLogDeleteOnDisable, Type: Boolean, Default: "false",
		Doc: "Whether remote.storage.enable may change to false, which deletes the records that are" +
			" only in remote storage."},
	{Name: RemoteStorageEnable, Type: Boolean, Default: "false",
		Doc: "Whether the records are uploaded to remote storage; see remote.storage.url. A" +
			" compacted topic is uploaded for restore only, and stays on the local disks in full."},
	{Name: RetentionBytes, Type: Long, Default: "-1",
		Synonyms: synonymOf("log.retention.bytes"),
		Doc: "The size in bytes above which a partition's oldest segments are deleted, if" +
			" cleanup.policy includes delete. -1 means unlimited."},
	{Name: RetentionMs, Type: Long, Default: "604800000", check: least(-1),
		Synonyms: []Synonym{{"log.retention.ms", 1}, {"log.retention.minutes", minuteMs},
			{"log.retention.hours", hourMs}},
		Doc: "The retention time in milliseconds, if cleanup.policy includes delete. A segment is" +
			" deleted when its newest record is older than this. -1 means unlimited."},
	{Name: SegmentBytes, Type: Int, Default: "1073741824", check: least(1 << 20),
		Synonyms: synonymOf("log.segment.bytes"),
		Doc: "The maximum size of a segment in bytes, at which the log rolls to a new one." +
			" Retention deletes whole segments."},
	{Name: SegmentIndexBytes, Type: Int, Default: "10485760", check: least(4),
		Synonyms: synonymOf("log.index.size.max.bytes"),
		Doc: "The maximum size in bytes of a segment's offset index or time index. The log rolls" +
			" to a new segment when either is full. At client.state.max.bytes, an index can exceed a" +
			" tiny value, so raise it before Apache Kafka takes over such a log."},
	{Name: SegmentJitterMs, Type: Long, Default: "0", check: least(0),
		Synonyms: []Synonym{{"log.roll.jitter.ms", 1}, {"log.roll.jitter.hours", hourMs}},
		Doc: "The maximum random jitter in milliseconds by which a segment rolls before" +
			" segment.ms, so that partitions do not all roll at once."},
	{Name: SegmentMs, Type: Long, Default: "604800000", check: least(1),
		Synonyms: []Synonym{{"log.roll.ms", 1}, {"log.roll.hours", hourMs}},
		Doc: "The time in milliseconds after which a segment rolls even if it is not full, so" +
			" that retention can delete it. A log with thousands of segments or producers postpones" +
			" the roll by up to 10 minutes. At client.state.max.bytes, small segments grow to 32 MiB" +
			" first."},
	{Name: statetopic.Setting, Type: String, Extension: true,
		check: either(append(statetopic.SettingValues(), "")...),
		Doc: "The state that the topic holds for a schema registry, connectors or a stream" +
			" application. Such a topic is backed up to remote storage. If the value is empty, the" +
			" topic's name decides; \"none\" marks an ordinary topic. The kinds are schemas, schema-ids," +
			" connector-configs, connector-offsets, connector-status, stream-manifest, changelog and" +
			" repartition."},
	{Name: UncleanLeaderElection, Type: Boolean, Default: "false",
		Synonyms: synonymOf(UncleanLeaderElection),
		Doc: "Whether a replica outside the ISR can be elected leader when no other is available." +
			" This can lose acknowledged records."},
}
