package groups

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/controller"
	"odradek/core/coordinator/group"
	"odradek/core/kafka"
	"odradek/core/task"
)

// ConsumerGroupHeartbeat (key 68) is the only membership request of the consumer protocol
// (KIP-848). A member uses it to join, stay alive, report its partitions and leave. The response
// carries any new assignment. It is rejected unless group.coordinator.rebalance.protocols includes
// consumer.
//
// Version 1 adds client-generated member IDs (KIP-1082) and regex subscriptions.
func (h *Handler) consumerGroupHeartbeat(t *task.Task, q *session.Request,
	body *kmsg.ConsumerGroupHeartbeatRequest) kmsg.Response {
	if !h.Node.Groups.ConsumerProtocol || !controller.ConsumerGroupsEnabled(h.Image) {
		return group.Reject(body, kafka.ErrUnsupportedVersion)
	}
	body.SubscribedTopicNames = h.subscriptions.share(body.SubscribedTopicNames)
	defer h.subscriptions.release()
	return h.router.Send(t, q, &h.router.Kinds.Group, body.Group)
}
