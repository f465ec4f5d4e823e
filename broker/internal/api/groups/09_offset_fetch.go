package groups

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/coordination"
	"odradek/broker/internal/session"
	"odradek/core/task"
)

// OffsetFetch (key 9) returns committed offsets, and only durable ones. If a group is listed twice,
// only its first entry is served.
//
// From version 2, a null topic list selects all topics. Version 3 adds throttling, v5 leader epochs
// (KIP-320), v7 the option to require stable offsets (KIP-447), v8 several groups per request
// (KIP-709), v9 the member ID and epoch (KIP-848), and v10 topic IDs.
func (h *Handler) offsetFetch(t *task.Task, q *session.Request,
	body *kmsg.OffsetFetchRequest) kmsg.Response {
	if body.Version < 8 {
		return h.router.Send(t, q, &h.router.Kinds.Group, body.Group)
	}
	names := make([]string, len(body.Groups))
	for i := range body.Groups {
		names[i] = body.Groups[i].Group
	}
	names, indexes := coordination.Distinct(names)
	groups := coordination.Pick(body.Groups, indexes)
	response := kmsg.NewPtrOffsetFetchResponse()
	response.Groups = make([]kmsg.OffsetFetchResponseGroup, len(groups))
	h.router.SendEach(t, q, &h.router.Kinds.Group, names, func(indexes []int) kmsg.Request {
		part := *body
		part.Groups = coordination.Pick(groups, indexes)
		return &part
	}, func(result kmsg.Response, indexes []int) {
		for i, index := range indexes {
			response.Groups[index] = result.(*kmsg.OffsetFetchResponse).Groups[i]
		}
	})
	return response
}
