package config

// Names of a share group's settings. Source: KIP-932.
const (
	GroupShareHeartbeatIntervalMs  = "share.heartbeat.interval.ms"
	GroupShareSessionTimeoutMs     = "share.session.timeout.ms"
	GroupShareRecordLockDurationMs = "share.record.lock.duration.ms"
	GroupShareDeliveryCountLimit   = "share.delivery.count.limit"
	GroupShareRecordLocks          = "share.partition.max.record.locks"
	GroupShareAssignmentIntervalMs = "share.assignment.interval.ms"
	GroupShareAutoOffsetReset      = "share.auto.offset.reset"
	GroupShareIsolationLevel       = "share.isolation.level"
	GroupShareRenewEnable          = "share.renew.acknowledge.enable"
)

// Names of a share group's settings for redelivery backoff and dead letters (KIP-1191).
const (
	GroupShareBackoffMs         = "share.redelivery.backoff.ms"
	GroupShareBackoffMaxMs      = "share.redelivery.backoff.max.ms"
	GroupShareBackoffMultiplier = "share.redelivery.backoff.multiplier"
	GroupDeadLetterTopic        = "errors.deadletterqueue.topic.name"
	GroupDeadLetterCopyRecord   = "errors.deadletterqueue.copy.record.enable"
)

// ShareGroupConfig holds the effective settings of one share group.
type ShareGroupConfig struct {
	GroupConfig
	RecordLockDurationMs int64
	DeliveryCountLimit   int16
	MaxRecordLocks       int
	OffsetReset          OffsetReset
	ReadCommitted        bool
	RenewEnabled         bool
	// BackoffMs is 0 if backoff is disabled. It never exceeds BackoffMaxMs.
	BackoffMs, BackoffMaxMs, BackoffMultiplier int64
	// DeadLetterTopic is empty if dead letters are disabled.
	DeadLetterTopic      string
	DeadLetterCopyRecord bool
}

// ShareGroupConfig resolves a share group's overrides, clamped to the node's bounds.
func (l Layers) ShareGroupConfig(group Overrides) ShareGroupConfig {
	reset, _ := parseOffsetReset(l.GroupValue(group, GroupShareAutoOffsetReset))
	backoff := l.groupNumber(group, GroupShareBackoffMs)
	return ShareGroupConfig{
		GroupConfig: GroupConfig{
			SessionTimeoutMs:     l.groupNumber(group, GroupShareSessionTimeoutMs),
			HeartbeatIntervalMs:  l.groupNumber(group, GroupShareHeartbeatIntervalMs),
			AssignmentIntervalMs: l.groupNumber(group, GroupShareAssignmentIntervalMs),
		},
		RecordLockDurationMs: l.groupNumber(group, GroupShareRecordLockDurationMs),
		DeliveryCountLimit:   int16(l.groupNumber(group, GroupShareDeliveryCountLimit)),
		MaxRecordLocks:       int(l.groupNumber(group, GroupShareRecordLocks)),
		OffsetReset:          reset,
		ReadCommitted:        l.GroupValue(group, GroupShareIsolationLevel) == "read_committed",
		RenewEnabled:         l.GroupValue(group, GroupShareRenewEnable) == "true",
		BackoffMs:            backoff,
		BackoffMaxMs:         max(backoff, l.groupNumber(group, GroupShareBackoffMaxMs)),
		BackoffMultiplier:    l.groupNumber(group, GroupShareBackoffMultiplier),
		DeadLetterTopic:      l.GroupValue(group, GroupDeadLetterTopic),
		DeadLetterCopyRecord: l.GroupValue(group, GroupDeadLetterCopyRecord) == "true",
	}
}

func shareGroupDefinitions() []Definition {
	return []Definition{
		{Name: GroupShareHeartbeatIntervalMs, Type: Int, Default: "5000",
			check: least(1), Synonyms: synonymOf(ShareHeartbeatIntervalMs),
			Doc: "The heartbeat interval in milliseconds for members of a share group. It must be" +
				" less than share.session.timeout.ms."},
		{Name: GroupShareSessionTimeoutMs, Type: Int, Default: "45000",
			check: least(1), Synonyms: synonymOf(ShareSessionTimeoutMs),
			Doc: "The time in milliseconds without a heartbeat after which a member is removed" +
				" from a share group."},
		{Name: GroupShareRecordLockDurationMs, Type: Int, Default: "30000",
			check: least(1000), Synonyms: synonymOf(ShareRecordLockDurationMs),
			Doc: "The time in milliseconds that a member has to acknowledge a record or renew its" +
				" lock before the record is redelivered."},
		{Name: GroupShareDeliveryCountLimit, Type: Int, Default: "5",
			check: least(2), Synonyms: synonymOf(ShareDeliveryCountLimit),
			Doc: "The number of failed deliveries after which a record is archived, and" +
				" dead-lettered if the group has a dead-letter topic."},
		{Name: GroupShareRecordLocks, Type: Int, Default: "2000",
			check: least(100), Synonyms: synonymOf(ShareRecordLocks),
			Doc: "The maximum number of records that a share group has in flight per partition."},
		{Name: GroupShareAssignmentIntervalMs, Type: Int, Default: "1000",
			check: least(0), Synonyms: synonymOf(ShareAssignmentIntervalMs),
			Doc: "The minimum interval in milliseconds between target assignments of a share" +
				" group."},
		{Name: GroupShareAutoOffsetReset, Type: String, Default: "latest",
			check: check{kind: offsetReset},
			Doc: "Where a share group starts in a partition for which it has no state. by_duration" +
				" takes an ISO 8601 duration: by_duration:PT1H starts one hour ago. If it is unset," +
				" the group starts at the earliest offset of a partition that still has records from a" +
				" restore."},
		{Name: GroupShareIsolationLevel, Type: String, Default: "read_uncommitted",
			check: either("read_committed", "read_uncommitted"),
			Doc: "Whether a share group receives all records, or skips aborted transactions and" +
				" waits for open ones (read_committed)."},
		{Name: GroupShareRenewEnable, Type: Boolean, Default: "true",
			Doc: "Whether members of a share group can renew their record locks."},
	}
}

func redeliveryDefinitions() []Definition {
	return []Definition{
		{Name: GroupShareBackoffMs, Type: Int, Default: "0", check: least(0), Extension: true,
			Doc: "The delay in milliseconds before the first redelivery of a record that was" +
				" released or whose lock expired. 0 disables backoff."},
		{Name: GroupShareBackoffMaxMs, Type: Int, Default: "300000", check: least(0), Extension: true,
			Doc: "The maximum redelivery delay in milliseconds. The default is raised to" +
				" share.redelivery.backoff.ms if that is greater."},
		{Name: GroupShareBackoffMultiplier, Type: Int, Default: "2",
			check: within(limits{1, 100}), Extension: true,
			Doc: "The factor by which the redelivery delay grows with each failed delivery."},
		{Name: GroupDeadLetterTopic, Type: String, Default: "",
			Doc: "The topic for records that a share group rejects or that reach the delivery" +
				" limit; empty for none. The name must start with the broker's" +
				" errors.deadletterqueue.topic.name.prefix, and the topic must set" +
				" errors.deadletterqueue.group.enable."},
		{Name: GroupDeadLetterCopyRecord, Type: Boolean, Default: "false",
			Doc: "Whether a dead letter contains the original record. Otherwise it has only" +
				" headers that identify the record."},
	}
}
