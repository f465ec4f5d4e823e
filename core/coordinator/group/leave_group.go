package group

import (
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// leaveGroup handles a LeaveGroup. From version 3 each listed member gets its own error code, even
// if the group does not exist. Older versions name one member and use the top-level code.
func (c *Coordinator) leaveGroup(s *Step, q *kmsg.LeaveGroupRequest) {
	members := q.Members
	if q.Version < 3 {
		member := kmsg.NewLeaveGroupRequestMember()
		member.MemberID = q.MemberID
		members = []kmsg.LeaveGroupRequestMember{member}
	}
	codes := make([]kafka.ErrorCode, len(members))
	if g, ok := c.consumer(q.Group); ok {
		left, d, down := g.Leave(s.consumer(q.Group), members)
		codes = left
		c.finishConsumerStep(s, g, d, down)
	} else if g := c.classic(q.Group); g != nil {
		codes = g.Leave(s.classic(), members)
	} else {
		for i := range codes {
			codes[i] = kafka.ErrUnknownMemberID
		}
	}
	response := kmsg.NewPtrLeaveGroupResponse()
	response.Version = q.Version
	if q.Version < 3 {
		response.ErrorCode = int16(codes[0])
	}
	for i := range members {
		member := kmsg.NewLeaveGroupResponseMember()
		member.MemberID, member.InstanceID = members[i].MemberID, members[i].InstanceID
		member.ErrorCode = int16(codes[i])
		response.Members = append(response.Members, member)
	}
	s.respond(response)
}
