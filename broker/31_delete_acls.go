package broker

import (
	"odradek/controller"
	"odradek/core/task"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// DeleteAcls (key 31) is decided by the controller: see controller.DeleteACLs. A node without an
// authorizer refuses it by itself. Versions as of DescribeAcls.
func (s *Shard) deleteACLs(t *task.Task, q *request, body *kmsg.DeleteACLsRequest) kmsg.Response {
	if s.node.Authorization != nil {
		return s.forward(t, q)
	}
	_, disabled := controller.DeleteACLs(s.view(s.image), q.caller, body)
	return disabled
}
