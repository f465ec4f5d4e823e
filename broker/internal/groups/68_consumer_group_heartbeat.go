package groups

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/core/coordinator/group"
	"odradek/core/kafka"
	"odradek/core/task"
)

// ConsumerGroupHeartbeat (key 68) is all that a member of the consumer protocol says to its
// group: that it joins, is alive, which partitions it holds, and that it leaves. The answer
// brings its assignment when that has changed (KIP-848). A node whose
// group.coordinator.rebalance.protocols has no consumer refuses.
//
// Versions: 1 the member makes its own id (KIP-1082), subscriptions by regular expression.
func (s *Handler) consumerGroupHeartbeat(t *task.Task, q *session.Request,
	body *kmsg.ConsumerGroupHeartbeatRequest) kmsg.Response {
	if !s.Node.Groups.ConsumerProtocol {
		return group.Refuse(body, kafka.ErrUnsupportedVersion)
	}
	return s.router.Send(t, q, &s.router.Kinds.Group, body.Group)
}
