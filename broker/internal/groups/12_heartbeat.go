package groups

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/core/task"
)

// Heartbeat (key 12) keeps a classic group member's session alive and notifies it of rebalances. As
// in Kafka, it succeeds while the coordinator loads, so that members need not rejoin.
//
// Versions: 3 static members (KIP-345).
func (s *Handler) heartbeat(t *task.Task, q *session.Request,
	body *kmsg.HeartbeatRequest) kmsg.Response {
	return s.router.Send(t, q, &s.router.Kinds.Group, body.Group)
}
