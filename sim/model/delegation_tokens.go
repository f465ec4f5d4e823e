package model

import (
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Delegation tokens (KIP-48) require an authenticated client. The model's client is anonymous, so
// every token request fails.

// noTime is the timestamp in error responses.
const noTime = -1

func (k *Kafka) createDelegationToken(q *kmsg.CreateDelegationTokenRequest) kmsg.Response {
	response := kmsg.NewPtrCreateDelegationTokenResponse()
	response.ErrorCode = int16(kafka.ErrDelegationTokenRequestNotAllowed)
	response.PrincipalType, response.PrincipalName = "User", "ANONYMOUS"
	if kind, name := q.OwnerPrincipalType, q.OwnerPrincipalName; q.Version >= 3 && kind != nil &&
		name != nil && *name != "" {
		// Even an error response names the requested owner.
		response.PrincipalType, response.PrincipalName = *kind, *name
	}
	response.TokenRequesterPrincipalType, response.TokenRequesterPrincipalName = "User", "ANONYMOUS"
	response.IssueTimestamp, response.ExpiryTimestamp, response.MaxTimestamp = noTime, noTime, noTime
	return response
}

func (k *Kafka) renewDelegationToken() kmsg.Response {
	response := kmsg.NewPtrRenewDelegationTokenResponse()
	response.ErrorCode = int16(kafka.ErrDelegationTokenRequestNotAllowed)
	response.ExpiryTimestamp = noTime
	return response
}

func (k *Kafka) expireDelegationToken() kmsg.Response {
	response := kmsg.NewPtrExpireDelegationTokenResponse()
	response.ErrorCode = int16(kafka.ErrDelegationTokenRequestNotAllowed)
	response.ExpiryTimestamp = noTime
	return response
}

func (k *Kafka) describeDelegationToken() kmsg.Response {
	response := kmsg.NewPtrDescribeDelegationTokenResponse()
	response.ErrorCode = int16(kafka.ErrDelegationTokenRequestNotAllowed)
	return response
}
