package groups

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/core/kafka"
	"odradek/core/task"
)

// ListGroups (key 16) lists the groups of this broker. If some are still being loaded, the
// list has the others and COORDINATOR_LOAD_IN_PROGRESS.
//
// Versions: 4 by state (KIP-518); 5 by type (KIP-848).
func (s *Handler) listGroups(t *task.Task, q *session.Request,
	body *kmsg.ListGroupsRequest) kmsg.Response {
	from := q.Client()
	results := make([]*kmsg.ListGroupsResponse, s.World.Shards.Count())
	s.shards.OnAll(t, "ListGroups at the coordinators", func(t *task.Task, owner *Handler) {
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
