package controller

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
)

// ErrorResponse returns a response that fails a whole request with code, in every error field that
// a client may check. It supports the APIs of the controller and the quorum leader, and returns nil
// for all others.
func ErrorResponse(caller *kafka.Caller, request kmsg.Request, code kafka.ErrorCode,
	message *string) kmsg.Response {
	e := requestError{int16(code), message}
	switch q := request.(type) {
	case *kmsg.CreateTopicsRequest:
		return e.createTopics(q)
	case *kmsg.DeleteTopicsRequest:
		return e.deleteTopics(q)
	case *kmsg.CreatePartitionsRequest:
		return e.createPartitions(q)
	case *kmsg.AlterConfigsRequest:
		return e.configs(q)
	case *kmsg.IncrementalAlterConfigsRequest:
		return e.incrementalConfigs(q)
	case *kmsg.CreateACLsRequest:
		one := []kmsg.CreateACLsResponseResult{{ErrorCode: e.code, ErrorMessage: message}}
		return &kmsg.CreateACLsResponse{Results: slices.Repeat(one, len(q.Creations))}
	case *kmsg.DeleteACLsRequest:
		one := []kmsg.DeleteACLsResponseResult{{ErrorCode: e.code, ErrorMessage: message}}
		return &kmsg.DeleteACLsResponse{Results: slices.Repeat(one, len(q.Filters))}
	case *kmsg.AlterUserSCRAMCredentialsRequest:
		return e.credentials(q)
	case *kmsg.AlterClientQuotasRequest:
		return e.quotas(q)
	case *kmsg.ElectLeadersRequest:
		return e.elections(q)
	case *kmsg.AlterPartitionAssignmentsRequest:
		return e.reassignments(q)
	case *kmsg.ListPartitionReassignmentsRequest:
		return e.reassignmentList(q)
	case *kmsg.CreateDelegationTokenRequest, *kmsg.RenewDelegationTokenRequest,
		*kmsg.ExpireDelegationTokenRequest:
		return RejectTokens(caller, request, code)
	case *kmsg.UpdateFeaturesRequest:
		return &kmsg.UpdateFeaturesResponse{ErrorCode: e.code, ErrorMessage: message}
	case *kmsg.UnregisterBrokerRequest:
		return &kmsg.UnregisterBrokerResponse{ErrorCode: e.code, ErrorMessage: message}
	case *kmsg.UnregisterControllerRequest:
		return &kmsg.UnregisterControllerResponse{ErrorCode: e.code, ErrorMessage: message}
	case *kmsg.DescribeQuorumRequest:
		return &kmsg.DescribeQuorumResponse{ErrorCode: e.code, ErrorMessage: message}
	case *kmsg.AddRaftVoterRequest:
		return &kmsg.AddRaftVoterResponse{ErrorCode: e.code, ErrorMessage: message}
	case *kmsg.RemoveRaftVoterRequest:
		return &kmsg.RemoveRaftVoterResponse{ErrorCode: e.code, ErrorMessage: message}
	}
	return Reject(request, code)
}

// requestError builds the responses that repeat an error for each entry of the request.
type requestError struct {
	code    int16
	message *string
}

func (e requestError) createTopics(q *kmsg.CreateTopicsRequest) kmsg.Response {
	r := kmsg.NewPtrCreateTopicsResponse()
	for _, t := range q.Topics {
		one := kmsg.NewCreateTopicsResponseTopic()
		one.Topic, one.ErrorCode, one.ErrorMessage = t.Topic, e.code, e.message
		r.Topics = append(r.Topics, one)
	}
	return r
}

func (e requestError) deleteTopics(q *kmsg.DeleteTopicsRequest) kmsg.Response {
	r := kmsg.NewPtrDeleteTopicsResponse()
	for _, name := range q.TopicNames {
		r.Topics = append(r.Topics,
			kmsg.DeleteTopicsResponseTopic{Topic: &name, ErrorCode: e.code, ErrorMessage: e.message})
	}
	for _, t := range q.Topics {
		r.Topics = append(r.Topics, kmsg.DeleteTopicsResponseTopic{Topic: t.Topic, TopicID: t.TopicID,
			ErrorCode: e.code, ErrorMessage: e.message})
	}
	return r
}

