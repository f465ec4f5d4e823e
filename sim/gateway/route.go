package gateway

import (
	"cmp"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/gateway"
	"odradek/core/env"
	"odradek/core/task"
)

// The key types of FindCoordinator.
const (
	groupKey       = 0
	transactionKey = 1
)

// partitionsInFlightMax limits the connections that one request to several leaders uses.
const partitionsInFlightMax = 4

// versionOf returns the version in which Send encodes a request.
func versionOf(q kmsg.Request) int16 {
	switch kmsg.Key(q.Key()) {
	case kmsg.DeleteRecords:
		return 2
	case kmsg.CreatePartitions:
		return 3
	case kmsg.DescribeConfigs, kmsg.OffsetForLeaderEpoch, kmsg.Heartbeat, kmsg.LeaveGroup:
		return 4
	case kmsg.DescribeGroups, kmsg.SyncGroup, kmsg.InitProducerID, kmsg.TxnOffsetCommit, kmsg.EndTxn:
		return 5
	case kmsg.DeleteTopics:
		return 6
	case kmsg.CreateTopics, kmsg.ListOffsets, kmsg.OffsetFetch:
		return 7
	case kmsg.OffsetCommit:
		return 8
	case kmsg.JoinGroup:
		return 9
	case kmsg.Metadata:
		return 12
	}
	panic("sim/gateway: add a version and a route for " + kmsg.NameForKey(q.Key()))
}

// route makes one attempt to send a request to the brokers that its type requires.
func (t *transport) route(q kmsg.Request) (kmsg.Response, error) {
	r := &t.gateway.router
	switch q := q.(type) {
	case *kmsg.MetadataRequest:
		return r.metadata(t, q)
	case *kmsg.ListOffsetsRequest:
		return t.listOffsets(q)
	case *kmsg.DeleteRecordsRequest:
		return t.deleteRecords(q)
	case *kmsg.OffsetForLeaderEpochRequest:
		return t.epochEnd(q)
	}
	key, ok := coordinatorOf(q)
	if !ok {
		return call[kmsg.Response](t, r.anyBroker(), q)
	}
	to, err := r.coordinator(t, key)
	if err != nil {
		return nil, err
	}
	response, err := call[kmsg.Response](t, to, q)
	if err != nil || wrongCoordinator(response) {
		delete(r.coordinators, key)
	}
	return response, err
}

// coordinatorOf returns the key of a request's coordinator, if it has one.
func coordinatorOf(q kmsg.Request) (key coordinatorKey, ok bool) {
	switch q := q.(type) {
	case *kmsg.DescribeGroupsRequest:
		return coordinatorKey{groupKey, q.Groups[0]}, true
	case *kmsg.JoinGroupRequest:
		return coordinatorKey{groupKey, q.Group}, true
	case *kmsg.SyncGroupRequest:
		return coordinatorKey{groupKey, q.Group}, true
	case *kmsg.HeartbeatRequest:
		return coordinatorKey{groupKey, q.Group}, true
	case *kmsg.LeaveGroupRequest:
		return coordinatorKey{groupKey, q.Group}, true
	case *kmsg.OffsetFetchRequest:
		return coordinatorKey{groupKey, q.Group}, true
	case *kmsg.OffsetCommitRequest:
		return coordinatorKey{groupKey, q.Group}, true
	case *kmsg.TxnOffsetCommitRequest:
		return coordinatorKey{groupKey, q.Group}, true
	case *kmsg.EndTxnRequest:
		return coordinatorKey{transactionKey, q.TransactionalID}, true
	case *kmsg.InitProducerIDRequest:
		if q.TransactionalID != nil {
			return coordinatorKey{transactionKey, *q.TransactionalID}, true
		}
	}
	return coordinatorKey{}, false
}

