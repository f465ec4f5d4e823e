package admin

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/controller"
	"odradek/core/task"
)

// CreateAcls (key 30) is forwarded to the controller; see controller.CreateACLs. A node without an
// authorizer rejects it locally. The versions match DescribeAcls.
func (h *Handler) createACLs(t *task.Task, q *session.Request,
	body *kmsg.CreateACLsRequest) kmsg.Response {
	if h.Node.Authorization != nil {
		return h.forward(t, q)
	}
	_, disabled := controller.CreateACLs(controller.ViewOf(h.Context), q.Caller, body)
	return disabled
}
