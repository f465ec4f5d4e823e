package wire

import "odradek/core/acl"

// Permissions lists the permissions that an API requires if an authorizer is configured: for each
// resource type, the operation required on the resources in the request, or 0. Package
// broker/internal/authorize enforces them. Source: Kafka, KafkaApis and ControllerApis.
type Permissions struct {
	Cluster, TransactionalID, Group, Topic acl.Operation
	// Instead, if not 0, is an alternative: a caller that may perform this operation on the cluster
	// does not need the permissions above.
	Instead acl.Operation
	// Open is set if the API requires none of these permissions.
	Open bool
	// Notes are the special cases, for the generated reference.
	Notes string
}

// On returns the operation required on a resource type, or 0 for none.
func (r Permissions) On(resource acl.ResourceType) acl.Operation {
	switch resource {
	case acl.Cluster:
		return r.Cluster
	case acl.TransactionalID:
		return r.TransactionalID
	case acl.Group:
		return r.Group
	case acl.Topic:
		return r.Topic
	}
	return 0
}

// PermissionsOf returns the permissions that an API requires. For an API without an entry it
// returns the zero value, which allows only super users.
func PermissionsOf(key int16) Permissions {
	if key < 0 || int(key) >= len(permissions) {
		return Permissions{}
	}
	return permissions[key]
}

const (
	omitted = "Listings omit resources that the caller cannot describe."
	byType  = "One of these, depending on the resource type."
	altered = byType + " A group's new dead-letter topic also needs WRITE."
	renewer = "The caller must be the token's owner or renewer."
)

