package config

import (
	"errors"
	"slices"
)

// Settings of tiered storage. Those that start with remote.storage. are Odradek's own; the others
// are from Kafka 4.4.
const (
	RemoteSystemEnable         = "remote.log.storage.system.enable"
	RemoteStorageURL           = "remote.storage.url"
	RemoteEncryptionKey        = "remote.storage.encryption.key"
	RemoteStorageInUse         = "remote.storage.in.use"
	RemoteStorageEndedTopics   = "remote.storage.ended.topics"
	remoteTaskIntervalMs       = "remote.log.manager.task.interval.ms"
	remoteCopyBytesPerSecond   = "remote.log.manager.copy.max.bytes.per.second"
	remoteFetchBytesPerSecond  = "remote.log.manager.fetch.max.bytes.per.second"
	remoteFetchWaitMs          = "remote.fetch.max.wait.ms"
	remoteListOffsetsTimeoutMs = "remote.list.offsets.request.timeout.ms"
	followerStartsAtLastTiered = "follower.fetch.last.tiered.offset.enable"
	remoteCacheBytes           = "remote.storage.cache.bytes"
	remoteDeletedRetentionMs   = "remote.storage.deleted.retention.ms"
	remoteRecoveryRequired     = "remote.storage.recovery.required"
	remoteLossWindowMs         = "remote.storage.loss.window.ms"
	remoteStateBackupEnable    = "remote.storage.state.backup.enable"
)

// RemoteStorage holds a node's settings for tiered storage.
type RemoteStorage struct {
	// Enabled is set if the node has an object store.
	Enabled bool
	// URL locates the store, and is empty unless Enabled is set. ParseRemoteURL splits it.
	URL string
	// RehearsalURL, unless empty, locates a store that is only read. URL then holds the changes to it.
	RehearsalURL string
	// IsDefault is set if URL is the default directory of a standalone node.
	IsDefault bool
	// BacksUpState is remote.storage.state.backup.enable.
	BacksUpState bool
	// LossWindowMs is the longest time that a record stays only local, or -1 for no limit.
	LossWindowMs int64
	// TaskIntervalMs is the time between checks for segments to upload or expire.
	TaskIntervalMs int64
	// CopyBytesPerSecond and FetchBytesPerSecond limit the whole node. math.MaxInt64 is unlimited.
	CopyBytesPerSecond, FetchBytesPerSecond int64
	// FetchWaitMs and ListOffsetsTimeoutMs limit how long a request waits for the store.
	FetchWaitMs, ListOffsetsTimeoutMs int64
	// FollowerStartsAtLastTiered is set if an empty follower copies only what is not uploaded.
	FollowerStartsAtLastTiered bool
	// CacheBytes limits the downloaded segments of the whole node.
	CacheBytes int64
	// DeletedRetentionMs is the grace period of topics that are deleted or no longer tiered.
	DeletedRetentionMs int64
	// RecoveryRequiresStore is set if an uncleanly elected leader must read its manifest to serve.
	RecoveryRequiresStore bool
	// S3 applies to an s3:// URL.
	S3 RemoteS3
}

// TopicRemote holds a topic's settings for tiered storage.
type TopicRemote struct {
	Enabled, CopyDisabled, DeleteOnDisable bool
	// LocalRetentionMs and LocalRetentionBytes are -1 for unlimited. The setting's value -2 is
	// resolved to the total retention.
	LocalRetentionMs, LocalRetentionBytes int64
	// CopyLagMs and CopyLagBytes delay the upload of a segment until either is reached. They are -1
	// for never. The setting's value -1 is resolved to the local retention. So is a higher value,
	// which a broker default can cause.
	CopyLagMs, CopyLagBytes int64
}

