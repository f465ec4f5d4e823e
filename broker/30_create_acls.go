package broker

import (
	"odradek/controller"
	"odradek/core/task"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// CreateAcls (key 30) is decided by the controller: see controller.CreateACLs. A node without an
// authorizer refuses it by itself. Versions as of DescribeAcls.
func (s *Shard) createACLs(t *task.Task, q *request, body *kmsg.CreateACLsRequest) kmsg.Response {
	if s.node.Authorization != nil {
		return s.forward(t, q)
	}
	_, disabled := controller.CreateACLs(s.view(s.image), q.caller, body)
	return disabled
}
