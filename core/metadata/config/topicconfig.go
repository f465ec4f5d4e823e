package config

import (
	"fmt"
	"slices"

	"odradek/core/kafka"
)

// TopicConfig holds a topic's effective settings. Inert settings are omitted.
type TopicConfig struct {
	// CleanupDelete and CleanupCompact are the items of cleanup.policy.
	CleanupDelete  bool
	CleanupCompact bool
	// Compression is CompressionProducer, CompressionNone or a codec's name.
	Compression        string
	GzipLevel          int
	Lz4Level           int
	ZstdLevel          int
	DeleteRetentionMs  int64
	FileDeleteDelayMs  int64
	IndexIntervalBytes int
	// Invariant: MinCompactionLagMs <= MaxCompactionLagMs.
	MinCompactionLagMs     int64
	MaxCompactionLagMs     int64
	MinCleanableDirtyRatio Ratio
	MaxMessageBytes        int
	// MaxDecompressedMessageBytes limits each record of a compressed batch.
	MaxDecompressedMessageBytes int
	// ValidateHeaderOnly is set if compressed.batch.validation is header.
	ValidateHeaderOnly bool
	// TimestampAfterMaxMs and TimestampBeforeMaxMs bound a record's CreateTime.
	TimestampAfterMaxMs  int64
	TimestampBeforeMaxMs int64
	// LogAppendTime is set if the broker assigns the timestamps.
	LogAppendTime     bool
	MinInsyncReplicas MinISR
	// RetentionBytes and RetentionMs are -1 for unlimited.
	RetentionBytes        int64
	RetentionMs           int64
	SegmentBytes          int
	SegmentIndexBytes     int
	SegmentJitterMs       int64
	SegmentMs             int64
	UncleanLeaderElection bool
	// Throttled lists the replicas with throttled replication.
	Throttled Throttled
	// DeadLetterEnabled is set if share groups may write dead letters to the topic.
	DeadLetterEnabled bool
	Remote            TopicRemote
}

// Throttled lists the replicas that are throttled on the follower side and on the leader side.
type Throttled struct{ Follower, Leader ReplicaList }

// ReplicaList is * for all replicas of a topic, or a list of partition:broker.
type ReplicaList string

// Has reports whether the list includes a replica.
func (l ReplicaList) Has(partition kafka.Partition, broker kafka.BrokerID) bool {
	return l == "*" || l != "" && slices.Contains(splitList(string(l)),
		fmt.Sprintf("%d:%d", partition, broker))
}

// TopicConfig returns a topic's effective settings, given its overrides or Nothing.
func (l Layers) TopicConfig(topic Overrides) TopicConfig {
	text := func(name string) string { return l.TopicValue(topic, name) }
	long := func(name string) int64 { return number(text(name)) }
	whole := func(name string) int { return int(number(text(name))) }
	policy := splitList(text(CleanupPolicy))
	return TopicConfig{
		Throttled: Throttled{ReplicaList(text(FollowerThrottledReplicas)),
			ReplicaList(text(LeaderThrottledReplicas))},
		CleanupDelete:          slices.Contains(policy, CleanupDelete),
		CleanupCompact:         slices.Contains(policy, CleanupCompact),
		Compression:            text(CompressionType),
		GzipLevel:              whole(CompressionGzipLevel),
		Lz4Level:               whole(CompressionLz4Level),
		ZstdLevel:              whole(CompressionZstdLevel),
		DeleteRetentionMs:      long(DeleteRetentionMs),
		FileDeleteDelayMs:      long(FileDeleteDelayMs),
		IndexIntervalBytes:     whole(IndexIntervalBytes),
		MinCompactionLagMs:     long(MinCompactionLagMs),
		MaxCompactionLagMs:     long(MaxCompactionLagMs),
		MinCleanableDirtyRatio: ratioOf(text(MinCleanableDirtyRatio)),
		MaxMessageBytes:        whole(MaxMessageBytes),
		TimestampAfterMaxMs:    long(MessageTimestampAfterMaxMs),
		TimestampBeforeMaxMs:   long(MessageTimestampBeforeMaxMs),
		LogAppendTime:          text(MessageTimestampType) == LogAppendTime,
		MinInsyncReplicas:      l.MinISR(topic),
		RetentionBytes:         max(long(RetentionBytes), -1),
		RetentionMs:            max(long(RetentionMs), -1),
		SegmentBytes:           whole(SegmentBytes),
		SegmentIndexBytes:      whole(SegmentIndexBytes),
		SegmentJitterMs:        long(SegmentJitterMs),
		SegmentMs:              long(SegmentMs),
		UncleanLeaderElection:  text(UncleanLeaderElection) == "true",
		DeadLetterEnabled:      text(DeadLetterEnable) == "true",
		Remote:                 l.topicRemote(topic),

		MaxDecompressedMessageBytes: whole(MaxDecompressedMessageBytes),
		ValidateHeaderOnly:          text(CompressedBatchValidation) == validateHeader,
	}
}

