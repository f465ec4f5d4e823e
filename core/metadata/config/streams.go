package config

import "slices"

// Names of the node settings for streams groups. Source: KIP-1071.
const (
	StreamsHeartbeatIntervalMs     = "group.streams.heartbeat.interval.ms"
	streamsMinHeartbeatIntervalMs  = "group.streams.min.heartbeat.interval.ms"
	streamsMaxHeartbeatIntervalMs  = "group.streams.max.heartbeat.interval.ms"
	StreamsSessionTimeoutMs        = "group.streams.session.timeout.ms"
	streamsMinSessionTimeoutMs     = "group.streams.min.session.timeout.ms"
	streamsMaxSessionTimeoutMs     = "group.streams.max.session.timeout.ms"
	StreamsAssignmentIntervalMs    = "group.streams.assignment.interval.ms"
	streamsMinAssignmentIntervalMs = "group.streams.min.assignment.interval.ms"
	streamsMaxAssignmentIntervalMs = "group.streams.max.assignment.interval.ms"
	StreamsStandbyReplicas         = "group.streams.num.standby.replicas"
	StreamsInitialRebalanceDelayMs = "group.streams.initial.rebalance.delay.ms"
	streamsMaxStandbyReplicas      = "group.streams.max.standby.replicas"
	StreamsMaxSize                 = "group.streams.max.size"
	streamsTaskOffsetIntervalMs    = "group.streams.task.offset.interval.ms"
	streamsMinTaskOffsetIntervalMs = "group.streams.min.task.offset.interval.ms"
	streamsAcceptableRecoveryLag   = "group.streams.acceptable.recovery.lag"
	streamsWarmupReplicas          = "group.streams.num.warmup.replicas"
	streamsMaxWarmupReplicas       = "group.streams.max.warmup.replicas"
	streamsRackAwareTags           = "group.streams.rack.aware.assignment.tags"
)

// Names of a streams group's settings. Source: KIP-1071.
const (
	GroupStreamsHeartbeatIntervalMs     = "streams.heartbeat.interval.ms"
	GroupStreamsSessionTimeoutMs        = "streams.session.timeout.ms"
	GroupStreamsAssignmentIntervalMs    = "streams.assignment.interval.ms"
	GroupStreamsStandbyReplicas         = "streams.num.standby.replicas"
	GroupStreamsInitialRebalanceDelayMs = "streams.initial.rebalance.delay.ms"
	GroupStreamsTaskOffsetIntervalMs    = "streams.task.offset.interval.ms"
	GroupStreamsWarmupReplicas          = "streams.num.warmup.replicas"
	groupStreamsAcceptableRecoveryLag   = "streams.acceptable.recovery.lag"
	groupStreamsRackAwareTags           = "streams.rack.aware.assignment.tags"
	groupStreamsAssignor                = "streams.assignor.name"
)

// StreamsSettings holds the node settings for streams groups that a group cannot override.
type StreamsSettings struct {
	// Protocol is set if group.coordinator.rebalance.protocols includes streams.
	Protocol bool
	// MaxSize limits the members of a group.
	MaxSize int
}

// StreamsSettings returns the current node settings for streams groups.
func (l Layers) StreamsSettings() StreamsSettings {
	protocols, _, _ := l.BrokerValue(GroupRebalanceProtocols)
	return StreamsSettings{
		Protocol: slices.Contains(splitList(protocols), protocolStreams),
		MaxSize:  int(l.brokerNumber(StreamsMaxSize)),
	}
}

// StreamsGroupConfig holds the effective settings of one streams group.
type StreamsGroupConfig struct {
	GroupConfig
	StandbyReplicas         int
	InitialRebalanceDelayMs int64
	TaskOffsetIntervalMs    int64
	AcceptableRecoveryLag   int64
	// RackAwareTags has the keys of the required client tags, separated by commas.
	RackAwareTags string
}

// StreamsGroupConfig resolves a streams group's overrides, clamped to the node's bounds.
func (l Layers) StreamsGroupConfig(group Overrides) StreamsGroupConfig {
	return StreamsGroupConfig{
		GroupConfig: GroupConfig{
			SessionTimeoutMs:     l.groupNumber(group, GroupStreamsSessionTimeoutMs),
			HeartbeatIntervalMs:  l.groupNumber(group, GroupStreamsHeartbeatIntervalMs),
			AssignmentIntervalMs: l.groupNumber(group, GroupStreamsAssignmentIntervalMs),
		},
		StandbyReplicas:         int(l.groupNumber(group, GroupStreamsStandbyReplicas)),
		InitialRebalanceDelayMs: l.groupNumber(group, GroupStreamsInitialRebalanceDelayMs),
		TaskOffsetIntervalMs:    l.groupNumber(group, GroupStreamsTaskOffsetIntervalMs),
		AcceptableRecoveryLag:   l.groupNumber(group, groupStreamsAcceptableRecoveryLag),
		RackAwareTags:           l.GroupValue(group, groupStreamsRackAwareTags),
	}
}

const noWarmupTasks = " It has no effect on assignment: as in Kafka 4.4, no task is warmed up."

