package groups

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/coordinators"
	"odradek/broker/internal/session"
	"odradek/controller"
	"odradek/core/coordinator/group"
	"odradek/core/coordinator/group/share"
	"odradek/core/kafka"
	"odradek/core/task"
)

// ShareGroupHeartbeat (key 76) lets a member join a share group, stay alive and leave (KIP-932).
// The response carries any new assignment. Partitions are assigned once their share state is
// initialized, which happens in the background.
func (h *Handler) shareGroupHeartbeat(t *task.Task, q *session.Request,
	body *kmsg.ShareGroupHeartbeatRequest) (response kmsg.Response) {
	if !controller.ViewOf(h.Context).ShareGroupsEnabled() {
		return group.Reject(body, kafka.ErrUnsupportedVersion)
	}
	body.SubscribedTopicNames = h.subscriptions.share(body.SubscribedTopicNames)
	defer h.subscriptions.release()
	from := q.Client()
	send := func(t *task.Task, owner *Handler, c *coordinators.Coordinator) *share.Rejection {
		if kafka.MemberEpoch(body.MemberEpoch) == kafka.JoinEpoch {
			if rejected := owner.awaitShareOperations(t, c, body.GroupID, true); rejected != nil {
				return rejected
			}
		}
		var code kafka.ErrorCode
		response, code = c.Call(t, from, body)
		if code != kafka.None {
			return rejection(code)
		}
		tooLarge := owner.startShareWork(c, body.GroupID)
		if leaves := body.MemberEpoch < 0; tooLarge && !leaves {
			return rejection(kafka.ErrMessageTooLarge)
		}
		return nil
	}
	rejected := share.ValidateHeartbeat(body)
	if rejected == nil {
		rejected = h.atCoordinator(t, body.GroupID, send)
	}
	if rejected != nil {
		return &kmsg.ShareGroupHeartbeatResponse{ErrorCode: int16(rejected.Code),
			ErrorMessage: rejected.Message}
	}
	return response
}