// Node holds a node's effective settings. Defaults for topic settings are in TopicConfig instead.
type Node struct {
	NodeID kafka.BrokerID
	// Rack is nil when the node has none.
	Rack *string
	// Listeners holds the client listeners in configured order. It is empty only on a controller-only
	// node.
	Listeners []Listener
	// LogDir is the directory of the metadata log: metadata.log.dir, or else the first of LogDirs.
	LogDir string
	// LogDirs holds the directories that store partitions. If one of them is also the metadata log
	// directory, its string equals LogDir exactly. On a controller-only node the list has just LogDir.
	LogDirs []string
	// Cordons reports for each entry of LogDirs whether it is cordoned. It is nil if none is.
	Cordons                []bool
	LogDirFailureTimeoutMs int64
	// RequireInitializedDirs is set if auto.init.log.dirs.enable is false.
	RequireInitializedDirs bool
	LogDirStallTimeoutMs   int64
	ClockProbationMs       int64
	// ClientStateMaxBytes is 0 to derive the limit from the node's memory.
	ClientStateMaxBytes int64
	// Shards is 0 for one shard per CPU.
	Shards int
	// MetricsListener is host:port, or "" if disabled.
	MetricsListener string
	// FlushDurable is set if writes are acknowledged only after they are on disk.
	FlushDurable bool

	SocketRequestMaxBytes int
	// SocketSendBufferBytes and SocketReceiveBufferBytes are -1 for the kernel's choice.
	SocketSendBufferBytes, SocketReceiveBufferBytes int
	// QueuedMaxRequestBytes is -1 or 0 for the default of 512 MiB.
	QueuedMaxRequestBytes int64
	MaxConnections        int
	MaxConnectionsPerIP   int
	// ConnectionsMaxIdleMs is -1 for unlimited.
	ConnectionsMaxIdleMs     int64
	FetchMaxBytes            int
	FetchSessionCacheSlots   int
	ProducerIDExpirationMs   int64
	RetentionCheckIntervalMs int64
	MetadataSnapshotBytes    int64

	// Cluster is nil for a standalone node.
	Cluster *Cluster
	// Authorization is nil for a node without an authorizer.
	Authorization *Authorization
	// Groups configures groups and committed offsets.
	Groups GroupSettings
	// Share and Streams configure share groups and streams groups.
	Share        ShareSettings
	Streams      StreamsSettings
	Transactions TransactionSettings
	Cleaner      Cleaner
	Remote       RemoteStorage
}

// Node returns the node's effective settings. It fails if they are inconsistent, which cannot
// happen for layers that Load has validated.
func (l Layers) Node() (Node, error) {
	text := func(name string) string {
		value, _, _ := l.BrokerValue(name)
		return value
	}
	long := func(name string) int64 { return number(text(name)) }
	listeners, err := l.listeners()
	if err != nil {
		return Node{}, err
	}
	directory, directories, err := l.logDirs()
	if err == nil {
		err = l.checkStaticCordons()
	}
	if err != nil {
		return Node{}, err
	}
	cluster, err := l.cluster()
	if err == nil {
		err = l.checkAuthorization(cluster != nil)
	}
	if err == nil {
		err = l.checkRemote(append([]string{directory}, directories...))
	}
	if err != nil {
		return Node{}, err
	}
	node := Node{
		NodeID:                   kafka.BrokerID(long(NodeID)),
		Listeners:                listeners,
		LogDir:                   directory,
		LogDirs:                  directories,
		Cordons:                  l.Cordons(),
		LogDirFailureTimeoutMs:   long(LogDirFailureTimeoutMs),
		RequireInitializedDirs:   text(AutoInitLogDirs) == "false",
		LogDirStallTimeoutMs:     long(LogDirStallTimeoutMs),
		ClockProbationMs:         long(clockProbationMs),
		ClientStateMaxBytes:      long(clientStateMaxBytes),
		Shards:                   int(long(Shards)),
		MetricsListener:          text(MetricsListener),
		FlushDurable:             text(FlushPolicy) == FlushDurable,
		SocketRequestMaxBytes:    int(long(SocketRequestMaxBytes)),
		SocketSendBufferBytes:    int(long(SocketSendBuffer)),
		SocketReceiveBufferBytes: int(long(SocketReceiveBuffer)),
		QueuedMaxRequestBytes:    max(long(QueuedMaxRequestBytes), -1),
		MaxConnections:           int(long(MaxConnections)),
		MaxConnectionsPerIP:      int(long(MaxConnectionsPerIP)),
		ConnectionsMaxIdleMs:     max(long(ConnectionsMaxIdleMs), -1),
		FetchMaxBytes:            int(long(FetchMaxBytes)),
		FetchSessionCacheSlots:   int(long(FetchSessionCacheSlots)),
		ProducerIDExpirationMs:   long(ProducerIDExpirationMs),
		RetentionCheckIntervalMs: long(RetentionCheckMs),
		MetadataSnapshotBytes:    long(MetadataSnapshotBytes),
		Cluster:                  cluster,
		Authorization:            l.Authorization(),
		Groups:                   l.GroupSettings(),
		Share:                    l.ShareSettings(),
		Streams:                  l.StreamsSettings(),
		Transactions:             l.TransactionSettings(),
		Cleaner:                  l.cleaner(),
		Remote:                   l.Remote(),
	}
	if rack, _, ok := l.BrokerValue(BrokerRack); ok {
		node.Rack = &rack
	}
	return node, nil
}
