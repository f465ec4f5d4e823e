package wire

// API describes a supported API.
type API struct {
	// Key is the API's number on the wire.
	Key int16
	// Name is the API's name in Kafka.
	Name string
	// Min and Max are the versions that ApiVersions advertises, both inclusive.
	Min, Max int16
	// ServedFrom is the lowest version that is actually supported. It equals Min for every API except
	// Produce; see its Notes.
	ServedFrom int16
	// FlexibleFrom is the first version with compact encodings and tags
	// (KIP-482).
	FlexibleFrom int16
	// Peers is set for inter-node APIs on the controller listener. They are not advertised to clients.
	Peers bool
	// Negotiated is set for the SASL and telemetry APIs. They are available only if the node's
	// configuration enables SASL or telemetry, and a client may send them only at the proper step of
	// the authentication or telemetry protocol.
	Negotiated bool
	// Notes summarises the changes in each version, for the generated reference.
	Notes string
}

// Serves reports whether the version is supported.
func (a *API) Serves(version int16) bool { return a.ServedFrom <= version && version <= a.Max }

// Flexible reports whether the version has compact encodings and tags.
func (a *API) Flexible(version int16) bool { return version >= a.FlexibleFrom }

// apis is indexed by API key; an entry without a name is unsupported. Each API lists all versions
// in which the broker behaves like Kafka 4.4, but no version that the kmsg library lacks.
//
//tidy:allow package-variable a read-only table, filled at compile time
var apis = [...]API{
	KeyProduce: {
		Name: "Produce", Min: 0, Max: 13, ServedFrom: 3, FlexibleFrom: 9,
		Notes: "v0-v2 are advertised but rejected, as in Kafka: librdkafka before 2.11 stops" +
			" compressing when they are missing (KAFKA-18659). v3 record batch v2, v7 zstd (KIP-110), v8" +
			" per-record errors (KIP-467), v10 leader hints (KIP-951), v12 transaction version 2" +
			" (KIP-890), v13 topic IDs (KIP-516).",
	},
	KeyFetch: {
		Name: "Fetch", Min: 4, Max: 18, ServedFrom: 4, FlexibleFrom: 12,
		Notes: "v4 isolation level (KIP-98), v5 log start offset (KIP-107), v7 sessions (KIP-227), v9" +
			" leader epoch (KIP-320), v10 zstd (KIP-110), v11 rack (KIP-392), v12 diverging epoch" +
			" (KIP-595), v13 topic IDs (KIP-516), v14 tiered storage (KIP-405), v15 replica epoch" +
			" (KIP-903), v16 leader hints (KIP-951), v17 directory ID (KIP-853), v18 the follower's" +
			" high watermark (KIP-1166).",
	},
	KeyListOffsets: {
		Name: "ListOffsets", Min: 1, Max: 11, ServedFrom: 1, FlexibleFrom: 6,
		Notes: "v2 isolation level (KIP-98), v4 leader epoch (KIP-320), v7 offset of the largest" +
			" timestamp (KIP-734), v8 earliest local (KIP-405), v9 latest tiered (KIP-1005), v10 timeout" +
			" (KIP-1075), v11 earliest pending upload (KIP-1023).",
	},
	KeyMetadata: {
		Name: "Metadata", Min: 0, Max: 13, ServedFrom: 0, FlexibleFrom: 9,
		Notes: "v0: an empty list means all topics; v1: null means all. v4 auto-creation flag, v5" +
			" offline replicas (KIP-112), v7 leader epoch (KIP-320), v8 authorized operations (KIP-430)," +
			" v10 topic IDs (KIP-516), v12 topics by ID, v13 top-level error (KIP-1102).",
	},
	KeyOffsetCommit: {
		Name: "OffsetCommit", Min: 2, Max: 10, ServedFrom: 2, FlexibleFrom: 8,
		Notes: "v5 retention time removed (KIP-211), v6 leader epoch (KIP-320), v7 static members" +
			" (KIP-345), v9 consumer protocol (KIP-848), v10 topic IDs.",
	},
	KeyOffsetFetch: {
		Name: "OffsetFetch", Min: 1, Max: 10, ServedFrom: 1, FlexibleFrom: 6,
		Notes: "v2 null means all topics, v5 leader epoch (KIP-320), v7 stable offsets only (KIP-447)," +
			" v8 batched groups (KIP-709), v9 consumer protocol (KIP-848), v10 topic IDs.",
	},
	KeyFindCoordinator: {
		Name: "FindCoordinator", Min: 0, Max: 6, ServedFrom: 0, FlexibleFrom: 3,
		Notes: "v1 coordinator type (KIP-98), v4 batched keys (KIP-699), v5 TRANSACTION_ABORTABLE" +
			" (KIP-890), v6 share groups (KIP-932).",
	},
	KeyJoinGroup: {
		Name: "JoinGroup", Min: 0, Max: 9, ServedFrom: 0, FlexibleFrom: 6,
		Notes: "v1 rebalance timeout, v4 member ID required to join (KIP-394), v5 static members" +
			" (KIP-345), v7 protocol type (KIP-559), v8 reason (KIP-800), v9 the leader can skip" +
			" assignment (KIP-814).",
	},
	KeyHeartbeat: {
		Name: "Heartbeat", Min: 0, Max: 4, ServedFrom: 0, FlexibleFrom: 4,
		Notes: "v3 static members (KIP-345).",
	},
	KeyLeaveGroup: {
		Name: "LeaveGroup", Min: 0, Max: 5, ServedFrom: 0, FlexibleFrom: 4,
		Notes: "v3 batched members and instance IDs (KIP-345), v5 reason (KIP-800).",
	},
	KeySyncGroup: {
		Name: "SyncGroup", Min: 0, Max: 5, ServedFrom: 0, FlexibleFrom: 4,
		Notes: "v3 static members (KIP-345), v5 protocol type and name (KIP-559).",
	},
	KeyDescribeGroups: {
		Name: "DescribeGroups", Min: 0, Max: 6, ServedFrom: 0, FlexibleFrom: 5,
		Notes: "v3 authorized operations (KIP-430), v4 instance IDs (KIP-345), v6 GROUP_ID_NOT_FOUND" +
			" and a message (KIP-1043).",
	},
	KeyListGroups: {
		Name: "ListGroups", Min: 0, Max: 5, ServedFrom: 0, FlexibleFrom: 3,
		Notes: "v4 state filter (KIP-518), v5 type filter (KIP-848).",
	},
	KeySASLHandshake: {
		Name: "SaslHandshake", Min: 0, Max: 1, ServedFrom: 0, FlexibleFrom: 2, Negotiated: true,
		Notes: "KIP-43. After v0, SASL messages have no request header; after v1, they are sent in" +
			" SaslAuthenticate.",
	},
	KeyAPIVersions: {
		Name: "ApiVersions", Min: 0, Max: 5, ServedFrom: 0, FlexibleFrom: 3,
		Notes: "v3 client software name and features (KIP-511, KIP-584), v4 features with minimum" +
			" level 0 (KIP-1022), v5 expected cluster ID and node ID (KIP-1242). An unknown version gets" +
			" a v0 response with UNSUPPORTED_VERSION.",
	},
	KeyCreateTopics: {
		Name: "CreateTopics", Min: 2, Max: 7, ServedFrom: 2, FlexibleFrom: 5,
		Notes: "v4 -1 selects the broker defaults (KIP-464), v5 configuration in the response" +
			" (KIP-525), v6 quota error (KIP-599), v7 topic ID (KIP-516).",
	},
	KeyDeleteTopics: {
		Name: "DeleteTopics", Min: 1, Max: 6, ServedFrom: 1, FlexibleFrom: 4,
		Notes: "v5 error message and quota error (KIP-599), v6 topics by ID (KIP-516).",
	},
	KeyDeleteRecords: {
		Name: "DeleteRecords", Min: 0, Max: 2, ServedFrom: 0, FlexibleFrom: 2,
		Notes: "Offset -1 is the high watermark (KIP-107).",
	},
	KeyInitProducerID: {
		Name: "InitProducerId", Min: 0, Max: 5, ServedFrom: 0, FlexibleFrom: 2,
		Notes: "v3 current producer ID and epoch (KIP-360), v4 PRODUCER_FENCED, v5" +
			" TRANSACTION_ABORTABLE (KIP-890).",
	},
	KeyOffsetForLeaderEpoch: {
		Name: "OffsetForLeaderEpoch", Min: 2, Max: 4, ServedFrom: 2, FlexibleFrom: 4,
		Notes: "The end offset of a leader epoch (KIP-101, KIP-279); v2 fencing by epoch (KIP-320), v3" +
			" replica ID (KIP-392).",
	},
	KeyAddPartitionsToTxn: {
		Name: "AddPartitionsToTxn", Min: 0, Max: 5, ServedFrom: 0, FlexibleFrom: 3,
		Notes: "KIP-98; v2 PRODUCER_FENCED, v4 batched and verify-only requests from brokers, v5" +
			" TRANSACTION_ABORTABLE (KIP-890).",
	},
	KeyAddOffsetsToTxn: {
		Name: "AddOffsetsToTxn", Min: 0, Max: 4, ServedFrom: 0, FlexibleFrom: 3,
		Notes: "KIP-98; v2 PRODUCER_FENCED, v4 TRANSACTION_ABORTABLE (KIP-890).",
	},
	KeyEndTxn: {
		Name: "EndTxn", Min: 0, Max: 5, ServedFrom: 0, FlexibleFrom: 3,
		Notes: "KIP-98; v2 PRODUCER_FENCED, v5 next producer epoch in the response (KIP-890).",
	},
	KeyWriteTxnMarkers: {
		Name: "WriteTxnMarkers", Min: 1, Max: 2, ServedFrom: 1, FlexibleFrom: 1,
		Notes: "KIP-98, KIP-664; v2 transaction version (KIP-1228).",
	},
	KeyTxnOffsetCommit: {
		Name: "TxnOffsetCommit", Min: 0, Max: 6, ServedFrom: 0, FlexibleFrom: 3,
		Notes: "KIP-98; v2 leader epoch (KIP-320), v3 member ID and generation (KIP-447), v5" +
			" AddOffsetsToTxn is not required (KIP-890), v6 topic IDs (KIP-1319).",
	},
	KeyDescribeACLs: {
		Name: "DescribeAcls", Min: 1, Max: 3, ServedFrom: 1, FlexibleFrom: 2,
		Notes: "v1 patterns (KIP-290), v3 users as resources (KIP-373). SECURITY_DISABLED " +
			"without an authorizer.",
	},
	KeyCreateACLs: {
		Name: "CreateAcls", Min: 1, Max: 3, ServedFrom: 1, FlexibleFrom: 2,
		Notes: "See DescribeAcls.",
	},
	KeyDeleteACLs: {
		Name: "DeleteAcls", Min: 1, Max: 3, ServedFrom: 1, FlexibleFrom: 2,
		Notes: "See DescribeAcls.",
	},
	KeyDescribeConfigs: {
		Name: "DescribeConfigs", Min: 1, Max: 4, ServedFrom: 1, FlexibleFrom: 4,
		Notes: "v1 synonyms (KIP-226), v3 type and documentation (KIP-569).",
	},
	KeyAlterConfigs: {
		Name: "AlterConfigs", Min: 0, Max: 2, ServedFrom: 0, FlexibleFrom: 2,
		Notes: "Replaces the whole configuration of a resource (KIP-133).",
	},
	KeyAlterReplicaLogDirs: {
		Name: "AlterReplicaLogDirs", Min: 1, Max: 2, ServedFrom: 1, FlexibleFrom: 2,
		Notes: "KIP-113.",
	},
	KeyDescribeLogDirs: {
		Name: "DescribeLogDirs", Min: 1, Max: 5, ServedFrom: 1, FlexibleFrom: 2,
		Notes: "v3 top-level error (KIP-784), v4 total and usable bytes (KIP-827), v5 " +
			"cordoned directories (KIP-1066).",
	},
	KeySASLAuthenticate: {
		Name: "SaslAuthenticate", Min: 0, Max: 2, ServedFrom: 0, FlexibleFrom: 2, Negotiated: true,
		Notes: "KIP-152; v1 session lifetime (KIP-368).",
	},
	KeyCreatePartitions: {
		Name: "CreatePartitions", Min: 0, Max: 3, ServedFrom: 0, FlexibleFrom: 2,
		Notes: "v3 quota error (KIP-599).",
	},
	KeyCreateDelegationToken: {
		Name: "CreateDelegationToken", Min: 1, Max: 3, ServedFrom: 1, FlexibleFrom: 2,
		Notes: "KIP-48; v3 tokens for another owner (KIP-373).",
	},
	KeyRenewDelegationToken: {
		Name: "RenewDelegationToken", Min: 1, Max: 2, ServedFrom: 1, FlexibleFrom: 2,
		Notes: "KIP-48.",
	},
	KeyExpireDelegationToken: {
		Name: "ExpireDelegationToken", Min: 1, Max: 2, ServedFrom: 1, FlexibleFrom: 2,
		Notes: "KIP-48.",
	},
	KeyDescribeDelegationToken: {
		Name: "DescribeDelegationToken", Min: 1, Max: 3, ServedFrom: 1, FlexibleFrom: 2,
		Notes: "KIP-48.",
	},
	KeyDeleteGroups: {
		Name: "DeleteGroups", Min: 0, Max: 3, ServedFrom: 0, FlexibleFrom: 2,
		Notes: "KIP-229; v3 error message (KIP-1331).",
	},
	KeyElectLeaders: {
		Name: "ElectLeaders", Min: 0, Max: 2, ServedFrom: 0, FlexibleFrom: 2,
		Notes: "v1 unclean elections (KIP-460). A single node has no other replica to elect.",
	},
	KeyIncrementalAlterConfigs: {
		Name: "IncrementalAlterConfigs", Min: 0, Max: 1, ServedFrom: 0, FlexibleFrom: 1,
		Notes: "Sets, deletes, appends to or subtracts from single keys (KIP-339).",
	},
	KeyAlterPartitionReassignments: {
		Name: "AlterPartitionReassignments", Min: 0, Max: 1, ServedFrom: 0, FlexibleFrom: 0,
		Notes: "KIP-455; v1 flag to allow replication factor changes (KIP-860). A single node can only" +
			" remove replicas.",
	},
	KeyListPartitionReassignments: {
		Name: "ListPartitionReassignments", Min: 0, Max: 0, ServedFrom: 0, FlexibleFrom: 0,
		Notes: "KIP-455.",
	},
	KeyOffsetDelete: {
		Name: "OffsetDelete", Min: 0, Max: 0, ServedFrom: 0, FlexibleFrom: 1,
		Notes: "KIP-496.",
	},
	KeyDescribeClientQuotas: {
		Name: "DescribeClientQuotas", Min: 0, Max: 1, ServedFrom: 0, FlexibleFrom: 1,
		Notes: "KIP-546.",
	},
	KeyAlterClientQuotas: {
		Name: "AlterClientQuotas", Min: 0, Max: 1, ServedFrom: 0, FlexibleFrom: 1,
		Notes: "KIP-546. An ip entity must be an IP address, not a host name.",
	},
	KeyDescribeUserSCRAMCredentials: {
		Name: "DescribeUserScramCredentials", Min: 0, Max: 0, ServedFrom: 0, FlexibleFrom: 0,
		Notes: "KIP-554.",
	},
	KeyAlterUserSCRAMCredentials: {
		Name: "AlterUserScramCredentials", Min: 0, Max: 0, ServedFrom: 0, FlexibleFrom: 0,
		Notes: "KIP-554.",
	},
	KeyVote: {
		Name: "Vote", Min: 0, Max: 2, ServedFrom: 0, FlexibleFrom: 0, Peers: true,
		Notes: "KIP-595; v1 directory IDs (KIP-853), v2 pre-vote (KIP-996).",
	},
	KeyBeginQuorumEpoch: {
		Name: "BeginQuorumEpoch", Min: 0, Max: 1, ServedFrom: 0, FlexibleFrom: 1, Peers: true,
		Notes: "KIP-595; v1 directory IDs (KIP-853).",
	},
	KeyEndQuorumEpoch: {
		Name: "EndQuorumEpoch", Min: 0, Max: 1, ServedFrom: 0, FlexibleFrom: 1, Peers: true,
		Notes: "KIP-595; v1 directory IDs (KIP-853).",
	},
	KeyDescribeQuorum: {
		Name: "DescribeQuorum", Min: 0, Max: 2, ServedFrom: 0, FlexibleFrom: 0,
		Notes: "KIP-595; v1 fetch and catch-up timestamps (KIP-836), v2 directory IDs and listeners" +
			" (KIP-853).",
	},
	KeyAlterPartition: {
		Name: "AlterPartition", Min: 2, Max: 3, ServedFrom: 2, FlexibleFrom: 0, Peers: true,
		Notes: "KIP-497; v3 the replicas' broker epochs (KIP-903).",
	},
	KeyUpdateFeatures: {
		Name: "UpdateFeatures", Min: 0, Max: 2, ServedFrom: 0, FlexibleFrom: 0,
		Notes: "KIP-584; v1 downgrade types (KIP-778), v2 no per-feature results.",
	},
	KeyEnvelope: {
		Name: "Envelope", Min: 0, Max: 0, ServedFrom: 0, FlexibleFrom: 0, Peers: true,
		Notes: "A client's request that a broker forwards to the controller (KIP-590).",
	},
	KeyFetchSnapshot: {
		Name: "FetchSnapshot", Min: 0, Max: 1, ServedFrom: 0, FlexibleFrom: 0, Peers: true,
		Notes: "KIP-630; v1 directory IDs (KIP-853).",
	},
	KeyDescribeCluster: {
		Name: "DescribeCluster", Min: 0, Max: 2, ServedFrom: 0, FlexibleFrom: 0,
		Notes: "v1 endpoint type (KIP-919), v2 fenced brokers (KIP-1073).",
	},
	KeyDescribeProducers: {
		Name: "DescribeProducers", Min: 0, Max: 0, ServedFrom: 0, FlexibleFrom: 0,
		Notes: "KIP-664.",
	},
	KeyBrokerRegistration: {
		Name: "BrokerRegistration", Min: 0, Max: 4, ServedFrom: 0, FlexibleFrom: 0, Peers: true,
		Notes: "KIP-631; v2 log directories (KIP-858), v3 previous broker epoch (KIP-966), v4 features" +
			" with minimum level 0 (KIP-1022).",
	},
	KeyBrokerHeartbeat: {
		Name: "BrokerHeartbeat", Min: 0, Max: 2, ServedFrom: 0, FlexibleFrom: 0, Peers: true,
		Notes: "KIP-631; v1 offline log directories (KIP-858), v2 cordoned ones (KIP-1066).",
	},
	KeyUnregisterBroker: {
		Name: "UnregisterBroker", Min: 0, Max: 0, ServedFrom: 0, FlexibleFrom: 0,
		Notes: "KIP-631.",
	},
	KeyDescribeTransactions: {
		Name: "DescribeTransactions", Min: 0, Max: 0, ServedFrom: 0, FlexibleFrom: 0,
		Notes: "KIP-664.",
	},
	KeyListTransactions: {
		Name: "ListTransactions", Min: 0, Max: 2, ServedFrom: 0, FlexibleFrom: 0,
		Notes: "KIP-664; v1 duration filter (KIP-994), v2 ID pattern filter (KIP-1152).",
	},
	KeyAllocateProducerIDs: {
		Name: "AllocateProducerIds", Min: 0, Max: 0, ServedFrom: 0, FlexibleFrom: 0, Peers: true,
		Notes: "KIP-730.",
	},
	KeyConsumerGroupHeartbeat: {
		Name: "ConsumerGroupHeartbeat", Min: 0, Max: 1, ServedFrom: 0, FlexibleFrom: 0,
		Notes: "KIP-848; v1 client-generated member IDs (KIP-1082), regular expressions.",
	},
	KeyConsumerGroupDescribe: {
		Name: "ConsumerGroupDescribe", Min: 0, Max: 1, ServedFrom: 0, FlexibleFrom: 0,
		Notes: "KIP-848; v1 each member's protocol (KIP-1099).",
	},
	KeyControllerRegistration: {
		Name: "ControllerRegistration", Min: 0, Max: 0, ServedFrom: 0, FlexibleFrom: 0, Peers: true,
		Notes: "KIP-919.",
	},
	KeyGetTelemetrySubscriptions: {
		Name: "GetTelemetrySubscriptions", Min: 0, Max: 0, ServedFrom: 0, FlexibleFrom: 0,
		Negotiated: true, Notes: "KIP-714. Available only with telemetry.enable=true.",
	},
	KeyPushTelemetry: {
		Name: "PushTelemetry", Min: 0, Max: 0, ServedFrom: 0, FlexibleFrom: 0,
		Negotiated: true, Notes: "KIP-714. Available only with telemetry.enable=true.",
	},
	KeyAssignReplicasToDirs: {
		Name: "AssignReplicasToDirs", Min: 0, Max: 0, ServedFrom: 0, FlexibleFrom: 0, Peers: true,
		Notes: "KIP-858.",
	},
	KeyListConfigResources: {
		Name: "ListConfigResources", Min: 0, Max: 1, ServedFrom: 0, FlexibleFrom: 0,
		Notes: "v0 lists client metrics resources only (KIP-714), v1 by type (KIP-1142).",
	},
	KeyDescribeTopicPartitions: {
		Name: "DescribeTopicPartitions", Min: 0, Max: 0, ServedFrom: 0, FlexibleFrom: 0,
		Notes: "Describes topics with pagination (KIP-966).",
	},
	KeyShareGroupHeartbeat: {
		Name: "ShareGroupHeartbeat", Min: 1, Max: 1, ServedFrom: 1, FlexibleFrom: 0,
		Notes: "KIP-932.",
	},
	KeyShareGroupDescribe: {
		Name: "ShareGroupDescribe", Min: 1, Max: 1, ServedFrom: 1, FlexibleFrom: 0,
		Notes: "KIP-932.",
	},
	KeyShareFetch: {
		Name: "ShareFetch", Min: 1, Max: 2, ServedFrom: 1, FlexibleFrom: 0,
		Notes: "KIP-932; v2 strict record limit (KIP-1206) and lock renewal (KIP-1222).",
	},
	KeyShareAcknowledge: {
		Name: "ShareAcknowledge", Min: 1, Max: 2, ServedFrom: 1, FlexibleFrom: 0,
		Notes: "KIP-932; v2 lock renewal (KIP-1222).",
	},
	KeyAddRaftVoter: {
		Name: "AddRaftVoter", Min: 0, Max: 1, ServedFrom: 0, FlexibleFrom: 0,
		Notes: "KIP-853; v1 optional response before the commit (KIP-1186).",
	},
	KeyRemoveRaftVoter: {
		Name: "RemoveRaftVoter", Min: 0, Max: 0, ServedFrom: 0, FlexibleFrom: 0,
		Notes: "KIP-853.",
	},
	KeyUpdateRaftVoter: {
		Name: "UpdateRaftVoter", Min: 0, Max: 0, ServedFrom: 0, FlexibleFrom: 0, Peers: true,
		Notes: "KIP-853.",
	},
	KeyInitializeShareGroupState: {
		Name: "InitializeShareGroupState", Min: 0, Max: 0, ServedFrom: 0, FlexibleFrom: 0,
		Notes: "KIP-932. Sent by brokers to the share coordinator.",
	},
	KeyReadShareGroupState: {
		Name: "ReadShareGroupState", Min: 0, Max: 0, ServedFrom: 0, FlexibleFrom: 0,
		Notes: "KIP-932. Sent by brokers to the share coordinator.",
	},
	KeyWriteShareGroupState: {
		Name: "WriteShareGroupState", Min: 0, Max: 1, ServedFrom: 0, FlexibleFrom: 0,
		Notes: "KIP-932. Sent by brokers to the share coordinator. v1 count of completed records" +
			" (KIP-1226).",
	},
	KeyDeleteShareGroupState: {
		Name: "DeleteShareGroupState", Min: 0, Max: 0, ServedFrom: 0, FlexibleFrom: 0,
		Notes: "KIP-932. Sent by brokers to the share coordinator.",
	},
	KeyReadShareGroupStateSummary: {
		Name: "ReadShareGroupStateSummary", Min: 0, Max: 1, ServedFrom: 0, FlexibleFrom: 0,
		Notes: "KIP-932. Sent by brokers to the share coordinator. v1 count of completed records" +
			" (KIP-1226).",
	},
	KeyStreamsGroupHeartbeat: {
		Name: "StreamsGroupHeartbeat", Min: 0, Max: 1, ServedFrom: 0, FlexibleFrom: 0,
		Notes: "KIP-1071; v1 requests the topology description (KIP-1331).",
	},
	KeyStreamsGroupDescribe: {
		Name: "StreamsGroupDescribe", Min: 0, Max: 1, ServedFrom: 0, FlexibleFrom: 0,
		Notes: "KIP-1071; v1 topology description (KIP-1331) and assignor (KIP-1357).",
	},
	KeyStreamsGroupTopologyDescriptionUpdate: {
		Name: "StreamsGroupTopologyDescriptionUpdate", Min: 0, Max: 0, ServedFrom: 0, FlexibleFrom: 0,
		Notes: "KIP-1331. Needs no plugin: the coordinator keeps the description in memory.",
	},
	KeyDescribeShareGroupOffsets: {
		Name: "DescribeShareGroupOffsets", Min: 0, Max: 1, ServedFrom: 0, FlexibleFrom: 0,
		Notes: "KIP-932; v1 lag (KIP-1226).",
	},
	KeyAlterShareGroupOffsets: {
		Name: "AlterShareGroupOffsets", Min: 0, Max: 0, ServedFrom: 0, FlexibleFrom: 0,
		Notes: "KIP-932. The group must be empty.",
	},
	KeyDeleteShareGroupOffsets: {
		Name: "DeleteShareGroupOffsets", Min: 0, Max: 0, ServedFrom: 0, FlexibleFrom: 0,
		Notes: "KIP-932. The group must be empty.",
	},
	KeyUnregisterController: {
		Name: "UnregisterController", Min: 0, Max: 0, ServedFrom: 0, FlexibleFrom: 0,
		Notes: "Requires metadata.version 4.4-IV2.",
	},
}

// lookup returns the entry for key, or nil if the API is unsupported.
func lookup(key int16) *API {
	if key < 0 || int(key) >= len(apis) || apis[key].Name == "" {
		return nil
	}
	return &apis[key]
}

// Lookup returns the entry for key, and whether the API is supported.
func Lookup(key int16) (API, bool) {
	row := lookup(key)
	if row == nil {
		return API{}, false
	}
	api := *row
	api.Key = key
	return api, true
}

// ForPeers reports whether an API is only for communication between nodes.
func ForPeers(key int16) bool {
	row := lookup(key)
	return row != nil && row.Peers
}

// ForTelemetry reports whether an API exists only on nodes that receive client metrics.
func ForTelemetry(key int16) bool {
	return key == KeyGetTelemetrySubscriptions || key == KeyPushTelemetry
}

// Table returns a new slice of the client APIs, ordered by key. ApiVersions advertises them.
func Table() []API { return table(false) }

// PeerTable is like Table for the inter-node APIs of the controller listener.
func PeerTable() []API { return table(true) }

func table(peers bool) (table []API) {
	for key := range apis {
		if api, served := Lookup(int16(key)); served && api.Peers == peers {
			table = append(table, api)
		}
	}
	return table
}
