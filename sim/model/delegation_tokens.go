package model

import (
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// A delegation token stands for somebody who has proven who he is. Nobody has here, so nothing that
// is about tokens is allowed. Source: KIP-48.

// noTime is the time of what never happens.
const noTime = -1

func (k *Kafka) createDelegationToken(q *kmsg.CreateDelegationTokenRequest) kmsg.Response {
	answer := kmsg.NewPtrCreateDelegationTokenResponse()
	answer.ErrorCode = int16(kafka.ErrDelegationTokenRequestNotAllowed)
	answer.PrincipalType, answer.PrincipalName = "User", "ANONYMOUS"
	if kind, name := q.OwnerPrincipalType, q.OwnerPrincipalName; q.Version >= 3 && kind != nil &&
		name != nil && *name != "" {
		answer.PrincipalType, answer.PrincipalName = *kind, *name // a refusal names the owner, too
	}
	answer.TokenRequesterPrincipalType, answer.TokenRequesterPrincipalName = "User", "ANONYMOUS"
	answer.IssueTimestamp, answer.ExpiryTimestamp, answer.MaxTimestamp = noTime, noTime, noTime
	return answer
}

func (k *Kafka) renewDelegationToken() kmsg.Response {
	answer := kmsg.NewPtrRenewDelegationTokenResponse()
	answer.ErrorCode = int16(kafka.ErrDelegationTokenRequestNotAllowed)
	answer.ExpiryTimestamp = noTime
	return answer
}

func (k *Kafka) expireDelegationToken() kmsg.Response {
	answer := kmsg.NewPtrExpireDelegationTokenResponse()
	answer.ErrorCode = int16(kafka.ErrDelegationTokenRequestNotAllowed)
	answer.ExpiryTimestamp = noTime
	return answer
}

func (k *Kafka) describeDelegationToken() kmsg.Response {
	answer := kmsg.NewPtrDescribeDelegationTokenResponse()
	answer.ErrorCode = int16(kafka.ErrDelegationTokenRequestNotAllowed)
	return answer
}
