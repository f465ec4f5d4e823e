package config

import "math"

// Values of flush.policy.
const (
	// FlushDurable acknowledges a write only after it is on disk.
	FlushDurable = "durable"
	// FlushBackground acknowledges a write before it reaches the disk, as Apache Kafka does.
	FlushBackground = "background"
)

// Names of the node settings that the code refers to. Source: Kafka 4.4, except for Odradek's
// FlushPolicy, MetricsListener and Shards.
const (
	AdvertisedListeners     = "advertised.listeners"
	AutoCreateTopicsEnable  = "auto.create.topics.enable"
	BrokerRack              = "broker.rack"
	CleanerBackoffMs        = "log.cleaner.backoff.ms"
	CleanerDedupeBufferSize = "log.cleaner.dedupe.buffer.size"
	CleanerEnable           = "log.cleaner.enable"
	CleanerLoadFactor       = "log.cleaner.io.buffer.load.factor"
	CleanerIOBufferSize     = "log.cleaner.io.buffer.size"
	CleanerIOBytesPerSecond = "log.cleaner.io.max.bytes.per.second"
	ConnectionsMaxIdleMs    = "connections.max.idle.ms"
	DefaultReplication      = "default.replication.factor"
	DeleteTopicEnable       = "delete.topic.enable"
	FetchMaxBytes           = "fetch.max.bytes"
	FlushPolicy             = "flush.policy"
	ControllerListenerNames = "controller.listener.names"
	ListenerProtocolMap     = "listener.security.protocol.map"
	Listeners               = "listeners"
	LogDir                  = "log.dir"
	LogDirs                 = "log.dirs"
	MaxConnections          = "max.connections"
	MaxConnectionsPerIP     = "max.connections.per.ip"
	FetchSessionCacheSlots  = "max.incremental.fetch.session.cache.slots"
	MaxRequestPartitions    = "max.request.partition.size.limit"
	MetadataSnapshotBytes   = "metadata.log.max.record.bytes.between.snapshots"
	MetricsListener         = "metrics.listener"
	NodeID                  = "node.id"
	NumPartitions           = "num.partitions"
	ProducerIDExpirationMs  = "producer.id.expiration.ms"
	QueuedMaxRequestBytes   = "queued.max.request.bytes"
	RetentionCheckMs        = "log.retention.check.interval.ms"
	Shards                  = "shards"
	SocketReceiveBuffer     = "socket.receive.buffer.bytes"
	SocketRequestMaxBytes   = "socket.request.max.bytes"
	SocketSendBuffer        = "socket.send.buffer.bytes"
)

// shardsMax limits a node's event loops. It exceeds any machine's core count.
const shardsMax = 1024

// Limits on the partition counts of __consumer_offsets and __transaction_state. The controller
// creates a topic in one atomic write of at most 10,000 records: one for the topic, one per topic
// setting and one per partition. __consumer_offsets has three settings, and __transaction_state has
// five.
const (
	offsetsTopicPartitionsMax     = 10_000 - 4
	transactionTopicPartitionsMax = 10_000 - 6
)