func remoteDefinitions() []Definition {
	return []Definition{
		{Name: RemoteSystemEnable, Type: Boolean, Unset: true,
			Doc: "Whether the node supports tiered storage. Defaults to true if " + RemoteStorageURL +
				" is set. Kafka's default is false."},
		{Name: RemoteStorageURL, Type: String, Unset: true,
			Doc: "The object store for tiered storage: s3://bucket/prefix, or file:///path outside the" +
				" log directories. All nodes of a cluster must use the same store. If it is unset, a" +
				" standalone node uses the path of its first log directory plus \"-remote\", but only in" +
				" a rehearsal, or if that directory is not empty."},
		{Name: RemoteEncryptionKey, Type: Password, Unset: true,
			Doc: "The passphrase that encrypts SCRAM credentials and sensitive settings in the metadata" +
				" backup in remote storage. Without it, the backup omits them. Set the same value on all" +
				" controllers. Records are not encrypted."},
		{Name: remoteTaskIntervalMs, Type: Long, Default: "30000", check: least(1),
			Doc: "The interval in milliseconds between checks for segments to upload or expire. State" +
				" topics are backed up at this interval. It is shortened to a third of" +
				" remote.storage.loss.window.ms if that is less, but not below 100."},
		{Name: remoteLossWindowMs, Type: Long, Default: "300000", Update: ClusterWide, check: least(-1),
			Doc: "The longest time in milliseconds that a record of a tiered topic stays only on the" +
				" brokers' disks, unless an open transaction or remote.copy.lag.ms delays it. With -1," +
				" only closed segments are uploaded, as in Kafka. The time counts from the record's" +
				" arrival, whatever its timestamp is. A shorter segment.ms uploads a topic sooner. Idle" +
				" partitions cause no requests."},
		{Name: remoteStateBackupEnable, Type: Boolean, Default: "true", Update: ClusterWide,
			Doc: "Whether the state of groups, queues, schema registries, connectors and stream" +
				" applications is backed up to remote storage. Committed offsets are always backed up" +
				" while a topic is tiered. If false, existing backups are purged like a deleted topic. A" +
				" standalone node's default store is used for backups only while a topic is tiered."},
		{Name: remoteCopyBytesPerSecond, Type: Long, Default: longMax,
			Update: ClusterWide, check: least(1),
			Doc: "The maximum rate in bytes per second at which a node uploads segments. It holds on" +
				" average, because transfers of up to one segment are admitted whole."},
		{Name: remoteFetchBytesPerSecond, Type: Long, Default: longMax,
			Update: ClusterWide, check: least(1),
			Doc: "The maximum rate in bytes per second at which a node reads from remote storage. It" +
				" holds on average, because transfers of up to one segment are admitted whole."},
		{Name: remoteFetchWaitMs, Type: Int, Default: "500", Update: ClusterWide, check: least(1),
			Doc: "The time in milliseconds that a fetch without other records waits for a download, if" +
				" its own maximum wait is shorter. The download continues, so a later fetch finds the" +
				" records in the cache."},
		{Name: remoteListOffsetsTimeoutMs, Type: Long, Default: "30000",
			Update: ClusterWide, check: least(1),
			Doc: "The maximum time in milliseconds that a ListOffsets request waits for remote storage," +
				" unless the request has its own timeout."},
		{Name: followerStartsAtLastTiered, Type: Boolean, Default: "true", Update: ClusterWide,
			Doc: "Whether an empty follower copies only the records that are not uploaded yet, instead" +
				" of the leader's whole local log. Kafka's default is false."},
		{Name: remoteCacheBytes, Type: Long, Default: "1073741824", Update: ClusterWide, check: least(0),
			Doc: "The disk space in bytes for a node's cache of downloaded segments, divided evenly" +
				" among the shards. The cache consists of unlinked files in the log directories, so df" +
				" counts it and du does not."},
		{Name: remoteDeletedRetentionMs, Type: Long, Default: "86400000",
			Update: ClusterWide, check: least(0),
			Doc: "The time in milliseconds for which remote records are kept after their topic is" +
				" deleted or its tiering is disabled. They can be restored until then. Time without an" +
				" active controller does not count."},
		{Name: remoteRecoveryRequired, Type: Boolean, Default: "true", Update: ClusterWide,
			Doc: "Whether the leader of a tiered partition must read remote storage after an unclean" +
				" election before it serves. If false, it can serve during an outage of the store, but" +
				" may reuse offsets that are already uploaded. A log that is empty or being restored" +
				" always waits."},
	}
}

// WithoutRemoteStorage returns a copy of the settings for a node that has no object store.
func (s *Static) WithoutRemoteStorage() *Static {
	next := *s
	next.noStore = true
	return &next
}

// WithRemoteURL returns a copy of the settings with another remote.storage.url. If they have none,
// the store still counts as the default one.
func (s *Static) WithRemoteURL(url string) *Static {
	next := *s
	next.entries = slices.Clone(s.entries)
	if previous, _ := s.Get(RemoteStorageURL); previous == "" {
		next.defaultStore = true
	}
	next.set(RemoteStorageURL, url)
	return &next
}

