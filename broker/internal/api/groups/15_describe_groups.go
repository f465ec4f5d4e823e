package groups

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/coordination"
	"odradek/broker/internal/session"
	"odradek/core/task"
)

// DescribeGroups (key 15) returns the state and members of classic groups, ignoring duplicates. An
// unknown group is Dead before version 6 and GROUP_ID_NOT_FOUND from then on (KIP-1043).
//
// Version 3 adds authorized operations (KIP-430), version 4 instance IDs (KIP-345), and version 6
// an error message.
func (h *Handler) describeGroups(t *task.Task, q *session.Request, body *kmsg.DescribeGroupsRequest,
) kmsg.Response {
	names, _ := coordination.Distinct(body.Groups)
	response := kmsg.NewPtrDescribeGroupsResponse()
	response.Groups = make([]kmsg.DescribeGroupsResponseGroup, len(names))
	h.router.SendEach(t, q, &h.router.Kinds.Group, names, func(indexes []int) kmsg.Request {
		part := *body
		part.Groups = coordination.Pick(names, indexes)
		return &part
	}, func(result kmsg.Response, indexes []int) {
		for i, index := range indexes {
			response.Groups[index] = result.(*kmsg.DescribeGroupsResponse).Groups[i]
		}
	})
	return response
}
