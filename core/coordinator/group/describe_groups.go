package group

import (
	"odradek/core/coordinator/group/classic"
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// groupOperations is the bit set of all operations on a group (KIP-430): READ, DELETE, DESCRIBE,
// DESCRIBE_CONFIGS and ALTER_CONFIGS.
const groupOperations = 1<<3 | 1<<6 | 1<<8 | 1<<10 | 1<<11

// describeGroups handles a DescribeGroups. An ID without a classic group is reported as Dead. From
// version 6 it also gets GROUP_ID_NOT_FOUND (KIP-1043), so that tools can try other group types.
func (c *Coordinator) describeGroups(s *Step, q *kmsg.DescribeGroupsRequest) {
	response := kmsg.NewPtrDescribeGroupsResponse()
	response.Version = q.Version
	for _, id := range q.Groups {
		c.options.Pace.Work(groupUnits)
		group := kmsg.NewDescribeGroupsResponseGroup()
		group.Group = id
		if g := c.classic(id); g != nil {
			g.Describe(&group)
		} else {
			group.State = classic.Dead.String()
			if q.Version >= 6 {
				group.ErrorCode = int16(kafka.ErrGroupIDNotFound)
				message := c.notClassic(id)
				group.ErrorMessage = &message
			}
		}
		if q.Version >= 3 && q.IncludeAuthorizedOperations && group.ErrorCode == 0 {
			group.AuthorizedOperations = groupOperations
		}
		response.Groups = append(response.Groups, group)
	}
	s.respond(response)
}

// notClassic returns Kafka's error message for an ID that has no classic group.
func (c *Coordinator) notClassic(id string) string {
	if c.group(id) == nil {
		return "Group " + id + " not found."
	}
	return "Group " + id + " is not a classic group."
}

// notOfKind returns the describe error for an ID that has no group of the given kind ("share" or
// "streams").
func (c *Coordinator) notOfKind(id, kind string) (code int16, message *string) {
	switch {
	case id == "":
		return int16(kafka.ErrInvalidGroupID), nil
	case c.group(id) != nil:
		return int16(kafka.ErrGroupIDNotFound), kmsg.StringPtr("Group " + id + " is not a " +
			kind + " group.")
	}
	return int16(kafka.ErrGroupIDNotFound), kmsg.StringPtr("Group " + id + " not found.")
}
