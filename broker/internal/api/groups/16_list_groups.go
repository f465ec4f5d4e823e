package groups

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/core/kafka"
	"odradek/core/task"
)

// ListGroups (key 16) lists the groups that this broker coordinates. If a coordinator is still
// loading, it returns the other groups with COORDINATOR_LOAD_IN_PROGRESS.
//
// Version 4 adds a filter by state (KIP-518), and version 5 a filter by type (KIP-848).
func (h *Handler) listGroups(t *task.Task, q *session.Request,
	body *kmsg.ListGroupsRequest) kmsg.Response {
	from := q.Client()
	results := make([]*kmsg.ListGroupsResponse, h.World.Shards.Count())
	h.shards.OnAll(t, "ListGroups at the coordinators", func(t *task.Task, owner *Handler) {
		all := kmsg.NewPtrListGroupsResponse()
		for _, c := range owner.router.CoordinatorsOf(&owner.router.Kinds.Group) {
			response, rejected := c.Call(t, from, body)
			if rejected != kafka.None {
				if rejected != kafka.ErrNotCoordinator {
					all.ErrorCode = int16(rejected)
				}
				continue
			}
			item := response.(*kmsg.ListGroupsResponse)
			if item.ErrorCode != int16(kafka.None) {
				all.ErrorCode = item.ErrorCode
			}
			all.Groups = append(all.Groups, item.Groups...)
		}
		results[owner.Index()] = all
	})
	response := kmsg.NewPtrListGroupsResponse()
	for _, item := range results {
		if item.ErrorCode != int16(kafka.None) {
			response.ErrorCode = item.ErrorCode
		}
		response.Groups = append(response.Groups, item.Groups...)
	}
	return response
}