func (e requestError) createPartitions(q *kmsg.CreatePartitionsRequest) kmsg.Response {
	r := kmsg.NewPtrCreatePartitionsResponse()
	for _, t := range q.Topics {
		r.Topics = append(r.Topics,
			kmsg.CreatePartitionsResponseTopic{Topic: t.Topic, ErrorCode: e.code, ErrorMessage: e.message})
	}
	return r
}

func (e requestError) configs(q *kmsg.AlterConfigsRequest) kmsg.Response {
	r := kmsg.NewPtrAlterConfigsResponse()
	for _, one := range q.Resources {
		r.Resources = append(r.Resources, kmsg.AlterConfigsResponseResource{
			ResourceType: one.ResourceType, ResourceName: one.ResourceName,
			ErrorCode: e.code, ErrorMessage: e.message})
	}
	return r
}

func (e requestError) incrementalConfigs(q *kmsg.IncrementalAlterConfigsRequest) kmsg.Response {
	r := kmsg.NewPtrIncrementalAlterConfigsResponse()
	for _, one := range q.Resources {
		r.Resources = append(r.Resources, kmsg.IncrementalAlterConfigsResponseResource{
			ResourceType: one.ResourceType, ResourceName: one.ResourceName,
			ErrorCode: e.code, ErrorMessage: e.message})
	}
	return r
}

func (e requestError) credentials(q *kmsg.AlterUserSCRAMCredentialsRequest) kmsg.Response {
	var users []string
	for _, one := range q.Deletions {
		users = append(users, one.Name)
	}
	for _, one := range q.Upsertions {
		users = append(users, one.Name)
	}
	r := kmsg.NewPtrAlterUserSCRAMCredentialsResponse()
	seen := map[string]bool{}
	for _, user := range users {
		if seen[user] {
			continue
		}
		seen[user] = true
		r.Results = append(r.Results, kmsg.AlterUserSCRAMCredentialsResponseResult{User: user,
			ErrorCode: e.code, ErrorMessage: e.message})
	}
	return r
}

func (e requestError) quotas(q *kmsg.AlterClientQuotasRequest) kmsg.Response {
	r := kmsg.NewPtrAlterClientQuotasResponse()
	for _, requested := range q.Entries {
		entry := kmsg.AlterClientQuotasResponseEntry{ErrorCode: e.code, ErrorMessage: e.message}
		for _, part := range requested.Entity {
			entry.Entity = append(entry.Entity,
				kmsg.AlterClientQuotasResponseEntryEntity{Type: part.Type, Name: part.Name})
		}
		r.Entries = append(r.Entries, entry)
	}
	return r
}

func (e requestError) elections(q *kmsg.ElectLeadersRequest) kmsg.Response {
	r := kmsg.NewPtrElectLeadersResponse()
	r.ErrorCode = e.code
	for _, t := range q.Topics {
		topic := kmsg.ElectLeadersResponseTopic{Topic: t.Topic}
		for _, p := range t.Partitions {
			one := kmsg.NewElectLeadersResponseTopicPartition()
			one.Partition, one.ErrorCode, one.ErrorMessage = p, e.code, e.message
			topic.Partitions = append(topic.Partitions, one)
		}
		r.Topics = append(r.Topics, topic)
	}
	return r
}

func (e requestError) reassignments(q *kmsg.AlterPartitionAssignmentsRequest) kmsg.Response {
	r := kmsg.NewPtrAlterPartitionAssignmentsResponse()
	r.ErrorCode, r.ErrorMessage = e.code, e.message
	for _, t := range q.Topics {
		topic := kmsg.AlterPartitionAssignmentsResponseTopic{Topic: t.Topic}
		for _, p := range t.Partitions {
			one := kmsg.NewAlterPartitionAssignmentsResponseTopicPartition()
			one.Partition, one.ErrorCode, one.ErrorMessage = p.Partition, e.code, e.message
			topic.Partitions = append(topic.Partitions, one)
		}
		r.Topics = append(r.Topics, topic)
	}
	return r
}

func (e requestError) reassignmentList(q *kmsg.ListPartitionReassignmentsRequest) kmsg.Response {
	r := kmsg.NewPtrListPartitionReassignmentsResponse()
	r.ErrorCode, r.ErrorMessage = e.code, e.message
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
