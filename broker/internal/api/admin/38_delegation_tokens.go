package admin

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/task"
)

// delegationTokens handles CreateDelegationToken (key 38), RenewDelegationToken (39),
// ExpireDelegationToken (40) and DescribeDelegationToken (41). Package controller implements them.
// Source: KIP-48.
//
// Version 3 of CreateDelegationToken and DescribeDelegationToken distinguishes a token's owner from
// its requester (KIP-373).
func (h *Handler) delegationTokens(t *task.Task, q *session.Request) kmsg.Response {
	// Tokens require an authenticated user, and a token must not be used to obtain more tokens.
	if q.Caller.Principal == kafka.Anonymous() || q.Caller.ByToken {
		return controller.RejectTokens(q.Caller, q.Body, kafka.ErrDelegationTokenRequestNotAllowed)
	}
	if body, ok := q.Body.(*kmsg.DescribeDelegationTokenRequest); ok {
		return h.scan(t, len(body.Owners), func(v controller.View) kmsg.Response {
			return controller.DescribeTokens(v, q.Caller, body)
		})
	}
	return h.forward(t, q)
}