func streamsDefinitions() []Definition {
	return []Definition{
		{Name: StreamsHeartbeatIntervalMs, Type: Int, Default: "5000", check: least(1),
			Doc: "The default streams.heartbeat.interval.ms for groups."},
		{Name: streamsMinHeartbeatIntervalMs, Type: Int, Default: "5000", check: least(1),
			Doc: "The minimum streams.heartbeat.interval.ms that a group can set."},
		{Name: streamsMaxHeartbeatIntervalMs, Type: Int, Default: "15000", check: least(1),
			Doc: "The maximum streams.heartbeat.interval.ms that a group can set."},
		{Name: StreamsSessionTimeoutMs, Type: Int, Default: "45000", check: least(1),
			Doc: "The default streams.session.timeout.ms for groups."},
		{Name: streamsMinSessionTimeoutMs, Type: Int, Default: "45000", check: least(1),
			Doc: "The minimum streams.session.timeout.ms that a group can set."},
		{Name: streamsMaxSessionTimeoutMs, Type: Int, Default: "60000", check: least(1),
			Doc: "The maximum streams.session.timeout.ms that a group can set."},
		{Name: StreamsAssignmentIntervalMs, Type: Int, Default: "1000",
			check: least(0), Update: ClusterWide,
			Doc: "The default streams.assignment.interval.ms for groups."},
		{Name: streamsMinAssignmentIntervalMs, Type: Int, Default: "0", check: least(0),
			Doc: "The minimum streams.assignment.interval.ms that a group can set."},
		{Name: streamsMaxAssignmentIntervalMs, Type: Int, Default: "15000", check: least(0),
			Doc: "The maximum streams.assignment.interval.ms that a group can set."},
		{Name: StreamsStandbyReplicas, Type: Int, Default: "0", check: least(0),
			Doc: "The default streams.num.standby.replicas for groups."},
		{Name: StreamsInitialRebalanceDelayMs, Type: Int, Default: "3000", check: least(0),
			Doc: "The default streams.initial.rebalance.delay.ms for groups."},
		{Name: streamsMaxStandbyReplicas, Type: Int, Default: "2", check: least(0),
			Doc: "The maximum streams.num.standby.replicas that a group can set."},
		{Name: StreamsMaxSize, Type: Int, Default: "2147483647", check: least(1),
			Doc: "The maximum number of members in a streams group."},
		{Name: streamsTaskOffsetIntervalMs, Type: Int, Default: "60000", check: least(1),
			Doc: "The default streams.task.offset.interval.ms for groups."},
		{Name: streamsMinTaskOffsetIntervalMs, Type: Int, Default: "15000", check: least(1),
			Doc: "The minimum streams.task.offset.interval.ms that a group can set."},
		{Name: streamsAcceptableRecoveryLag, Type: Long, Default: "10000", check: least(0),
			Doc: "The default streams.acceptable.recovery.lag for groups."},
		{Name: streamsWarmupReplicas, Type: Int, Default: "2", Inert: true, check: least(0),
			Doc: "The default streams.num.warmup.replicas for groups." + noWarmupTasks},
		{Name: streamsMaxWarmupReplicas, Type: Int, Default: "20", check: least(0),
			Doc: "The maximum streams.num.warmup.replicas that a group can set."},
		{Name: streamsRackAwareTags, Type: List,
			Doc: "The default streams.rack.aware.assignment.tags for groups."},
	}
}

func streamsGroupDefinitions() []Definition {
	return []Definition{
		{Name: GroupStreamsHeartbeatIntervalMs, Type: Int, Default: "5000",
			check: least(1), Synonyms: synonymOf(StreamsHeartbeatIntervalMs),
			Doc: "The heartbeat interval in milliseconds for members of a streams group. It must" +
				" be less than streams.session.timeout.ms."},
		{Name: GroupStreamsSessionTimeoutMs, Type: Int, Default: "45000",
			check: least(1), Synonyms: synonymOf(StreamsSessionTimeoutMs),
			Doc: "The time in milliseconds without a heartbeat after which a member is removed" +
				" from a streams group."},
		{Name: GroupStreamsAssignmentIntervalMs, Type: Int, Default: "1000",
			check: least(0), Synonyms: synonymOf(StreamsAssignmentIntervalMs),
			Doc: "The minimum interval in milliseconds between target assignments of a streams" +
				" group."},
		{Name: GroupStreamsStandbyReplicas, Type: Int, Default: "0",
			check: least(0), Synonyms: synonymOf(StreamsStandbyReplicas),
			Doc: "The number of standby copies of each stateful task of a streams group."},
		{Name: GroupStreamsInitialRebalanceDelayMs, Type: Int, Default: "3000",
			check: least(0), Synonyms: synonymOf(StreamsInitialRebalanceDelayMs),
			Doc: "The delay in milliseconds before the first assignment of an empty streams group," +
				" which gives more members time to join."},
		{Name: groupStreamsAssignor, Type: String, Default: "sticky", check: either("sticky"),
			Doc: "The task assignor of a streams group. There is only one."},
		{Name: groupStreamsRackAwareTags, Type: List,
			Synonyms: synonymOf(streamsRackAwareTags),
			Doc: "The client tags that every member of a streams group should have. A member that" +
				" lacks one gets the MISSING_CLIENT_TAGS status. As in Kafka 4.4, the sticky assignor" +
				" does not place standbys by these tags."},
		// The remaining settings are internal in Kafka 4.4, which lists them only if they are set.
		{Name: GroupStreamsTaskOffsetIntervalMs, Type: Int, Default: "60000",
			check: least(1), Synonyms: synonymOf(streamsTaskOffsetIntervalMs), Extension: true,
			Doc: "The interval in milliseconds at which members of a streams group report the" +
				" changelog offsets of their local state."},
		{Name: groupStreamsAcceptableRecoveryLag, Type: Long, Default: "10000",
			check: least(0), Synonyms: synonymOf(streamsAcceptableRecoveryLag), Extension: true,
			Doc: "The changelog lag up to which a member of a streams group considers a warm-up" +
				" task caught up. It is sent to the members." + noWarmupTasks},
		{Name: GroupStreamsWarmupReplicas, Type: Int, Default: "2", Inert: true,
			check: least(0), Synonyms: synonymOf(streamsWarmupReplicas), Extension: true,
			Doc: "The maximum number of warm-up tasks in a streams group." + noWarmupTasks},
	}
}
