package groups

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/controller"
	"odradek/core/coordinator/group"
	"odradek/core/kafka"
	"odradek/core/task"
)

// StreamsGroupTopologyDescriptionUpdate (key 93) delivers the processor graph of a streams
// application, which a heartbeat response has requested (KIP-1331). Kafka passes it to a plugin.
// Here the group's coordinator keeps it in memory.
func (h *Handler) streamsDescriptionUpdate(t *task.Task, q *session.Request,
	body *kmsg.StreamsGroupTopologyDescriptionUpdateRequest) kmsg.Response {
	if !controller.ViewOf(h.Context).StreamsGroupsEnabled() {
		return group.Reject(body, kafka.ErrUnsupportedVersion)
	}
	return h.router.Send(t, q, &h.router.Kinds.Group, body.Group)
}
