package group

import (
	"odradek/core/coordinator/group/offset"
	"odradek/core/coordinator/group/streams"
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Reject returns the response for a request that fails as a whole, such as with NOT_COORDINATOR,
// COORDINATOR_LOAD_IN_PROGRESS or a code from WriteError. The position of the error code depends on
// the API.
//
// For a Heartbeat, COORDINATOR_LOAD_IN_PROGRESS is replaced by success, so that the member keeps
// running while the coordinator loads.
func Reject(q kmsg.Request, code kafka.ErrorCode) kmsg.Response {
	response := errorResponse(q, code)
	response.SetVersion(q.GetVersion())
	return response
}

// TooLargeMessage is the error message for records that exceed a batch.
const TooLargeMessage = "The group's state exceeds max.message.bytes of " +
	kafka.ConsumerOffsetsTopic + ". Raise that topic config."

// RejectWrite is Reject for an error of the coordinator's partition; see WriteError.
func RejectWrite(q kmsg.Request, code kafka.ErrorCode) kmsg.Response {
	response := Reject(q, WriteError(q, code))
	if code == kafka.ErrMessageTooLarge {
		return withMessage(response, TooLargeMessage)
	}
	return response
}

// withMessage sets the error message of a response, if its API has one.
func withMessage(response kmsg.Response, message string) kmsg.Response {
	switch r := response.(type) {
	case *kmsg.ConsumerGroupHeartbeatResponse:
		r.ErrorMessage = &message
	case *kmsg.ShareGroupHeartbeatResponse:
		r.ErrorMessage = &message
	case *kmsg.StreamsGroupHeartbeatResponse:
		r.ErrorMessage = &message
	}
	return response
}

func errorResponse(q kmsg.Request, code kafka.ErrorCode) kmsg.Response {
	switch q := q.(type) {
	case *kmsg.JoinGroupRequest:
		response := kmsg.NewPtrJoinGroupResponse()
		response.ErrorCode, response.MemberID = int16(code), q.MemberID
		return response
	case *kmsg.SyncGroupRequest:
		response := kmsg.NewPtrSyncGroupResponse()
		response.ErrorCode = int16(code)
		return response
	case *kmsg.HeartbeatRequest:
		response := kmsg.NewPtrHeartbeatResponse()
		if code != kafka.ErrCoordinatorLoadInProgress {
			response.ErrorCode = int16(code)
		}
		return response
	case *kmsg.LeaveGroupRequest:
		response := kmsg.NewPtrLeaveGroupResponse()
		response.ErrorCode = int16(code)
		return response
	case *kmsg.OffsetCommitRequest:
		return commitError(q, code)
	case *kmsg.TxnOffsetCommitRequest:
		return toTxnResponse(commitError(toOffsetCommit(q), code), q.Version)
	case *kmsg.OffsetFetchRequest:
		return fetchError(q, code)
	case *kmsg.DescribeGroupsRequest:
		return describeError(q, code)
	case *kmsg.DeleteGroupsRequest:
		return deleteError(q, code)
	case *kmsg.ConsumerGroupDescribeRequest:
		return consumerDescribeError(q, code)
	case *kmsg.ShareGroupDescribeRequest:
		return shareDescribeError(q, code)
	case *kmsg.StreamsGroupHeartbeatRequest:
		return (&streams.Rejection{Code: code}).Response()
	case *kmsg.StreamsGroupDescribeRequest:
		return streamsDescribeError(q, code)
	case *kmsg.StreamsGroupTopologyDescriptionUpdateRequest:
		return (&streams.Rejection{Code: code}).UpdateResponse()
	}
	return topLevelError(q, code)
}

// topLevelError returns the response for APIs with a single top-level error code.
func topLevelError(q kmsg.Request, code kafka.ErrorCode) kmsg.Response {
	switch response := q.ResponseKind().(type) {
	case *kmsg.ListGroupsResponse:
		response.ErrorCode = int16(code)
		return response
	case *kmsg.OffsetDeleteResponse:
		response.ErrorCode = int16(code)
		return response
	case *kmsg.ConsumerGroupHeartbeatResponse:
		response.ErrorCode = int16(code)
		return response
	case *kmsg.ShareGroupHeartbeatResponse:
		response.ErrorCode = int16(code)
		return response
	default:
		return response
	}
}

func commitError(q *kmsg.OffsetCommitRequest, code kafka.ErrorCode) *kmsg.OffsetCommitResponse {
	response := kmsg.NewPtrOffsetCommitResponse()
	for i := range q.Topics {
		t := &q.Topics[i]
		topic := kmsg.NewOffsetCommitResponseTopic()
		topic.Topic, topic.TopicID = t.Topic, t.TopicID
		for _, p := range t.Partitions {
			partition := kmsg.NewOffsetCommitResponseTopicPartition()
			partition.Partition, partition.ErrorCode = p.Partition, int16(code)
			topic.Partitions = append(topic.Partitions, partition)
		}
		response.Topics = append(response.Topics, topic)
	}
	return response
}

func fetchError(q *kmsg.OffsetFetchRequest, code kafka.ErrorCode) kmsg.Response {
	var groups []kmsg.OffsetFetchResponseGroup
	fetches := offset.Fetches(q)
	for i := range fetches {
		groups = append(groups, offset.RejectFetch(q.Version, &fetches[i], code))
	}
	return offset.FetchResponse(q.Version, groups)
}

func describeError(q *kmsg.DescribeGroupsRequest, code kafka.ErrorCode) kmsg.Response {
	response := kmsg.NewPtrDescribeGroupsResponse()
	for _, id := range q.Groups {
		group := kmsg.NewDescribeGroupsResponseGroup()
		group.Group, group.ErrorCode = id, int16(code)
		response.Groups = append(response.Groups, group)
	}
	return response
}

func consumerDescribeError(q *kmsg.ConsumerGroupDescribeRequest,
	code kafka.ErrorCode) kmsg.Response {
	response := kmsg.NewPtrConsumerGroupDescribeResponse()
	for _, id := range q.Groups {
		group := kmsg.NewConsumerGroupDescribeResponseGroup()
		group.Group, group.ErrorCode = id, int16(code)
		response.Groups = append(response.Groups, group)
	}
	return response
}

func shareDescribeError(q *kmsg.ShareGroupDescribeRequest, code kafka.ErrorCode) kmsg.Response {
	response := kmsg.NewPtrShareGroupDescribeResponse()
	for _, id := range q.GroupIDs {
		group := kmsg.NewShareGroupDescribeResponseGroup()
		group.GroupID, group.ErrorCode = id, int16(code)
		response.Groups = append(response.Groups, group)
	}
	return response
}

func streamsDescribeError(q *kmsg.StreamsGroupDescribeRequest,
	code kafka.ErrorCode) kmsg.Response {
	response := kmsg.NewPtrStreamsGroupDescribeResponse()
	for _, id := range q.Groups {
		group := kmsg.NewStreamsGroupDescribeResponseGroup()
		group.Group, group.ErrorCode = id, int16(code)
		response.Groups = append(response.Groups, group)
	}
	return response
}

func deleteError(q *kmsg.DeleteGroupsRequest, code kafka.ErrorCode) kmsg.Response {
	response := kmsg.NewPtrDeleteGroupsResponse()
	for _, id := range q.Groups {
		group := kmsg.NewDeleteGroupsResponseGroup()
		group.Group, group.ErrorCode = id, int16(code)
		response.Groups = append(response.Groups, group)
	}
	return response
}

// WriteError maps a partition's write error to a coordinator error, which group clients understand.
// OffsetFetch gets NOT_COORDINATOR instead of COORDINATOR_NOT_AVAILABLE, which old consumers do not
// expect from that API.
func WriteError(q kmsg.Request, code kafka.ErrorCode) kafka.ErrorCode {
	switch code {
	case kafka.ErrUnknownTopicOrPartition, kafka.ErrNotEnoughReplicas, kafka.ErrRequestTimedOut:
		if _, fetch := q.(*kmsg.OffsetFetchRequest); fetch {
			return kafka.ErrNotCoordinator
		}
		return kafka.ErrCoordinatorNotAvailable
	case kafka.ErrNotLeaderOrFollower, kafka.ErrKafkaStorageError:
		return kafka.ErrNotCoordinator
	case kafka.ErrMessageTooLarge, kafka.ErrRecordListTooLarge, kafka.ErrInvalidFetchSize:
		return kafka.ErrUnknownServerError
	}
	return code
}