// nodeDefinitions is ordered by name.
//
//tidy:allow package-variable a read-only table
var nodeDefinitions = [...]Definition{
	{Name: AdvertisedListeners, Type: List, Unset: true,
		Doc: "The addresses advertised to clients, as NAME://host:port for each listener. Set it" +
			" when they differ from the bind addresses, such as behind a proxy or in a" +
			" container. Defaults to listeners. For a listener on all interfaces, a single" +
			" broker advertises the address that the client connected to. A cluster member" +
			" advertises its host in controller.quorum.voters or in another listener, or else" +
			" the machine's host name or address."},
	{Name: AutoCreateTopicsEnable, Type: Boolean, Default: "true",
		Doc: "Whether a topic is created automatically when a client requests its metadata. It gets" +
			" num.partitions and default.replication.factor."},
	{Name: BrokerHeartbeatMs, Type: Int, Default: "250", check: least(1),
		Doc: "The interval in milliseconds between a broker's heartbeats to the active controller." +
			" Kafka's default is 2000, which allows for longer process pauses."},
	{Name: BrokerRack, Type: String, Unset: true,
		Doc: "The node's rack or availability zone. Replicas are spread across racks, and consumers" +
			" can fetch from their own rack; see replica.selector.class."},
	{Name: BrokerSessionMs, Type: Int, Default: "1500", check: least(1),
		Doc: "The broker session timeout in milliseconds. The controller fences a broker that sends no" +
			" heartbeat for this long, and elects new leaders for its partitions. A process exit is" +
			" detected immediately. If unset, Kafka's default of 9000 applies to Kafka brokers and to" +
			" brokers with a heartbeat interval above 750."},
	{Name: CompressionGzipLevel, Type: Int, Default: "-1", Update: ClusterWide,
		check: withinOr(limits{1, 9}, -1),
		Doc:   "The default compression.gzip.level for topics."},
	{Name: CompressionLz4Level, Type: Int, Default: "9", Update: ClusterWide,
		check: within(limits{1, 17}),
		Doc:   "The default compression.lz4.level for topics."},
	{Name: CompressionType, Type: String, Default: CompressionProducer, Update: ClusterWide,
		check: either(CompressionNone, "zstd", "lz4", "snappy", "gzip", CompressionProducer),
		Doc:   "The default compression.type for topics."},
	{Name: CompressionZstdLevel, Type: Int, Default: "3", Update: ClusterWide,
		check: within(limits{-131072, 22}),
		Doc:   "The default compression.zstd.level for topics."},
	{Name: ConnectionsMaxIdleMs, Type: Long, Default: "600000",
		Doc: "The idle timeout in milliseconds: a connection without a request for this long is" +
			" closed. 0 or -1 disables the timeout."},
	{Name: ControllerListenerNames, Type: List, Unset: true,
		Doc: "The names of the controller listeners. Nodes use the first one to reach the controller" +
			" quorum; a standalone node opens none. Defaults to CONTROLLER, unless" +
			" listener.security.protocol.map is set."},
	{Name: QuorumAutoJoin, Type: Boolean, Default: "false",
		Doc: "Whether a controller adds itself to the voter set when that leads to an odd number of" +
			" voters, up to five. Requires a dynamic quorum; see controller.quorum.voters."},
	{Name: QuorumBootstrap, Type: List, Unset: true,
		Doc: "A comma-separated list of host:port addresses of existing nodes, which a new node uses" +
			" to find its cluster. If unset, or if it lists only this node, the node creates a new" +
			" cluster. With controller.quorum.auto.join.enable=true and an explicit node.id and" +
			" listeners, it is the equivalent of --join. A broker that joins a static quorum discovers" +
			" the voters at every startup, so give it several addresses."},
	{Name: QuorumElectionBackoff, Type: Int, Default: "500", check: least(0),
		Doc: "The maximum backoff in milliseconds before a less preferred successor of a resigning" +
			" controller starts an election. Kafka's default is 1000."},
	{Name: QuorumElectionTimeout, Type: Int, Default: "400", check: least(1),
		Doc: "The controller election timeout in milliseconds. A candidate waits for votes for a" +
			" random time of up to twice this value. Kafka's default is 1000."},
	{Name: QuorumFetchTimeout, Type: Int, Default: "1000", check: least(1),
		Doc: "The metadata fetch timeout in milliseconds. A node that gets no response from the active" +
			" controller for this long looks for a new one. A voter waits up to a quarter longer, at" +
			" random. If unset, Kafka's default of 2000 applies while a voter runs Kafka."},
	{Name: QuorumRetryBackoff, Type: Int, Default: "20", check: least(0),
		Doc: "The backoff in milliseconds before retrying a failed request to a quorum member."},
	{Name: QuorumVoters, Type: List, Unset: true,
		Doc: "The voters of a static controller quorum, as a comma-separated list of ID@host:port of" +
			" their controller listeners. It must be identical on all nodes, and its node IDs cannot" +
			" change once the cluster has run. It applies until kraft.version is 1. If unset, the quorum" +
			" is dynamic: the voter set is stored in the metadata log, and voters can be added and" +
			" removed."},
	{Name: DefaultReplication, Type: Int, Default: "1", check: least(1),
		Doc: "The replication factor of topics created without one. If it is not set, a cluster uses" +
			" its number of registered brokers, up to 3. Self-healing adds replicas to such topics when" +
			" that number or this setting rises, up to 3."},
	{Name: DeleteTopicEnable, Type: Boolean, Default: "true",
		Doc: "Whether topics can be deleted."},
	{Name: FetchMaxBytes, Type: Int, Default: "57671680", check: least(1024),
		Doc: "The maximum bytes of records in a Fetch response, even if the request allows more."},
	{Name: FlushPolicy, Type: String, Default: FlushDurable,
		check: either(FlushDurable, FlushBackground),
		Doc: "When a write is acknowledged. \"durable\": after it is flushed to disk, so it survives" +
			" a power loss. \"background\": once it is in the page cache, as in Apache Kafka."},
	{Name: ConsumerAssignmentIntervalMs, Type: Int, Default: "1000",
		Update: ClusterWide, check: least(0),
		Doc: "The minimum interval in milliseconds between target assignments of a consumer group, so" +
			" that members joining together cause one rebalance. 0 computes an assignment after every" +
			" change."},
	{Name: ConsumerAssignors, Type: List, Default: AssignorUniform + "," + AssignorRange,
		check: someOf(AssignorUniform, AssignorRange),
		Doc: "The server-side assignors available to consumer groups; the first is the default." +
			" \"uniform\" spreads partitions evenly, and \"range\" gives a member the same partition" +
			" numbers of each topic. Java class names are rejected."},
	{Name: ConsumerHeartbeatIntervalMs, Type: Int, Default: "5000", check: least(1),
		Doc: "The heartbeat interval in milliseconds for consumer groups that do not set" +
			" consumer.heartbeat.interval.ms."},
	{Name: ConsumerMaxAssignmentIntervalMs, Type: Int, Default: "15000", check: least(0),
		Doc: "The maximum consumer.assignment.interval.ms that a group can set."},
	{Name: ConsumerMaxHeartbeatIntervalMs, Type: Int, Default: "15000", check: least(1),
		Doc: "The maximum consumer.heartbeat.interval.ms that a group can set."},
	{Name: ConsumerMaxSessionTimeoutMs, Type: Int, Default: "60000", check: least(1),
		Doc: "The maximum consumer.session.timeout.ms that a group can set."},
	{Name: ConsumerMaxSize, Type: Int, Default: "2147483647", check: least(1),
		Doc: "The maximum number of members in a consumer group. Additional members are rejected." +
			" For classic groups, see group.max.size."},
	{Name: ConsumerMigrationPolicy, Type: String, Default: "bidirectional",
		check: eitherAnyCase("DISABLED", "DOWNGRADE", "UPGRADE", "BIDIRECTIONAL"),
		Doc: "Which online migrations between group protocols are allowed: \"upgrade\" (classic to" +
			" consumer), \"downgrade\" (consumer to classic), \"bidirectional\" or \"disabled\". An empty" +
			" group can always change protocol."},
	{Name: ConsumerMinAssignmentIntervalMs, Type: Int, Default: "0", check: least(0),
		Doc: "The minimum consumer.assignment.interval.ms that a group can set."},
	{Name: ConsumerMinHeartbeatIntervalMs, Type: Int, Default: "5000", check: least(1),
		Doc: "The minimum consumer.heartbeat.interval.ms that a group can set."},
	{Name: ConsumerMinSessionTimeoutMs, Type: Int, Default: "45000", check: least(1),
		Doc: "The minimum consumer.session.timeout.ms that a group can set."},
	{Name: ConsumerRegexRefreshIntervalMs, Type: Int, Default: "600000", check: least(10_000),
		Doc: "The interval in milliseconds at which a consumer group's regular expression" +
			" subscriptions are re-evaluated, even if no topic was created or deleted."},
	{Name: ConsumerSessionTimeoutMs, Type: Int, Default: "45000", check: least(1),
		Doc: "The session timeout in milliseconds for consumer groups that do not set" +
			" consumer.session.timeout.ms. A member that sends no heartbeat for this long is removed."},
	{Name: "group.coordinator.append.linger.ms", Type: Int, Default: "-1",
		Inert: true, check: least(-1),
		Doc: "Has no effect: the coordinator never lingers, and writes that arrive during a flush" +
			" share the next one."},
	{Name: GroupRebalanceProtocols, Type: List, Default: "classic,consumer,streams",
		check: someOf(ProtocolConsumer, ProtocolClassic, protocolShare, protocolStreams),
		Idle:  []string{protocolShare},
		Doc: "The enabled group protocols. \"classic\" is required. Without \"consumer\"," +
			" clients fall back to the classic protocol or fail. \"share\" has no effect: the" +
			" share.version feature enables share groups."},
	{Name: GroupInitialRebalanceDelayMs, Type: Int, Default: "3000", check: least(0),
		Doc: "The delay in milliseconds before the first rebalance of a new classic group, which" +
			" gives more members time to join."},
	{Name: GroupMaxSessionTimeoutMs, Type: Int, Default: "1800000", check: least(0),
		Doc: "The maximum session timeout in milliseconds that a classic group member can request."},
	{Name: GroupMaxSize, Type: Int, Default: "2147483647", check: least(1),
		Doc: "The maximum number of members in a classic group. Additional members are rejected. For" +
			" consumer groups, see group.consumer.max.size."},
	{Name: GroupMinSessionTimeoutMs, Type: Int, Default: "6000", check: least(0),
		Doc: "The minimum session timeout in milliseconds that a classic group member can request."},
	{Name: InterBrokerListener, Type: String, Unset: true,
		Doc: "The listener used for replication between brokers. Defaults to the first client" +
			" listener, or the first that matches security.inter.broker.protocol if that is set."},
	{Name: ListenerProtocolMap, Type: String,
		Default: "PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL",
		Doc: "The security protocol of each listener, as a comma-separated list of NAME:PROTOCOL." +
			" The protocols are PLAINTEXT, SSL, SASL_PLAINTEXT and SASL_SSL. A secured node must" +
			" list its controller listener too. The prefix listener.name.NAME. applies a TLS or" +
			" SASL setting to one listener, and listener.name.NAME.MECHANISM. to one of its" +
			" mechanisms. Write both names in lowercase."},
	{Name: Listeners, Type: List, Default: "PLAINTEXT://127.0.0.1:9092",
		FixedHere: "listeners are opened at startup: change the node's static configuration and" +
			" restart it",
		check: check{kind: notEmpty},
		Doc: "The addresses to listen on, as a comma-separated list of NAME://host:port. An" +
			" empty host or 0.0.0.0 binds to all interfaces, and port 0 selects a free port."},
	{Name: CleanerBackoffMs, Type: Long, Default: "15000", Update: ClusterWide, check: least(0),
		Doc: "The time in milliseconds that the log cleaner sleeps when no log needs compaction."},
	{Name: CleanerDedupeBufferSize, Type: Long, Default: "134217728", Update: ClusterWide,
		Doc: "The memory in bytes for the log cleaner's key maps, divided evenly among the shards." +
			" Each key takes 16 bytes. A log whose dirty keys do not fit is compacted in several passes." +
			" The default is lowered to 1/8 of the memory limit."},
	{Name: "log.cleaner.delete.retention.ms", Type: Long, Default: "86400000",
		Update: ClusterWide, check: least(0),
		Doc: "The default delete.retention.ms for topics."},
	{Name: CleanerEnable, Type: Boolean, Default: "true",
		Doc: "Whether the log cleaner runs. Without it, compacted topics grow without limit."},
	{Name: CleanerLoadFactor, Type: Double, Default: "0.9", Update: ClusterWide,
		Doc: "The maximum load factor of log.cleaner.dedupe.buffer.size, from 0 to 1. A higher" +
			" value fits more keys but slows lookups."},
	{Name: CleanerIOBufferSize, Type: Int, Default: "524288", Update: ClusterWide, check: least(0),
		Doc: "The log cleaner's read buffer size in bytes, divided evenly among the shards. A larger" +
			" batch is still read whole."},
	{Name: CleanerIOBytesPerSecond, Type: Double, Default: "1.7976931348623157E308",
		Update: ClusterWide,
		Doc: "The log cleaner's I/O limit in bytes per second, for reads and writes combined, divided" +
			" evenly among the shards. Values below 1 are treated as 1."},
	{Name: "log.cleaner.max.compaction.lag.ms", Type: Long, Default: longMax,
		Update: ClusterWide, check: least(1),
		Doc: "The default max.compaction.lag.ms for topics."},
	{Name: "log.cleaner.min.cleanable.ratio", Type: Double, Default: "0.5",
		Update: ClusterWide, check: within(limits{0, 1}),
		Doc: "The default min.cleanable.dirty.ratio for topics."},
	{Name: "log.cleaner.min.compaction.lag.ms", Type: Long, Default: "0",
		Update: ClusterWide, check: least(0),
		Doc: "The default min.compaction.lag.ms for topics."},
	{Name: "log.cleanup.policy", Type: List, Default: CleanupDelete,
		Update: ClusterWide, check: listOf(CleanupCompact, CleanupDelete),
		Doc: "The default cleanup.policy for topics."},
	{Name: LogDir, Type: List, Default: "odradek-data", check: check{kind: notEmpty},
		Doc: "The node's data directory, used if log.dirs is not set."},
	{Name: LogDirs, Type: List, Unset: true,
		Doc: "The node's data directories, usually one per disk. Defaults to log.dir."},
	{Name: "log.flush.interval.messages", Type: Long, Default: longMax, Inert: true,
		Update: ClusterWide, check: least(1),
		Doc: "Has no effect: flush.policy controls when writes are flushed. See flush.messages."},
	{Name: "log.flush.interval.ms", Type: Long, Unset: true, Inert: true, Update: ClusterWide,
		Doc: "Has no effect: flush.policy controls when writes are flushed. See flush.messages."},
	{Name: "log.flush.scheduler.interval.ms", Type: Long, Default: longMax,
		Inert: true,
		Doc:   "Has no effect: flush.policy controls when writes are flushed. See flush.messages."},
	{Name: "log.index.interval.bytes", Type: Int, Default: "4096",
		Update: ClusterWide, check: least(0),
		Doc: "The default index.interval.bytes for topics."},
	{Name: "log.index.size.max.bytes", Type: Int, Default: "10485760",
		Update: ClusterWide, check: least(4),
		Doc: "The default segment.index.bytes for topics."},
	{Name: "log.local.retention.bytes", Type: Long, Default: "-2",
		Update: ClusterWide, check: least(-2),
		Doc: "The default local.retention.bytes for topics."},
	{Name: "log.local.retention.ms", Type: Long, Default: "-2", Update: ClusterWide, check: least(-2),
		Doc: "The default local.retention.ms for topics."},
	{Name: "log.message.timestamp.after.max.ms", Type: Long, Default: "3600000",
		Update: ClusterWide, check: least(0),
		Doc: "The default message.timestamp.after.max.ms for topics."},
	{Name: "log.message.timestamp.before.max.ms", Type: Long, Default: longMax,
		Update: ClusterWide, check: least(0),
		Doc: "The default message.timestamp.before.max.ms for topics."},
	{Name: "log.message.timestamp.type", Type: String, Default: CreateTime,
		Update: ClusterWide, check: either(CreateTime, LogAppendTime),
		Doc: "The default message.timestamp.type for topics."},
	{Name: "log.preallocate", Type: Boolean, Default: "false", Inert: true, Update: ClusterWide,
		Doc: "Has no effect; see the topic setting preallocate."},
	{Name: "log.retention.bytes", Type: Long, Default: "-1", Update: ClusterWide,
		Doc: "The default retention.bytes for topics."},
	{Name: RetentionCheckMs, Type: Long, Default: "300000", check: least(1),
		Doc: "The interval in milliseconds between checks for segments that have exceeded retention."},
	{Name: "log.retention.hours", Type: Int, Default: "168",
		Doc: "The default retention time for topics, in hours; -1 means unlimited. Used if neither" +
			" log.retention.ms nor log.retention.minutes is set."},
	{Name: "log.retention.minutes", Type: Int, Unset: true,
		Doc: "The default retention time for topics, in minutes. Used if log.retention.ms is not set." +
			" If unset, log.retention.hours applies."},
	{Name: "log.retention.ms", Type: Long, Unset: true, Update: ClusterWide,
		Synonyms: []Synonym{{"log.retention.minutes", minuteMs}, {"log.retention.hours", hourMs}},
		Doc: "The default retention.ms for topics; -1 means unlimited. If unset," +
			" log.retention.minutes applies, then log.retention.hours."},
	{Name: "log.roll.hours", Type: Int, Default: "168", check: least(1),
		Doc: "The default segment.ms for topics, in hours. Used if log.roll.ms is not set."},
	{Name: "log.roll.jitter.hours", Type: Int, Default: "0", check: least(0),
		Doc: "The default segment.jitter.ms for topics, in hours. Used if log.roll.jitter.ms is not" +
			" set."},
	{Name: "log.roll.jitter.ms", Type: Long, Unset: true, Update: ClusterWide,
		Synonyms: []Synonym{{"log.roll.jitter.hours", hourMs}},
		Doc:      "The default segment.jitter.ms for topics. If unset, log.roll.jitter.hours applies."},
	{Name: "log.roll.ms", Type: Long, Unset: true, Update: ClusterWide,
		Synonyms: []Synonym{{"log.roll.hours", hourMs}},
		Doc:      "The default segment.ms for topics. If unset, log.roll.hours applies."},
	{Name: "log.segment.bytes", Type: Int, Default: "1073741824",
		Update: ClusterWide, check: least(1 << 20),
		Doc: "The default segment.bytes for topics."},
	{Name: "log.segment.delete.delay.ms", Type: Long, Default: "60000",
		Update: ClusterWide, check: least(0),
		Doc: "The default file.delete.delay.ms for topics."},
	{Name: MaxConnections, Type: Int, Default: "2147483647", Update: ClusterWide,
		check: least(1), Scope: PerListener,
		Doc: "The maximum number of open connections to the node. New connections over the limit" +
			" are closed, and existing ones are kept. A per-listener limit applies in addition." +
			" The node-wide limit exempts the controller listener, and the inter-broker listener" +
			" if there are other client listeners. Unless it is set, connections may take 1/4 of" +
			" the memory limit, at about 4 KiB each, or 12 to 52 KiB with TLS. Setting it" +
			" replaces that bound. One client can then lock out the others, so set" +
			" max.connections.per.ip too."},
	{Name: MaxConnectionsPerIP, Type: Int, Default: "2147483647", Update: ClusterWide, check: least(0),
		Doc: "The maximum number of open connections from one IP address. New connections over the" +
			" limit are closed."},
	{Name: FetchSessionCacheSlots, Type: Int, Default: "1000", check: least(0),
		Doc: "The maximum number of cached incremental fetch sessions, divided evenly among the" +
			" shards. Clients without a session send full Fetch requests."},
	{Name: MaxRequestPartitions, Type: Int, Default: "2000", check: least(1),
		Doc: "The maximum number of partitions in a DescribeTopicPartitions response."},
	{Name: "message.max.bytes", Type: Int, Default: "1048588", Update: ClusterWide, check: least(0),
		Doc: "The default max.message.bytes for topics."},
	{Name: MetadataSnapshotBytes, Type: Long, Default: "20971520", check: least(1),
		Doc: "The bytes of metadata records after which a new metadata snapshot is written. Startup" +
			" replays the metadata log from the latest snapshot."},
	{Name: MetricsListener, Type: String, Unset: true,
		Doc: "The host:port of the HTTP server for Prometheus metrics (/metrics), which include" +
			" topic offsets and consumer lag, and for health checks (/healthz, /readyz," +
			" /insyncz). It has no TLS or authentication. Disabled if unset."},
	{Name: MinInsyncReplicas, Type: Int, Default: "1", Update: ClusterWide, check: least(1),
		Doc: "The default min.insync.replicas for topics. If it is not set, a partition with three or" +
			" more replicas requires 2."},
	{Name: NodeID, Type: Int, Default: "1", check: least(0),
		Doc: "The node's unique ID in its cluster. It must not change for the life of the data" +
			" directory."},
	{Name: NumPartitions, Type: Int, Default: "1", check: least(1),
		Doc: "The number of partitions of topics created without a partition count."},
	{Name: OffsetMetadataMaxBytes, Type: Int, Default: "4096", check: least(0),
		Doc: "The maximum size in bytes of the metadata string committed with an offset."},
	{Name: OffsetsCommitTimeoutMs, Type: Int, Default: "5000", check: least(1),
		Doc: "The timeout in milliseconds for an offset commit, or any other group coordinator" +
			" write, to become durable. The request then fails."},
	{Name: OffsetsRetentionCheckIntervalMs, Type: Long, Default: "600000", check: least(1),
		Doc: "The interval in milliseconds between checks for expired committed offsets."},
	{Name: OffsetsRetentionMinutes, Type: Int, Default: "10080", check: least(1),
		Doc: "The retention time of committed offsets in minutes. It starts when the group becomes" +
			" empty, or at the commit if the group does not subscribe to the topic."},
	{Name: OffsetsTopicCompressionCodec, Type: Int, Default: "0", check: within(limits{0, 4}),
		Doc: "The compression codec for __consumer_offsets: 0 none, 1 gzip, 2 snappy, 3 lz4, 4 zstd."},
	{Name: OffsetsTopicNumPartitions, Type: Int, Default: "50",
		check: within(limits{1, offsetsTopicPartitionsMax}),
		Doc: "The partition count with which __consumer_offsets is created. Group IDs are hashed to" +
			" its partitions, so do not add partitions later."},
	{Name: OffsetsTopicReplicationFactor, Type: Short, Default: "1", check: least(1),
		Doc: "The replication factor with which __consumer_offsets is created. If it is not set, a" +
			" cluster uses its number of registered brokers or static voters, and adds replicas as brokers" +
			" join, up to 3. Kafka's default is always 3."},
	// Kafka accepts less than 1 MiB, and then fails to create the topic for the first consumer.
	{Name: OffsetsTopicSegmentBytes, Type: Int, Default: "104857600", check: least(1 << 20),
		Doc: "The segment.bytes with which __consumer_offsets is created. Smaller segments are" +
			" compacted sooner, so the coordinator loads faster."},
	{Name: ProducerIDExpirationMs, Type: Int, Default: "86400000",
		Update: ClusterWide, check: least(1),
		Doc: "The time in milliseconds without a write after which an idempotent producer's state" +
			" expires. Lowering it frees that state at once. Keep it above the producers'" +
			" delivery.timeout.ms, or a retry can be stored twice."},
	{Name: QueuedMaxRequestBytes, Type: Long, Default: "-1",
		Doc: "The maximum bytes of requests that are being received or processed, divided evenly among" +
			" the shards. At the limit, a shard stops reading large requests. -1 or 0 means 512" +
			" MiB or 1/16 of the memory limit if that is less, whereas in Kafka it means unlimited."},
	{Name: ReplicaFetchBytes, Type: Int, Default: "1048576", check: least(0),
		Doc: "The maximum bytes per partition that a follower requests in one fetch. Unless it is" +
			" set, the limit grows with the bandwidth and delay of the link. For distant nodes," +
			" leave this and replica.fetch.response.max.bytes unset."},
	{Name: ReplicaFetchWaitMs, Type: Int, Default: "500", check: least(0),
		Doc: "The maximum time in milliseconds that a follower's fetch waits at the leader for new" +
			" records."},
	{Name: ReplicaLagTimeMs, Type: Long, Default: "10000", check: least(1),
		Doc: "The time in milliseconds after which a follower that has not caught up is removed" +
			" from the ISR, so that it no longer delays writes. A follower that is making" +
			" progress gets six times as long, and the leader slows producers to its rate," +
			" whatever their acks. A follower outside the ISR catches up only if it is faster" +
			" than the producers. Kafka's default is 30000."},
	{Name: ReplicaSelector, Type: String, Unset: true, check: either(RackAwareSelector),
		Doc: "Selects the replica that consumers fetch from. With " + RackAwareSelector +
			", a consumer fetches from an in-sync replica in its client.rack if there is one. If unset," +
			" consumers fetch from the leader, which a follower may lag by a few milliseconds."},
	{Name: Shards, Type: Int, Default: "0", check: within(limits{0, shardsMax}),
		Doc: "The number of shards (event loops), each with its own partitions and connections. 0" +
			" means one per available CPU, taking a container's CPU quota into account, but at" +
			" most one per 128 MiB of the memory limit and, for each log directory, one per 2 GiB of" +
			" its volume and per 80 of the open file limit. With less than 2 GiB per shard, the" +
			" largest record batch shrinks from 32 MiB to 1/64 of that space, but not below 4 MiB."},
	{Name: SocketReceiveBuffer, Type: Int, Default: "-1",
		check: withinOr(limits{1, math.MaxInt32}, -1),
		Doc: "The socket receive buffer size (SO_RCVBUF) of each connection, in bytes. -1 lets" +
			" the operating system tune it. A fixed size limits produce throughput on" +
			" high-latency links. On such links, leave it unset and raise the maximum of" +
			" net.ipv4.tcp_rmem."},
	{Name: SocketRequestMaxBytes, Type: Int, Default: "104857600", check: least(1),
		Doc: "The maximum request size in bytes. A connection that sends a larger request is closed."},
	{Name: SocketSendBuffer, Type: Int, Default: "-1", check: withinOr(limits{1, math.MaxInt32}, -1),
		Doc: "The socket send buffer size (SO_SNDBUF) of each connection, in bytes. -1 lets the" +
			" operating system tune it. A fixed size limits fetch throughput on high-latency" +
			" links. On such links, leave it unset and raise the maximum of net.ipv4.tcp_wmem," +
			" or net.core.wmem_max."},
	{Name: TransactionMaxTimeoutMs, Type: Int, Default: "900000", check: least(1),
		Doc: "The maximum transaction timeout in milliseconds. A producer that requests a longer one" +
			" is rejected."},
	{Name: TransactionVerification, Type: Boolean, Default: "true", Update: ClusterWide,
		Doc: "Whether a leader verifies with the transaction coordinator that a partition belongs" +
			" to a transaction before appending its records. For clients that use transaction.version 2," +
			" the leader always adds the partition itself."},
	{Name: TransactionCleanupIntervalMs, Type: Int, Default: "3600000", check: least(1),
		Doc: "The interval in milliseconds between checks for expired transactional IDs."},
	{Name: TransactionTopicMinISR, Type: Int, Default: "2", check: least(1),
		Doc: "The min.insync.replicas with which __transaction_state is created. The effective value" +
			" is capped at a partition's replication factor."},
	{Name: TransactionTopicPartitions, Type: Int, Default: "50",
		check: within(limits{1, transactionTopicPartitionsMax}),
		Doc: "The partition count with which __transaction_state is created. Transactional IDs are" +
			" hashed to its partitions, so do not add partitions later."},
	{Name: TransactionTopicReplicas, Type: Short, Default: "1", check: least(1),
		Doc: "The replication factor with which __transaction_state is created. If it is not set, a" +
			" cluster uses its number of registered brokers or static voters, and adds replicas as brokers" +
			" join, up to 3. Kafka's default is always 3."},
	{Name: TransactionTopicSegmentBytes, Type: Int, Default: "104857600", check: least(1 << 20),
		Doc: "The segment.bytes with which __transaction_state is created. Smaller segments are" +
			" compacted sooner, so the coordinator loads faster."},
	{Name: TransactionalIDExpirationMs, Type: Int, Default: "604800000", check: least(1),
		Doc: "The time in milliseconds after which an unused transactional ID expires. Its producer" +
			" must then reinitialize."},
	{Name: UncleanLeaderElection, Type: Boolean, Default: "false", Update: ClusterWide,
		Doc: "The default unclean.leader.election.enable for topics."},
}
