package broker

import (
	"odradek/controller"
	"odradek/core/task"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// aclsBesideFrom is from how many ACLs on they are searched beside the shard.
const aclsBesideFrom = 10_000

// DescribeAcls (key 29) lists the ACLs that a filter selects, as this shard has them. Without an
// authorizer it is SECURITY_DISABLED.
//
// Versions: 1 prefixed patterns (KIP-290); 3 users as resources (KIP-373).
func (s *Shard) describeACLs(t *task.Task, q *request,
	body *kmsg.DescribeACLsRequest) (response kmsg.Response) {
	view := s.view(s.image)
	describe := func() { response = controller.DescribeACLs(view, q.caller, body) }
	if view.Image.ACLs().Len() < aclsBesideFrom {
		describe()
	} else {
		s.world.Beside(t, describe)
	}
	return response
}
