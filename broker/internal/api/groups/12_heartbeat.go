package groups

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/core/task"
)

// Heartbeat (key 12) keeps a classic group member's session alive and notifies it of rebalances. As
// in Kafka, it succeeds while the coordinator loads, so that members need not rejoin.
//
// Version 3 adds static members (KIP-345).
func (h *Handler) heartbeat(t *task.Task, q *session.Request,
	body *kmsg.HeartbeatRequest) kmsg.Response {
	return h.router.Send(t, q, &h.router.Kinds.Group, body.Group)
}
