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
	case *kmsg.UpdateFeaturesResponse:
		r.ErrorCode, r.ErrorMessage = clusterDenied, needs
	case *kmsg.UnregisterBrokerResponse:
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
		return refuseEntries(q, needs)
	}
	return response
}

// refuseEntries is refuseCluster for answers that have the error in each entry.
func refuseEntries(request kmsg.Request, needs *string) kmsg.Response {
	switch q := request.(type) {
	case *kmsg.CreateACLsRequest:
		one := []kmsg.CreateACLsResponseResult{{ErrorCode: clusterDenied, ErrorMessage: needs}}
		return &kmsg.CreateACLsResponse{Results: slices.Repeat(one, len(q.Creations))}
	case *kmsg.DeleteACLsRequest:
		one := []kmsg.DeleteACLsResponseResult{{ErrorCode: clusterDenied, ErrorMessage: needs}}
		return &kmsg.DeleteACLsResponse{Results: slices.Repeat(one, len(q.Filters))}
	case *kmsg.DescribeUserSCRAMCredentialsRequest:
		one := []kmsg.DescribeUserSCRAMCredentialsResponseResult{{ErrorCode: clusterDenied}}
		return &kmsg.DescribeUserSCRAMCredentialsResponse{ErrorCode: clusterDenied,
			Results: slices.Repeat(one, len(q.Users))}
	case *kmsg.AlterUserSCRAMCredentialsRequest:
		return refuseCredentials(q, needs)
	case *kmsg.AlterClientQuotasRequest:
		return refuseQuotas(q)
	case *kmsg.WriteTxnMarkersRequest:
		return refuseMarkers(q)
	case *kmsg.AlterReplicaLogDirsRequest:
		return refuseLogDirs(q)
	case *kmsg.ElectLeadersRequest:
		return refuseElections(q, needs)
	case *kmsg.AlterPartitionAssignmentsRequest:
		return refuseReassignments(q, needs)
	case *kmsg.ListPartitionReassignmentsRequest:
		return refuseReassignmentList(q, needs)
	}
	return controller.Refuse(request, kafka.ErrClusterAuthorizationFailed)
}

func refuseCredentials(q *kmsg.AlterUserSCRAMCredentialsRequest, needs *string) kmsg.Response {
	var users []string
	for _, one := range q.Deletions {
		users = append(users, one.Name)
	}
	for _, one := range q.Upsertions {
		users = append(users, one.Name)
	}
	r := kmsg.NewPtrAlterUserSCRAMCredentialsResponse()
	for _, user := range distinct(users) {
		r.Results = append(r.Results, kmsg.AlterUserSCRAMCredentialsResponseResult{User: user,
			ErrorCode: clusterDenied, ErrorMessage: needs})
	}
	return r
}

func refuseQuotas(q *kmsg.AlterClientQuotasRequest) kmsg.Response {
	r, message := kmsg.NewPtrAlterClientQuotasResponse(), sentence(clusterDenied)
	for _, asked := range q.Entries {
		entry := kmsg.AlterClientQuotasResponseEntry{ErrorCode: clusterDenied, ErrorMessage: message}
		for _, e := range asked.Entity {
			entry.Entity = append(entry.Entity,
				kmsg.AlterClientQuotasResponseEntryEntity{Type: e.Type, Name: e.Name})
		}
		r.Entries = append(r.Entries, entry)
	}
	return r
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

func refuseElections(q *kmsg.ElectLeadersRequest, needs *string) kmsg.Response {
	r := kmsg.NewPtrElectLeadersResponse()
	r.ErrorCode = clusterDenied
	for _, t := range q.Topics {
		topic := kmsg.ElectLeadersResponseTopic{Topic: t.Topic}
		for _, p := range t.Partitions {
			one := kmsg.NewElectLeadersResponseTopicPartition()
			one.Partition, one.ErrorCode, one.ErrorMessage = p, clusterDenied, needs
			topic.Partitions = append(topic.Partitions, one)
		}
		r.Topics = append(r.Topics, topic)
	}
	return r
}

func refuseReassignments(q *kmsg.AlterPartitionAssignmentsRequest, needs *string) kmsg.Response {
	r := kmsg.NewPtrAlterPartitionAssignmentsResponse()
	r.ErrorCode, r.ErrorMessage = clusterDenied, needs
	for _, t := range q.Topics {
		topic := kmsg.AlterPartitionAssignmentsResponseTopic{Topic: t.Topic}
		for _, p := range t.Partitions {
			one := kmsg.NewAlterPartitionAssignmentsResponseTopicPartition()
			one.Partition, one.ErrorCode, one.ErrorMessage = p.Partition, clusterDenied, needs
			topic.Partitions = append(topic.Partitions, one)
		}
		r.Topics = append(r.Topics, topic)
	}
	return r
}

func refuseReassignmentList(q *kmsg.ListPartitionReassignmentsRequest,
	needs *string) kmsg.Response {
	r := kmsg.NewPtrListPartitionReassignmentsResponse()
	r.ErrorCode, r.ErrorMessage = clusterDenied, needs
	for _, t := range q.Topics {
		topic := kmsg.ListPartitionReassignmentsResponseTopic{Topic: t.Topic}
		for _, p := range t.Partitions {
			one := kmsg.NewListPartitionReassignmentsResponseTopicPartition()
			one.Partition = p
			topic.Partitions = append(topic.Partitions, one)
		}
		r.Topics = append(r.Topics, topic)
	}
	return r
}
