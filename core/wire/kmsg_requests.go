package wire

import "github.com/twmb/franz-go/pkg/kmsg"

// requests makes an empty request of key k at index k. kmsg.RequestForKey does the
// same for every API there is, and whoever calls it has the code of all of them in
// the binary: more than a megabyte for requests that this broker refuses.
//
//tidy:allow package-variable a read-only table
var requests = [...]func() kmsg.Request{
	KeyListOffsets:                  empty[kmsg.ListOffsetsRequest],
	KeyMetadata:                     empty[kmsg.MetadataRequest],
	KeyOffsetCommit:                 empty[kmsg.OffsetCommitRequest],
	KeyOffsetFetch:                  empty[kmsg.OffsetFetchRequest],
	KeyFindCoordinator:              empty[kmsg.FindCoordinatorRequest],
	KeyJoinGroup:                    empty[kmsg.JoinGroupRequest],
	KeyHeartbeat:                    empty[kmsg.HeartbeatRequest],
	KeyLeaveGroup:                   empty[kmsg.LeaveGroupRequest],
	KeySyncGroup:                    empty[kmsg.SyncGroupRequest],
	KeyDescribeGroups:               empty[kmsg.DescribeGroupsRequest],
	KeyListGroups:                   empty[kmsg.ListGroupsRequest],
	KeySASLHandshake:                empty[kmsg.SASLHandshakeRequest],
	KeySASLAuthenticate:             empty[kmsg.SASLAuthenticateRequest],
	KeyAPIVersions:                  empty[kmsg.ApiVersionsRequest],
	KeyCreateTopics:                 empty[kmsg.CreateTopicsRequest],
	KeyDeleteTopics:                 empty[kmsg.DeleteTopicsRequest],
	KeyDeleteRecords:                empty[kmsg.DeleteRecordsRequest],
	KeyInitProducerID:               empty[kmsg.InitProducerIDRequest],
	KeyOffsetForLeaderEpoch:         empty[kmsg.OffsetForLeaderEpochRequest],
	KeyAddPartitionsToTxn:           empty[kmsg.AddPartitionsToTxnRequest],
	KeyAddOffsetsToTxn:              empty[kmsg.AddOffsetsToTxnRequest],
	KeyEndTxn:                       empty[kmsg.EndTxnRequest],
	KeyWriteTxnMarkers:              empty[kmsg.WriteTxnMarkersRequest],
	KeyTxnOffsetCommit:              empty[kmsg.TxnOffsetCommitRequest],
	KeyDescribeACLs:                 empty[kmsg.DescribeACLsRequest],
	KeyCreateACLs:                   empty[kmsg.CreateACLsRequest],
	KeyDeleteACLs:                   empty[kmsg.DeleteACLsRequest],
	KeyDescribeConfigs:              empty[kmsg.DescribeConfigsRequest],
	KeyAlterConfigs:                 empty[kmsg.AlterConfigsRequest],
	KeyAlterReplicaLogDirs:          empty[kmsg.AlterReplicaLogDirsRequest],
	KeyDescribeLogDirs:              empty[kmsg.DescribeLogDirsRequest],
	KeyCreatePartitions:             empty[kmsg.CreatePartitionsRequest],
	KeyCreateDelegationToken:        empty[kmsg.CreateDelegationTokenRequest],
	KeyRenewDelegationToken:         empty[kmsg.RenewDelegationTokenRequest],
	KeyExpireDelegationToken:        empty[kmsg.ExpireDelegationTokenRequest],
	KeyDescribeDelegationToken:      empty[kmsg.DescribeDelegationTokenRequest],
	KeyDeleteGroups:                 empty[kmsg.DeleteGroupsRequest],
	KeyElectLeaders:                 empty[kmsg.ElectLeadersRequest],
	KeyIncrementalAlterConfigs:      empty[kmsg.IncrementalAlterConfigsRequest],
	KeyAlterPartitionReassignments:  empty[kmsg.AlterPartitionAssignmentsRequest],
	KeyListPartitionReassignments:   empty[kmsg.ListPartitionReassignmentsRequest],
	KeyOffsetDelete:                 empty[kmsg.OffsetDeleteRequest],
	KeyDescribeClientQuotas:         empty[kmsg.DescribeClientQuotasRequest],
	KeyAlterClientQuotas:            empty[kmsg.AlterClientQuotasRequest],
	KeyDescribeUserSCRAMCredentials: empty[kmsg.DescribeUserSCRAMCredentialsRequest],
	KeyAlterUserSCRAMCredentials:    empty[kmsg.AlterUserSCRAMCredentialsRequest],
	KeyVote:                         empty[kmsg.VoteRequest],
	KeyBeginQuorumEpoch:             empty[kmsg.BeginQuorumEpochRequest],
	KeyEndQuorumEpoch:               empty[kmsg.EndQuorumEpochRequest],
	KeyDescribeQuorum:               empty[kmsg.DescribeQuorumRequest],
	KeyAlterPartition:               empty[kmsg.AlterPartitionRequest],
	KeyUpdateFeatures:               empty[kmsg.UpdateFeaturesRequest],
	KeyEnvelope:                     empty[kmsg.EnvelopeRequest],
	KeyFetchSnapshot:                empty[kmsg.FetchSnapshotRequest],
	KeyDescribeCluster:              empty[kmsg.DescribeClusterRequest],
	KeyDescribeProducers:            empty[kmsg.DescribeProducersRequest],
	KeyBrokerRegistration:           empty[kmsg.BrokerRegistrationRequest],
	KeyBrokerHeartbeat:              empty[kmsg.BrokerHeartbeatRequest],
	KeyUnregisterBroker:             empty[kmsg.UnregisterBrokerRequest],
	KeyDescribeTransactions:         empty[kmsg.DescribeTransactionsRequest],
	KeyListTransactions:             empty[kmsg.ListTransactionsRequest],
	KeyAllocateProducerIDs:          empty[kmsg.AllocateProducerIDsRequest],
	KeyConsumerGroupHeartbeat:       empty[kmsg.ConsumerGroupHeartbeatRequest],
	KeyConsumerGroupDescribe:        empty[kmsg.ConsumerGroupDescribeRequest],
	KeyControllerRegistration:       empty[kmsg.ControllerRegistrationRequest],
	KeyGetTelemetrySubscriptions:    empty[kmsg.GetTelemetrySubscriptionsRequest],
	KeyPushTelemetry:                empty[kmsg.PushTelemetryRequest],
	KeyListConfigResources:          empty[kmsg.ListConfigResourcesRequest],
	KeyDescribeTopicPartitions:      empty[kmsg.DescribeTopicPartitionsRequest],
	KeyShareGroupDescribe:           empty[kmsg.ShareGroupDescribeRequest],
	KeyAddRaftVoter:                 empty[kmsg.AddRaftVoterRequest],
	KeyRemoveRaftVoter:              empty[kmsg.RemoveRaftVoterRequest],
	KeyUpdateRaftVoter:              empty[kmsg.UpdateRaftVoterRequest],
	KeyStreamsGroupDescribe:         empty[kmsg.StreamsGroupDescribeRequest],
}

// empty makes a request without its defaults: reading one sets them.
func empty[T any, R interface {
	*T
	kmsg.Request
}]() kmsg.Request {
	return R(new(T))
}
