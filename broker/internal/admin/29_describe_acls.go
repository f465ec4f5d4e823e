package admin

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/controller"
	"odradek/core/task"
)

// workerACLsMin is from how many ACLs on they are searched beside the shard.
const workerACLsMin = 10_000

// DescribeAcls (key 29) lists the ACLs that a filter selects, as this shard has them. Without an
// authorizer it is SECURITY_DISABLED.
//
// Versions: 1 prefixed patterns (KIP-290); 3 users as resources (KIP-373).
func (s *Handler) describeACLs(t *task.Task, q *session.Request,
	body *kmsg.DescribeACLsRequest) (response kmsg.Response) {
	view := s.View(s.Image)
	describe := func() { response = controller.DescribeACLs(view, q.Caller, body) }
	if view.Image.ACLs().Len() < workerACLsMin {
		describe()
	} else {
		s.World.Beside(t, describe)
	}
	return response
}