// wrongCoordinator reports whether a response calls for a new lookup of the coordinator.
func wrongCoordinator(response kmsg.Response) bool {
	var code int16
	switch r := response.(type) {
	case *kmsg.DescribeGroupsResponse:
		code = r.Groups[0].ErrorCode
	case *kmsg.JoinGroupResponse:
		code = r.ErrorCode
	case *kmsg.SyncGroupResponse:
		code = r.ErrorCode
	case *kmsg.HeartbeatResponse:
		code = r.ErrorCode
	case *kmsg.LeaveGroupResponse:
		code = r.ErrorCode
	case *kmsg.OffsetFetchResponse:
		code = r.ErrorCode
	case *kmsg.OffsetCommitResponse:
		code = r.Topics[0].Partitions[0].ErrorCode
	case *kmsg.TxnOffsetCommitResponse:
		code = r.Topics[0].Partitions[0].ErrorCode
	case *kmsg.EndTxnResponse:
		code = r.ErrorCode
	case *kmsg.InitProducerIDResponse:
		code = r.ErrorCode
	}
	return code == kerr.NotCoordinator.Code || code == kerr.CoordinatorNotAvailable.Code ||
		code == kerr.CoordinatorLoadInProgress.Code
}

// part is the request for one partition of a larger request.
type part struct {
	gateway.TopicPartition
	request kmsg.Request
}

func newPart(topic string, partition int32, request kmsg.Request) part {
	return part{gateway.TopicPartition{Topic: topic, Partition: partition}, request}
}

// callLeaders sends the parts to their leaders, concurrently. It passes each response to merge,
// which returns the partition's error code.
func callLeaders[R kmsg.Response](t *transport, parts []part, merge func(R) int16) (first error) {
	r := &t.gateway.router
	leaders := make([]env.Address, len(parts))
	for i, p := range parts {
		to, err := r.reportedLeader(t, p.TopicPartition)
		if err != nil {
			return r.check(p.TopicPartition, err)
		}
		leaders[i] = to
	}
	task.Each(t.task, "request", len(parts), partitionsInFlightMax, func(own *task.Task, i int) {
		p := parts[i]
		response, err := call[R](t.in(own), leaders[i], p.request)
		if err != nil {
			first = cmp.Or(first, r.check(p.TopicPartition, err))
		} else if merge(response) != 0 {
			r.invalidate(p.TopicPartition)
		}
	})
	return first
}

func (t *transport) listOffsets(q *kmsg.ListOffsetsRequest) (kmsg.Response, error) {
	var parts []part
	for _, topic := range q.Topics {
		for i, p := range topic.Partitions {
			one := *q
			one.Topics = []kmsg.ListOffsetsRequestTopic{
				{Topic: topic.Topic, Partitions: topic.Partitions[i : i+1]}}
			parts = append(parts, newPart(topic.Topic, p.Partition, &one))
		}
	}
	merged := new(kmsg.ListOffsetsResponse)
	return merged, callLeaders(t, parts, func(r *kmsg.ListOffsetsResponse) int16 {
		merged.Topics = append(merged.Topics, r.Topics...)
		return r.Topics[0].Partitions[0].ErrorCode
	})
}

func (t *transport) deleteRecords(q *kmsg.DeleteRecordsRequest) (kmsg.Response, error) {
	var parts []part
	for _, topic := range q.Topics {
		for i, p := range topic.Partitions {
			one := *q
			one.Topics = []kmsg.DeleteRecordsRequestTopic{
				{Topic: topic.Topic, Partitions: topic.Partitions[i : i+1]}}
			parts = append(parts, newPart(topic.Topic, p.Partition, &one))
		}
	}
	merged := new(kmsg.DeleteRecordsResponse)
	return merged, callLeaders(t, parts, func(r *kmsg.DeleteRecordsResponse) int16 {
		merged.Topics = append(merged.Topics, r.Topics...)
		return r.Topics[0].Partitions[0].ErrorCode
	})
}

// epochEnd sends a request for one partition.
func (t *transport) epochEnd(q *kmsg.OffsetForLeaderEpochRequest) (kmsg.Response, error) {
	parts := []part{newPart(q.Topics[0].Topic, q.Topics[0].Partitions[0].Partition, q)}
	merged := new(kmsg.OffsetForLeaderEpochResponse)
	return merged, callLeaders(t, parts, func(r *kmsg.OffsetForLeaderEpochResponse) int16 {
		merged.Topics = r.Topics
		return r.Topics[0].Partitions[0].ErrorCode
	})
}
