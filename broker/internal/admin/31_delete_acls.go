package admin

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/controller"
	"odradek/core/task"
)

// DeleteAcls (key 31) is forwarded to the controller; see controller.DeleteACLs. A node without an
// authorizer rejects it locally. The versions match DescribeAcls.
func (s *Handler) deleteACLs(t *task.Task, q *session.Request,
	body *kmsg.DeleteACLsRequest) kmsg.Response {
	if s.Node.Authorization != nil {
		return s.forward(t, q)
	}
	_, disabled := controller.DeleteACLs(s.View(s.Image), q.Caller, body)
	return disabled
}
