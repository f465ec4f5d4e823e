package broker

import (
	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/task"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// The APIs of delegation tokens (KIP-48): CreateDelegationToken (key 38), RenewDelegationToken
// (39), ExpireDelegationToken (40) and DescribeDelegationToken (41). For behaviour see
// package controller.
//
// Versions: 3 of keys 38 and 41 tells the owner from who asked for the token (KIP-373).
func (s *Shard) delegationTokens(t *task.Task, q *request) kmsg.Response {
	// A token stands for who has proven who they are, and must not lead to further tokens.
	if q.caller.Principal == kafka.Anonymous() || q.caller.ByToken {
		return controller.RefuseTokens(q.caller, q.body, kafka.ErrDelegationTokenRequestNotAllowed)
	}
	if body, is := q.body.(*kmsg.DescribeDelegationTokenRequest); is {
		return controller.DescribeTokens(s.view(s.image), q.caller, body)
	}
	return s.forward(t, q)
}
