package authorize

import (
	"fmt"
	"slices"

	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/wire"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// refuseCluster is the answer to a caller who lacks the API's right to the cluster. Which parts of
// it have the error, and which a message, is as in Kafka.
func (g *Guard) refuseCluster(q kmsg.Request) kmsg.Response {
	api, _ := wire.Lookup(g.key)
	needs := kmsg.StringPtr(fmt.Sprintf("Request %s needs %s permission.", api.Name, g.rights.Cluster))
	response := q.ResponseKind()
	switch r := response.(type) {
	case *kmsg.DescribeACLsResponse:
		r.ErrorCode, r.ErrorMessage = clusterDenied, needs
	case *kmsg.DescribeClusterResponse:
		r.ErrorCode, r.ErrorMessage = clusterDenied, needs
	case *kmsg.DescribeQuorumResponse:
		r.ErrorCode, r.ErrorMessage = clusterDenied, sentence(clusterDenied)
	case *kmsg.AddRaftVoterResponse:
		r.ErrorCode, r.ErrorMessage = clusterDenied, sentence(clusterDenied)
	case *kmsg.RemoveRaftVoterResponse:
		r.ErrorCode, r.ErrorMessage = clusterDenied, sentence(clusterDenied)
	case *kmsg.ControllerRegistrationResponse:
		r.ErrorCode, r.ErrorMessage = clusterDenied, sentence(clusterDenied)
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
		return g.refuseEntries(q, needs)
	}
	return response
}

// refuseEntries is refuseCluster for responses with an error per entry, and the controller's.
func (g *Guard) refuseEntries(request kmsg.Request, needs *string) kmsg.Response {
	switch q := request.(type) {
	case *kmsg.DescribeUserSCRAMCredentialsRequest:
		one := []kmsg.DescribeUserSCRAMCredentialsResponseResult{{ErrorCode: clusterDenied}}
		return &kmsg.DescribeUserSCRAMCredentialsResponse{ErrorCode: clusterDenied,
			Results: slices.Repeat(one, len(q.Users))}
	case *kmsg.AlterClientQuotasRequest:
		needs = sentence(clusterDenied)
	case *kmsg.WriteTxnMarkersRequest:
		return refuseMarkers(q)
	case *kmsg.AlterReplicaLogDirsRequest:
		return refuseLogDirs(q)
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
	return controller.ErrorResponse(g.Caller, request, kafka.ErrClusterAuthorizationFailed, needs)
}

func refuseMarkers(q *kmsg.WriteTxnMarkersRequest) kmsg.Response {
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

func refuseLogDirs(q *kmsg.AlterReplicaLogDirsRequest) kmsg.Response {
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
