package group

import (
	"cmp"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator/group/share"
)

// shareGroupHeartbeat handles a ShareGroupHeartbeat.
func (c *Coordinator) shareGroupHeartbeat(s *Step, q *kmsg.ShareGroupHeartbeatRequest) {
	var response *kmsg.ShareGroupHeartbeatResponse
	g, rejected := c.forShare(q.GroupID)
	if rejected = cmp.Or(share.ValidateHeartbeat(q), rejected); rejected == nil {
		response, rejected = g.Heartbeat(s.share(q.GroupID), q)
	}
	if rejected != nil {
		response = &kmsg.ShareGroupHeartbeatResponse{Version: q.Version,
			ErrorCode: int16(rejected.Code), ErrorMessage: rejected.Message}
	}
	s.respond(response)
}

// shareGroupDescribe handles a ShareGroupDescribe.
func (c *Coordinator) shareGroupDescribe(s *Step, q *kmsg.ShareGroupDescribeRequest) {
	response := q.ResponseKind().(*kmsg.ShareGroupDescribeResponse)
	for _, id := range q.GroupIDs {
		c.options.Pace.Work(groupUnits)
		group := kmsg.NewShareGroupDescribeResponseGroup()
		if g := c.ShareGroup(id); g != nil {
			group = g.Describe(s.Topics)
			if q.IncludeAuthorizedOperations {
				group.AuthorizedOperations = groupOperations
			}
		} else {
			group.GroupID = id
			group.ErrorCode, group.ErrorMessage = c.notOfKind(id, "share")
		}
		response.Groups = append(response.Groups, group)
	}
	s.respond(response)
}
