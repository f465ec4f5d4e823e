package clients

import (
	"slices"

	"odradek/core/wire"
)

// modelledAPIs lists the API keys that sim/model covers.
func modelledAPIs() []int16 {
	return slices.Concat(topicAPIs(), recordAPIs(), groupAPIs())
}

// topicAPIs lists the modelled topic, configuration and cluster APIs.
func topicAPIs() []int16 {
	return []int16{
		wire.KeyCreateTopics, wire.KeyDeleteTopics, wire.KeyCreatePartitions, wire.KeyMetadata,
		wire.KeyDescribeTopicPartitions,

		wire.KeyAlterConfigs, wire.KeyIncrementalAlterConfigs, wire.KeyDescribeConfigs,
		wire.KeyListConfigResources,

		wire.KeyDescribeLogDirs, wire.KeyAlterReplicaLogDirs, wire.KeyElectLeaders,
		wire.KeyAlterPartitionReassignments, wire.KeyListPartitionReassignments,

		wire.KeyAPIVersions, wire.KeyUpdateFeatures, wire.KeyDescribeCluster, wire.KeyUnregisterBroker,
		wire.KeyDescribeQuorum, wire.KeyAddRaftVoter, wire.KeyRemoveRaftVoter,
		wire.KeyUnregisterController,

		wire.KeyDescribeACLs, wire.KeyCreateACLs, wire.KeyDeleteACLs,
		wire.KeyCreateDelegationToken, wire.KeyRenewDelegationToken, wire.KeyExpireDelegationToken,
		wire.KeyDescribeDelegationToken,
		wire.KeyDescribeClientQuotas, wire.KeyAlterClientQuotas,
		wire.KeyDescribeUserSCRAMCredentials, wire.KeyAlterUserSCRAMCredentials,

		wire.KeyWriteTxnMarkers, wire.KeyListTransactions, wire.KeyDescribeTransactions,
	}
}

// recordAPIs lists the modelled record and producer APIs.
func recordAPIs() []int16 {
	return []int16{wire.KeyProduce, wire.KeyFetch, wire.KeyListOffsets, wire.KeyDeleteRecords,
		wire.KeyInitProducerID, wire.KeyOffsetForLeaderEpoch, wire.KeyDescribeProducers}
}

// groupAPIs lists the modelled group and offset APIs.
func groupAPIs() []int16 {
	return []int16{wire.KeyFindCoordinator, wire.KeyOffsetCommit, wire.KeyOffsetFetch,
		wire.KeyOffsetDelete, wire.KeyDeleteGroups, wire.KeyListGroups, wire.KeyDescribeGroups,
		wire.KeyJoinGroup, wire.KeySyncGroup, wire.KeyHeartbeat, wire.KeyLeaveGroup,
		wire.KeyConsumerGroupHeartbeat, wire.KeyConsumerGroupDescribe}
}
