package broker

import (
	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/core/wire"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// request is a request with what is known of its sender and its connection.
type request struct {
	header wire.RequestHeader
	caller *kafka.Caller
	// session is the connection. What a handler does to it is seen by later requests.
	session *session
	body    kmsg.Request
}

// handler answers a request, on the shard of its connection and within a task of
// its own. A nil response closes the connection.
type handler func(s *Shard, t *task.Task, q *request) kmsg.Response

// handlers returns the handler of each API by its key. What is not decided by the
// controller has a file named after that key. Produce, Fetch and OffsetCommit are
// not among them: they are answered without a task, see session.begin.
func handlers() map[int16]handler {
	table := map[int16]handler{}
	for _, api := range append(transactionHandlers(), []handlerEntry{
		handles((*Shard).listOffsets),
		handles((*Shard).metadata),
		handles((*Shard).offsetFetch),
		handles((*Shard).findCoordinator),
		handles((*Shard).joinGroup),
		handles((*Shard).heartbeat),
		handles((*Shard).leaveGroup),
		handles((*Shard).syncGroup),
		handles((*Shard).describeGroups),
		handles((*Shard).listGroups),
		handles((*Shard).apiVersions),
		handles((*Shard).deleteRecords),
		handles((*Shard).initProducerID),
		handles((*Shard).offsetForLeaderEpoch),
		handles((*Shard).describeACLs),
		handles((*Shard).createACLs),
		handles((*Shard).deleteACLs),
		handles((*Shard).describeConfigs),
		handles((*Shard).incrementalAlterConfigs),
		handles((*Shard).alterReplicaLogDirs),
		handles((*Shard).describeLogDirs),
		handles((*Shard).saslHandshake),
		handles((*Shard).saslAuthenticate),
		handles((*Shard).deleteGroups),
		handles((*Shard).listPartitionReassignments),
		handles((*Shard).offsetDelete),
		handles((*Shard).describeClientQuotas),
		handles((*Shard).alterClientQuotas),
		handles((*Shard).describeUserSCRAMCredentials),
		handles((*Shard).describeQuorum),
		handles((*Shard).describeCluster),
		handles((*Shard).describeProducers),
		handles((*Shard).consumerGroupHeartbeat),
		handles((*Shard).consumerGroupDescribe),
		handles((*Shard).getTelemetrySubscriptions),
		handles((*Shard).pushTelemetry),
		handles((*Shard).listConfigResources),
		handles((*Shard).describeTopicPartitions),
		handles((*Shard).shareGroupDescribe),
		handles((*Shard).addRaftVoter),
		handles((*Shard).removeRaftVoter),
		handles((*Shard).updateRaftVoter),
		handles((*Shard).streamsGroupDescribe),
		handles((*Shard).vote),
		handles((*Shard).beginQuorumEpoch),
		handles((*Shard).endQuorumEpoch),
		handles((*Shard).fetchSnapshot),
		handles((*Shard).envelope),
	}...) {
		table[api.key] = api.handler
	}
	for _, decision := range controller.Decisions() {
		if _, served := wire.Lookup(decision.Key); served && table[decision.Key] == nil {
			table[decision.Key] = (*Shard).forward
		}
	}
	for _, key := range []int16{wire.KeyAlterPartition, wire.KeyBrokerRegistration,
		wire.KeyBrokerHeartbeat, wire.KeyAllocateProducerIDs, wire.KeyControllerRegistration} {
		table[key] = (*Shard).atController
	}
	for key := wire.KeyCreateDelegationToken; key <= wire.KeyDescribeDelegationToken; key++ {
		table[key] = (*Shard).delegationTokens
	}
	return table
}

func transactionHandlers() []handlerEntry {
	return []handlerEntry{
		handles((*Shard).addPartitionsToTxn),
		handles((*Shard).addOffsetsToTxn),
		handles((*Shard).endTxn),
		handles((*Shard).writeTxnMarkers),
		handles((*Shard).txnOffsetCommit),
		handles((*Shard).describeTransactions),
		handles((*Shard).listTransactions),
	}
}

type handlerEntry struct {
	key     int16
	handler handler
}

// handles makes the entry of a method that answers requests of type Q. The body is
// q.body with its own type.
func handles[Q kmsg.Request](
	answer func(s *Shard, t *task.Task, q *request, body Q) kmsg.Response) handlerEntry {
	var body Q // its Key needs no value
	return handlerEntry{body.Key(), func(s *Shard, t *task.Task, q *request) kmsg.Response {
		return answer(s, t, q, q.body.(Q))
	}}
}
