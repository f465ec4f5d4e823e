package requests

import "strings"

// absent among a field's plausible values stands for null or an empty list, and among the plausible
// values of a plain string for itself.
const absent = "-"

func initialTopics() []string { return []string{"one", "two"} }

// valuesOf returns a field's plausible values, and unusual ones that are specific to the field. A
// field without plausible values keeps the protocol's default, unless fillFromState sets it.
func (g *generator) valuesOf(name string) (usual, unusual []string) {
	values, ok := fieldValues[g.api.Name+"."+name]
	if !ok {
		values = fieldValues[name]
	}
	before, after, _ := strings.Cut(values, "|")
	return strings.Fields(before), strings.Fields(after)
}

const (
	otherTopics = "| new-1 __consumer_offsets __transaction_state __share_group_state " +
		"__cluster_metadata"
	topics    = "one two " + otherTopics
	newTopics = "new-1 new-2 new.1 new_1 | one two __cluster_metadata"
	groups    = "classic consumer share streams"
	brokers   = "1 1 2 3 | 99"
	features  = "metadata.version group.version transaction.version share.version streams.version " +
		"eligible.leader.replicas.version"
	metadataLog = "__cluster_metadata | one"
)

// fieldValues maps FIELD or API.FIELD to "plausible values | unusual values". It is read-only.
var fieldValues = map[string]string{
	"TimeoutMillis": "100 | 0 -1 1", "MaxWaitMillis": "0 5 | -1 50",
	"MaxBytes": "1000 100000", "PartitionMaxBytes": "1000 100000",

	// Topics and records.
	"Topic": topics, "TopicID": topics, "Partition": "0 1", "Partitions": "0 1",
	"CreateTopics.Topic": newTopics, "DeleteTopics.Topic": "- " + newTopics,
	"DeleteTopics.TopicID": newTopics, "TopicNames": newTopics, "NumPartitions": "-1 -1 1 2",
	"ReplicationFactor": "-1 -1 1", "ReplicaAssignment": "- x", "Assignment": "- x",
	"Replicas": brokers, "Count": "2 3 4", "Acks": "-1 1 | 0", "TransactionID": "- x",
	"FetchOffset": "0 1", "Offset": "0 1 2", "Timestamp": "-1 -2 -3 0 | -4 -5 -6",
	"IsolationLevel": "0 1", "SessionEpoch": "-1 0 1 2", "ForgottenTopics": "- - x",
	"LeaderEpoch": "-1 0 1", "ElectionType": "0 1", "Cursor": "- x", "Dir": "/data",

	// Groups.
	"Groups": groups, "GroupIDs": groups, "CoordinatorKey": groups, "CoordinatorType": "0 1 2",
	"CoordinatorKeys": groups + " txn-1 share:AAAAAAAAAAAAAAAAAAAAAQ:0", "MemberEpoch": "0 | -1 -2 -3",
	"InstanceID": "- - - - instance", "RackID": "- rack", "SessionTimeoutMillis": "6000 10000",
	"RebalanceTimeoutMillis": "30", "ProtocolType": "consumer | connect", "Protocol": "range",
	"JoinGroup.Name": "range | other", "SubscribedTopicNames": topics,
	"SubscribedTopicRegex": "- - - - o.* | ( [", "ServerAssignor": "- - - uniform range",
	"ConsumerGroupHeartbeat.Topics": "- - x", "StatesFilter": "- Stable Empty",
	"TypesFilter": "- classic share", "ShareSessionEpoch": "0 0 1 2 -1", "MaxRecords": "1 10",
	"BatchSize": "1 10", "AcknowledgementBatches": "- x", "AcknowledgeTypes": "0 1 2 3 4",
	"LastOffset": "0 1 5", "ForgottenTopicsData": "- - x", "StateEpoch": "0 1 5",
	"StartOffset": "-1 0 1", "DeliveryState": "0 2 4", "DeliveryCount": "1 2",
	"SubtopologyID": "0 | 1", "SourceTopics": "one | 0 1", "SourceTopicRegex": absent,
	"StateChangelogTopics": "- x", "RepartitionSinkTopics": absent, "CopartitionGroups": absent,
	"RepartitionSourceTopics": absent, "ActiveTasks": "- - - x", "StandbyTasks": absent,
	"WarmupTasks": absent, "TaskOffsets": "- x", "TaskEndOffsets": "- x", "ProcessID": "process",
	"StreamsGroupHeartbeat.Name": "changelog", "StreamsGroupHeartbeat.Key": "tag",
	"StreamsGroupHeartbeat.Partitions": "0", "NodeType": "1 2 3 | 0", "TopologyEpoch": "0 | 1",

	// Transactions.
	"TransactionalIDs": "txn-1 txn-2", "TransactionTimeoutMillis": "200 10000",
	"StateFilters": "- Ongoing", "TransactionalIDPattern": "- txn.* | (", "TransactionVersion": "0 2",

	// Configuration, quotas and features.
	"Configs": "- x x x x", "ConfigNames": "- retention.ms", "Op": "0 0 0 1 2 3",
	"ResourceTypes": "2 4 8 16 32", "EntityType": "user client-id ip", "MatchType": "0 1 2",
	"Match": "- alice", "Type": "user client-id ip", "AlterClientQuotas.Name": "- alice 10.0.0.1",
	"Key": "producer_byte_rate consumer_byte_rate request_percentage controller_mutation_rate " +
		"connection_creation_rate",
	"AlterClientQuotas.Value": "1000", "Feature": features + " kraft.version",
	"MaxVersionLevel": "0 1 2 | 20 30", "UpgradeType": "1 2 3", "EndpointType": "1 2",
	"ClientSoftwareName": "client", "ClientSoftwareVersion": "1", "CompressionType": "0 | 1 2 3 4",
	"Metrics": "metrics",

	// Security.
	"ResourceType": "2 3 4 5 | 6 7", "ResourcePatternType": "3 4 | 1 2", "Principal": "User:alice",
	"ResourceName": "one two kafka-cluster txn-1 * " + groups, "Host": "*",
	"Operation": "2 3 4 5 6 7 8 9 10 11", "PermissionType": "3 3 3 2", "Iterations": "4096",
	"Name": "carol dave", "Mechanism": "1 2", "Salt": "salt", "SaltedPassword": "password",
	"SaslHandshake.Mechanism": "PLAIN SCRAM-SHA-256 OAUTHBEARER", "PrincipalType": "User",
	"PrincipalName": "alice node", "OwnerPrincipalType": "- User",
	"OwnerPrincipalName": "- alice node", "MaxLifetimeMillis": "-1 100", "RenewTimeMillis": "-1 100",
	"ExpiryPeriodMillis": "-1 100",

	// Inter-node requests.
	"BrokerID": brokers, "VoterID": brokers, "NewISR": brokers, "PartitionEpoch": "0 1 2",
	"BrokerRegistration.Name": "PLAINTEXT " + features, "AddRaftVoter.Name": "CONTROLLER",
	"UpdateRaftVoter.Name": "CONTROLLER", "ControllerRegistration.Name": features, "Port": "9092",
	"MaxSupportedVersion": "1 100", "DescribeQuorum.Topic": metadataLog, "Vote.Topic": metadataLog,
	"BeginQuorumEpoch.Topic": metadataLog, "EndQuorumEpoch.Topic": metadataLog,
	"FetchSnapshot.Topic": metadataLog, "Fetch.Topic": "__cluster_metadata one two " + topics,
	"FetchSnapshot.CurrentLeaderEpoch": "1 2 3",
}
