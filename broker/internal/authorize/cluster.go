package authorize

import (
	"fmt"
	"slices"

	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/wire"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// denyCluster returns the response for a caller that lacks the API's cluster permission. It sets
// the same error codes and messages as Kafka.
func (g *Guard) denyCluster(q kmsg.Request) kmsg.Response {
	api, _ := wire.Lookup(g.key)
	message := kmsg.StringPtr(
		fmt.Sprintf("Request %s needs %s permission.", api.Name, g.permissions.Cluster))
	response := q.ResponseKind()
	switch r := response.(type) {
	case *kmsg.DescribeACLsResponse:
		r.ErrorCode, r.ErrorMessage = clusterDenied, message
	case *kmsg.DescribeClusterResponse:
		r.ErrorCode, r.ErrorMessage = clusterDenied, message
	case *kmsg.DescribeQuorumResponse:
		r.ErrorCode, r.ErrorMessage = clusterDenied, errorMessage(clusterDenied)
	case *kmsg.AddRaftVoterResponse:
		r.ErrorCode, r.ErrorMessage = clusterDenied, errorMessage(clusterDenied)
	case *kmsg.RemoveRaftVoterResponse:
		r.ErrorCode, r.ErrorMessage = clusterDenied, errorMessage(clusterDenied)
	case *kmsg.ControllerRegistrationResponse:
		r.ErrorCode, r.ErrorMessage = clusterDenied, errorMessage(clusterDenied)
	case *kmsg.DescribeLogDirsResponse:
		r.ErrorCode = clusterDenied
	case *kmsg.DescribeClientQuotasResponse:
		r.ErrorCode = clusterDenied
	case *kmsg.ListConfigResourcesResponse:
		r.ErrorCode = clusterDenied
	case *kmsg.VoteResponse:
		r.ErrorCode = clusterDenied
	case *kmsg.BeginQuorumEpochResponse:
		r.ErrorCode = clusterDenied
	case *kmsg.EndQuorumEpochResponse:
		r.ErrorCode = clusterDenied
	case *kmsg.FetchSnapshotResponse:
		r.ErrorCode = clusterDenied
	case *kmsg.EnvelopeResponse:
		r.ErrorCode = clusterDenied
	case *kmsg.UpdateRaftVoterResponse:
		r.ErrorCode = clusterDenied
	default:
		return g.denyEntries(q, message)
	}
	return response
}

// denyEntries handles the remaining cases of denyCluster: controller APIs, and responses with an
// error code per entry.
func (g *Guard) denyEntries(request kmsg.Request, message *string) kmsg.Response {
	switch q := request.(type) {
	case *kmsg.DescribeUserSCRAMCredentialsRequest:
		result := []kmsg.DescribeUserSCRAMCredentialsResponseResult{{ErrorCode: clusterDenied}}
		return &kmsg.DescribeUserSCRAMCredentialsResponse{ErrorCode: clusterDenied,
			Results: slices.Repeat(result, len(q.Users))}
	case *kmsg.AlterClientQuotasRequest:
		message = errorMessage(clusterDenied)
	case *kmsg.WriteTxnMarkersRequest:
		return denyMarkers(q)
	case *kmsg.AlterReplicaLogDirsRequest:
		return denyLogDirs(q)
	case *kmsg.InitializeShareGroupStateRequest:
		return denyInitializeState(q)
	case *kmsg.ReadShareGroupStateRequest:
		return denyReadState(q)
	case *kmsg.WriteShareGroupStateRequest:
		return denyWriteState(q)
	case *kmsg.DeleteShareGroupStateRequest:
		return denyDeleteState(q)
	case *kmsg.ReadShareGroupStateSummaryRequest:
		return denyReadStateSummary(q)
	}
	return controller.ErrorResponse(g.Caller, request, kafka.ErrClusterAuthorizationFailed, message)
}

func denyMarkers(q *kmsg.WriteTxnMarkersRequest) kmsg.Response {
	r := kmsg.NewPtrWriteTxnMarkersResponse()
	for _, m := range q.Markers {
		marker := kmsg.WriteTxnMarkersResponseMarker{ProducerID: m.ProducerID}
		for _, t := range m.Topics {
			topic := kmsg.WriteTxnMarkersResponseMarkerTopic{Topic: t.Topic}
			for _, p := range t.Partitions {
				topic.Partitions = append(topic.Partitions,
					kmsg.WriteTxnMarkersResponseMarkerTopicPartition{Partition: p, ErrorCode: clusterDenied})
			}
			marker.Topics = append(marker.Topics, topic)
		}
		r.Markers = append(r.Markers, marker)
	}
	return r
}

func denyLogDirs(q *kmsg.AlterReplicaLogDirsRequest) kmsg.Response {
	r := kmsg.NewPtrAlterReplicaLogDirsResponse()
	for _, dir := range q.Dirs {
		for _, t := range dir.Topics {
			topic := kmsg.AlterReplicaLogDirsResponseTopic{Topic: t.Topic}
			for _, p := range t.Partitions {
				topic.Partitions = append(topic.Partitions,
					kmsg.AlterReplicaLogDirsResponseTopicPartition{Partition: p, ErrorCode: clusterDenied})
			}
			r.Topics = append(r.Topics, topic)
		}
	}
	return r
}
