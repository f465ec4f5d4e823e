package admin

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/controller"
	"odradek/core/task"
)

// DescribeAcls (key 29) lists the ACLs in the shard's image that match a filter. Without an
// authorizer it fails with SECURITY_DISABLED.
//
// Version 1 adds prefixed patterns (KIP-290). Version 3 adds user resources (KIP-373).
func (h *Handler) describeACLs(t *task.Task, q *session.Request,
	body *kmsg.DescribeACLsRequest) kmsg.Response {
	return h.scan(t, 0, func(v controller.View) kmsg.Response {
		return controller.DescribeACLs(v, q.Caller, body)
	})
}
