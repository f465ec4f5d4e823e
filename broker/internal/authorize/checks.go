package authorize

import (
	"odradek/core/wire"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// check authorizes and handles a request of one API.
type check func(g *Guard, q kmsg.Request) kmsg.Response

// checks is indexed by API key. APIs that require no permission, or only one on the cluster, have
// no entry.
//
//tidy:allow package-variable a read-only table
var checks = [...]check{
	wire.KeyListOffsets:             typed((*Guard).listOffsets),
	wire.KeyMetadata:                typed((*Guard).metadata),
	wire.KeyOffsetFetch:             typed((*Guard).offsetFetch),
	wire.KeyFindCoordinator:         typed((*Guard).findCoordinator),
	wire.KeyJoinGroup:               typed((*Guard).joinGroup),
	wire.KeyHeartbeat:               typed((*Guard).heartbeat),
	wire.KeyLeaveGroup:              typed((*Guard).leaveGroup),
	wire.KeySyncGroup:               typed((*Guard).syncGroup),
	wire.KeyDescribeGroups:          typed((*Guard).describeGroups),
	wire.KeyListGroups:              typed((*Guard).listGroups),
	wire.KeyCreateTopics:            typed((*Guard).createTopics),
	wire.KeyDeleteTopics:            typed((*Guard).deleteTopics),
	wire.KeyDeleteRecords:           typed((*Guard).deleteRecords),
	wire.KeyInitProducerID:          typed((*Guard).initProducerID),
	wire.KeyOffsetForLeaderEpoch:    typed((*Guard).offsetForLeaderEpoch),
	wire.KeyAddPartitionsToTxn:      typed((*Guard).addPartitionsToTxn),
	wire.KeyAddOffsetsToTxn:         typed((*Guard).addOffsetsToTxn),
	wire.KeyEndTxn:                  typed((*Guard).endTxn),
	wire.KeyTxnOffsetCommit:         typed((*Guard).txnOffsetCommit),
	wire.KeyDescribeConfigs:         typed((*Guard).describeConfigs),
	wire.KeyAlterConfigs:            typed((*Guard).alterConfigs),
	wire.KeyCreatePartitions:        typed((*Guard).createPartitions),
	wire.KeyCreateDelegationToken:   typed((*Guard).createDelegationToken),
	wire.KeyDescribeDelegationToken: typed((*Guard).describeDelegationToken),
	wire.KeyDeleteGroups:            typed((*Guard).deleteGroups),
	wire.KeyIncrementalAlterConfigs: typed((*Guard).incrementalAlterConfigs),
	wire.KeyOffsetDelete:            typed((*Guard).offsetDelete),
	wire.KeyDescribeCluster:         typed((*Guard).describeCluster),
	wire.KeyDescribeProducers:       typed((*Guard).describeProducers),
	wire.KeyDescribeTransactions:    typed((*Guard).describeTransactions),
	wire.KeyListTransactions:        typed((*Guard).listTransactions),
	wire.KeyConsumerGroupHeartbeat:  typed((*Guard).consumerGroupHeartbeat),
	wire.KeyConsumerGroupDescribe:   typed((*Guard).consumerGroupDescribe),
	wire.KeyDescribeTopicPartitions: typed((*Guard).describeTopicPartitions),

	wire.KeyShareGroupHeartbeat:       typed((*Guard).shareGroupHeartbeat),
	wire.KeyShareGroupDescribe:        typed((*Guard).shareGroupDescribe),
	wire.KeyStreamsGroupHeartbeat:     typed((*Guard).streamsGroupHeartbeat),
	wire.KeyStreamsGroupDescribe:      typed((*Guard).streamsGroupDescribe),
	wire.KeyDescribeShareGroupOffsets: typed((*Guard).describeShareGroupOffsets),
	wire.KeyAlterShareGroupOffsets:    typed((*Guard).alterShareGroupOffsets),
	wire.KeyDeleteShareGroupOffsets:   typed((*Guard).deleteShareGroupOffsets),

	wire.KeyStreamsGroupTopologyDescriptionUpdate: typed((*Guard).streamsDescriptionUpdate),
}

func checkOf(key int16) check {
	if int(key) >= len(checks) {
		return nil
	}
	return checks[key]
}

func typed[Q kmsg.Request](method func(*Guard, Q) kmsg.Response) check {
	return func(g *Guard, q kmsg.Request) kmsg.Response { return method(g, q.(Q)) }
}
