package model

import (
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// The modelled broker has no authorizer, so every ACL request fails with SECURITY_DISABLED, valid
// or not.

const noAuthorizer = "No Authorizer is configured."

func (k *Kafka) describeACLs() kmsg.Response {
	response := kmsg.NewPtrDescribeACLsResponse()
	response.ErrorCode, response.ErrorMessage = errorf(kafka.ErrSecurityDisabled,
		"No Authorizer is configured on the broker").fields()
	return response
}

func (k *Kafka) createACLs(q *kmsg.CreateACLsRequest) kmsg.Response {
	response := kmsg.NewPtrCreateACLsResponse()
	for range q.Creations {
		one := kmsg.NewCreateACLsResponseResult()
		one.ErrorCode, one.ErrorMessage = errorf(kafka.ErrSecurityDisabled, noAuthorizer).fields()
		response.Results = append(response.Results, one)
	}
	return response
}

func (k *Kafka) deleteACLs(q *kmsg.DeleteACLsRequest) kmsg.Response {
	response := kmsg.NewPtrDeleteACLsResponse()
	for range q.Filters {
		one := kmsg.NewDeleteACLsResponseResult()
		one.ErrorCode, one.ErrorMessage = errorf(kafka.ErrSecurityDisabled, noAuthorizer).fields()
		response.Results = append(response.Results, one)
	}
	return response
}