// remoteURL returns the URL of the node's store, or "" if it has none.
func (l Layers) remoteURL() string {
	static, _ := l.Static.(*Static)
	if static != nil && static.noStore || l.brokerText(RemoteSystemEnable) == "false" {
		return ""
	}
	if url := l.brokerText(RemoteStorageURL); url != "" || l.Clustered() {
		return url
	}
	metadata, directories, err := l.logDirs()
	if err != nil {
		return ""
	}
	return defaultRemoteURL(append(directories, metadata))
}

func (l Layers) hasExplicitURL() bool {
	if static, _ := l.Static.(*Static); static != nil && static.defaultStore {
		return false
	}
	return l.brokerText(RemoteStorageURL) != ""
}

// Remote returns the node's settings for tiered storage, including the dynamic ones.
func (l Layers) Remote() RemoteStorage {
	url := l.remoteURL()
	return RemoteStorage{
		Enabled:                    url != "",
		URL:                        url,
		RehearsalURL:               l.brokerText(RemoteRehearsalURL),
		IsDefault:                  url != "" && !l.hasExplicitURL(),
		BacksUpState:               l.brokerText(remoteStateBackupEnable) == "true",
		LossWindowMs:               l.brokerNumber(remoteLossWindowMs),
		TaskIntervalMs:             l.brokerNumber(remoteTaskIntervalMs),
		CopyBytesPerSecond:         l.brokerNumber(remoteCopyBytesPerSecond),
		FetchBytesPerSecond:        l.brokerNumber(remoteFetchBytesPerSecond),
		FetchWaitMs:                l.brokerNumber(remoteFetchWaitMs),
		ListOffsetsTimeoutMs:       l.brokerNumber(remoteListOffsetsTimeoutMs),
		FollowerStartsAtLastTiered: l.brokerText(followerStartsAtLastTiered) == "true",
		CacheBytes:                 l.brokerNumber(remoteCacheBytes),
		DeletedRetentionMs:         l.brokerNumber(remoteDeletedRetentionMs),
		RecoveryRequiresStore:      l.brokerText(remoteRecoveryRequired) == "true",
		S3:                         l.remoteS3(),
	}
}

// checkRemote validates the settings of the store.
func (l Layers) checkRemote(directories []string) error {
	if l.brokerText(RemoteRehearsalURL) != "" {
		return l.checkRehearsal(directories)
	}
	if url := l.brokerText(RemoteStorageURL); url != "" {
		return checkRemoteURL(url, directories)
	}
	if static, _ := l.Static.(*Static); static != nil && static.noStore {
		return nil
	}
	// The default directory would silently take the place of the bucket.
	for _, name := range [...]string{RemoteS3Endpoint, RemoteS3Region, RemoteS3AccessKeyID,
		RemoteS3CredentialsFile, RemoteS3Profile, remoteS3RoleARN} {
		if l.brokerText(name) != "" && l.remoteURL() != "" {
			return errors.New(name + " is set, but no bucket is: set " + RemoteStorageURL +
				" to s3://bucket/prefix")
		}
	}
	if l.brokerText(RemoteSystemEnable) == "true" && l.remoteURL() == "" {
		return errors.New(RemoteSystemEnable + "=true requires an object store: set " +
			RemoteStorageURL + " to s3://bucket/prefix, or to file:///path of a directory that all" +
			" nodes share")
	}
	return nil
}

func (l Layers) topicRemote(topic Overrides) TopicRemote {
	local := func(name, total string) int64 {
		if value := number(l.TopicValue(topic, name)); value != -2 {
			return value
		}
		return max(number(l.TopicValue(topic, total)), -1)
	}
	lag := func(name string, localRetention int64) int64 {
		value := number(l.TopicValue(topic, name))
		if value == -1 || localRetention >= 0 && value > localRetention {
			return localRetention
		}
		return value
	}
	ms, bytes := local(LocalRetentionMs, RetentionMs), local(LocalRetentionBytes, RetentionBytes)
	return TopicRemote{
		Enabled:             l.TopicValue(topic, RemoteStorageEnable) == "true",
		CopyDisabled:        l.TopicValue(topic, RemoteLogCopyDisable) == "true",
		DeleteOnDisable:     l.TopicValue(topic, RemoteLogDeleteOnDisable) == "true",
		LocalRetentionMs:    ms,
		LocalRetentionBytes: bytes,
		CopyLagMs:           lag(RemoteCopyLagMs, ms),
		CopyLagBytes:        lag(RemoteCopyLagBytes, bytes),
	}
}

// IsTiered reports whether a topic's overrides enable tiered storage.
func IsTiered(topic Overrides) bool {
	value, _ := canonicalIn(topic, topicIndex[RemoteStorageEnable])
	return value == "true"
}
