package admin

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/controller"
	"odradek/core/task"
)

// CreateAcls (key 30) is forwarded to the controller; see controller.CreateACLs. A node without an
// authorizer rejects it locally. The versions match DescribeAcls.
func (s *Handler) createACLs(t *task.Task, q *session.Request,
	body *kmsg.CreateACLsRequest) kmsg.Response {
	if s.Node.Authorization != nil {
		return s.forward(t, q)
	}
	_, disabled := controller.CreateACLs(s.View(s.Image), q.Caller, body)
	return disabled
}
