package admin

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/task"
)

// The APIs of delegation tokens (KIP-48): CreateDelegationToken (key 38), RenewDelegationToken
// (39), ExpireDelegationToken (40) and DescribeDelegationToken (41). For behaviour see
// package controller.
//
// Versions: 3 of keys 38 and 41 tells the owner from who asked for the token (KIP-373).
func (s *Handler) delegationTokens(t *task.Task, q *session.Request) kmsg.Response {
	// A token stands for who has proven who they are, and must not lead to further tokens.
	if q.Caller.Principal == kafka.Anonymous() || q.Caller.ByToken {
		return controller.RefuseTokens(q.Caller, q.Body, kafka.ErrDelegationTokenRequestNotAllowed)
	}
	if body, ok := q.Body.(*kmsg.DescribeDelegationTokenRequest); ok {
		return controller.DescribeTokens(s.View(s.Image), q.Caller, body)
	}
	return s.forward(t, q)
}
