package admin

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/controller"
	"odradek/core/task"
)

// With at least workerACLsMin ACLs, the search runs on a worker thread.
const workerACLsMin = 10_000

// DescribeAcls (key 29) lists the ACLs in the shard's image that match a filter. Without an
// authorizer it fails with SECURITY_DISABLED.
//
// Version 1 adds prefixed patterns (KIP-290). Version 3 adds user resources (KIP-373).
func (h *Handler) describeACLs(t *task.Task, q *session.Request,
	body *kmsg.DescribeACLsRequest) (response kmsg.Response) {
	view := h.View(h.Image)
	describe := func() { response = controller.DescribeACLs(view, q.Caller, body) }
	if view.Image.ACLs().Len() < workerACLsMin {
		describe()
	} else {
		h.World.Beside(t, describe)
	}
	return response
}
