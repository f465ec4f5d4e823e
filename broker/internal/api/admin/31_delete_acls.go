package admin

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/controller"
	"odradek/core/task"
)

// DeleteAcls (key 31) is forwarded to the controller; see controller.DeleteACLs. A node without an
// authorizer rejects it locally. The versions match DescribeAcls.
func (h *Handler) deleteACLs(t *task.Task, q *session.Request,
	body *kmsg.DeleteACLsRequest) kmsg.Response {
	if h.Node.Authorization != nil {
		return h.forward(t, q)
	}
	_, disabled := controller.DeleteACLs(controller.ViewOf(h.Context), q.Caller, body)
	return disabled
}