// permissions is indexed by API key.
//
//tidy:allow package-variable a read-only table, filled at compile time
var permissions = [...]Permissions{
	KeyProduce: {TransactionalID: acl.Write, Topic: acl.Write,
		Notes: "The transactional ID is checked only for transactional batches."},
	KeyFetch: {Cluster: acl.ClusterAction, Topic: acl.Read,
		Notes: "Followers and metadata fetches need the cluster permission; consumers need the topic" +
			" permission."},
	KeyListOffsets: {Topic: acl.Describe},
	KeyMetadata: {Topic: acl.Describe,
		Notes: omitted + " Automatic topic creation also requires the permissions of CreateTopics."},
	KeyOffsetCommit: {Group: acl.Read, Topic: acl.Read},
	KeyOffsetFetch:  {Group: acl.Describe, Topic: acl.Describe, Notes: omitted},
	KeyFindCoordinator: {Cluster: acl.ClusterAction, TransactionalID: acl.Describe,
		Group: acl.Describe,
		Notes: "One of these, depending on the key type; share keys need the cluster permission."},
	KeyJoinGroup:      {Group: acl.Read},
	KeyHeartbeat:      {Group: acl.Read},
	KeyLeaveGroup:     {Group: acl.Read},
	KeySyncGroup:      {Group: acl.Read},
	KeyDescribeGroups: {Group: acl.Describe},
	KeyListGroups:     {Group: acl.Describe, Instead: acl.Describe, Notes: omitted},
	KeySASLHandshake:  {Open: true},
	KeyAPIVersions:    {Open: true},
	KeyCreateTopics: {Topic: acl.Create, Instead: acl.Create,
		Notes: "The response includes the topic's configuration only with DESCRIBE_CONFIGS on the" +
			" topic. Restoring a topic from remote storage also requires ALTER on the cluster."},
	KeyDeleteTopics:  {Topic: acl.Delete, Instead: acl.Delete},
	KeyDeleteRecords: {Topic: acl.Delete},
	KeyInitProducerID: {Cluster: acl.IdempotentWrite, TransactionalID: acl.Write, Topic: acl.Write,
		Notes: "The transactional ID is checked if present; otherwise the cluster or any one topic" +
			" suffices."},
	KeyOffsetForLeaderEpoch: {Topic: acl.Describe, Instead: acl.ClusterAction},
	KeyAddPartitionsToTxn: {Cluster: acl.ClusterAction, TransactionalID: acl.Write, Topic: acl.Write,
		Notes: "v4 and later check the cluster; earlier versions check the transactional ID and topics."},
	KeyAddOffsetsToTxn: {TransactionalID: acl.Write, Group: acl.Read},
	KeyEndTxn:          {TransactionalID: acl.Write},
	KeyWriteTxnMarkers: {Cluster: acl.ClusterAction, Instead: acl.Alter},
	KeyTxnOffsetCommit: {TransactionalID: acl.Write, Group: acl.Read, Topic: acl.Read},
	KeyDescribeACLs:    {Cluster: acl.Describe},
	KeyCreateACLs:      {Cluster: acl.Alter},
	KeyDeleteACLs:      {Cluster: acl.Alter},
	KeyDescribeConfigs: {Cluster: acl.DescribeConfigs, Group: acl.DescribeConfigs,
		Topic: acl.DescribeConfigs, Notes: byType},
	KeyAlterConfigs: {Cluster: acl.AlterConfigs, Group: acl.AlterConfigs,
		Topic: acl.AlterConfigs, Notes: altered},
	KeyAlterReplicaLogDirs: {Cluster: acl.Alter},
	KeyDescribeLogDirs:     {Cluster: acl.Describe},
	KeySASLAuthenticate:    {Open: true},
	KeyCreatePartitions:    {Topic: acl.Alter},
	KeyCreateDelegationToken: {Open: true,
		Notes: "A token for another owner needs CREATE_TOKENS on that user."},
	KeyRenewDelegationToken:  {Open: true, Notes: renewer},
	KeyExpireDelegationToken: {Open: true, Notes: renewer},
	KeyDescribeDelegationToken: {Open: true,
		Notes: "Other users' tokens require DESCRIBE on the token or DESCRIBE_TOKENS on its owner."},
	KeyDeleteGroups: {Group: acl.Delete},
	KeyElectLeaders: {Cluster: acl.Alter},
	KeyIncrementalAlterConfigs: {Cluster: acl.AlterConfigs, Group: acl.AlterConfigs,
		Topic: acl.AlterConfigs, Notes: altered},
	KeyAlterPartitionReassignments:  {Cluster: acl.Alter},
	KeyListPartitionReassignments:   {Cluster: acl.Describe},
	KeyOffsetDelete:                 {Group: acl.Delete, Topic: acl.Read},
	KeyDescribeClientQuotas:         {Cluster: acl.DescribeConfigs},
	KeyAlterClientQuotas:            {Cluster: acl.AlterConfigs},
	KeyDescribeUserSCRAMCredentials: {Cluster: acl.Describe},
	KeyAlterUserSCRAMCredentials:    {Cluster: acl.Alter},
	KeyVote:                         {Cluster: acl.ClusterAction},
	KeyBeginQuorumEpoch:             {Cluster: acl.ClusterAction},
	KeyEndQuorumEpoch:               {Cluster: acl.ClusterAction},
	KeyDescribeQuorum:               {Cluster: acl.Describe},
	KeyAlterPartition:               {Cluster: acl.ClusterAction},
	KeyUpdateFeatures:               {Cluster: acl.Alter},
	KeyEnvelope: {Cluster: acl.ClusterAction,
		Notes: "Applies to the forwarding broker; the enclosed request is authorized as the client."},
	KeyFetchSnapshot:      {Cluster: acl.ClusterAction},
	KeyDescribeCluster:    {Cluster: acl.Alter, Notes: "Checked only on the controller listener."},
	KeyDescribeProducers:  {Topic: acl.Read},
	KeyBrokerRegistration: {Cluster: acl.ClusterAction},
	KeyBrokerHeartbeat:    {Cluster: acl.ClusterAction},
	KeyUnregisterBroker:   {Cluster: acl.Alter},
	KeyDescribeTransactions: {TransactionalID: acl.Describe, Topic: acl.Describe,
		Notes: "Unauthorized topics are omitted."},
	KeyListTransactions:    {TransactionalID: acl.Describe, Notes: omitted},
	KeyAllocateProducerIDs: {Cluster: acl.ClusterAction},
	KeyConsumerGroupHeartbeat: {Group: acl.Read, Topic: acl.Describe,
		Notes: "Checked for every subscribed topic; a regular expression matches only authorized" +
			" topics."},
	KeyConsumerGroupDescribe: {Group: acl.Describe, Topic: acl.Describe,
		Notes: "Checked for every topic assigned to a member."},
	KeyControllerRegistration:    {Cluster: acl.ClusterAction},
	KeyGetTelemetrySubscriptions: {Open: true},
	KeyPushTelemetry:             {Open: true},
	KeyAssignReplicasToDirs:      {Cluster: acl.ClusterAction},
	KeyListConfigResources:       {Cluster: acl.DescribeConfigs},
	KeyDescribeTopicPartitions:   {Topic: acl.Describe, Notes: omitted},
	KeyShareGroupHeartbeat: {Group: acl.Read, Topic: acl.Describe,
		Notes: "Checked for every subscribed topic."},
	KeyShareGroupDescribe: {Group: acl.Describe, Topic: acl.Describe,
		Notes: "Checked for every topic assigned to a member."},
	KeyShareFetch:                 {Group: acl.Read, Topic: acl.Read},
	KeyShareAcknowledge:           {Group: acl.Read, Topic: acl.Read},
	KeyAddRaftVoter:               {Cluster: acl.Alter},
	KeyRemoveRaftVoter:            {Cluster: acl.Alter},
	KeyUpdateRaftVoter:            {Cluster: acl.ClusterAction},
	KeyInitializeShareGroupState:  {Cluster: acl.ClusterAction},
	KeyReadShareGroupState:        {Cluster: acl.ClusterAction},
	KeyWriteShareGroupState:       {Cluster: acl.ClusterAction},
	KeyDeleteShareGroupState:      {Cluster: acl.ClusterAction},
	KeyReadShareGroupStateSummary: {Cluster: acl.ClusterAction},
	KeyStreamsGroupHeartbeat: {Group: acl.Read, Topic: acl.Describe,
		Notes: "Checked for every topic of the topology. Creating its internal topics requires" +
			" Create on them or on the cluster."},
	KeyStreamsGroupDescribe: {Group: acl.Describe, Topic: acl.Describe,
		Notes: "Checked for every topic of the topology, and of its description if requested."},
	KeyStreamsGroupTopologyDescriptionUpdate: {Group: acl.Read},

	KeyDescribeShareGroupOffsets: {Group: acl.Describe, Topic: acl.Describe, Notes: omitted},
	KeyAlterShareGroupOffsets:    {Group: acl.Read, Topic: acl.Read},
	KeyDeleteShareGroupOffsets:   {Group: acl.Delete, Topic: acl.Read},
	KeyUnregisterController:      {Cluster: acl.Alter},
}
