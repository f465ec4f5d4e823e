package group

import (
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// consumerGroupDescribe handles a ConsumerGroupDescribe (KIP-848). Other group types get
// GROUP_ID_NOT_FOUND, which makes admin tools fall back to DescribeGroups.
func (c *Coordinator) consumerGroupDescribe(s *Step, q *kmsg.ConsumerGroupDescribeRequest) {
	response := kmsg.NewPtrConsumerGroupDescribeResponse()
	response.Version = q.Version
	for _, id := range q.Groups {
		c.options.Pace.Work(groupUnits)
		group := kmsg.NewConsumerGroupDescribeResponseGroup()
		group.Group = id
		g, ok := c.consumer(id)
		switch {
		case id == "":
			group.ErrorCode = int16(kafka.ErrInvalidGroupID)
		case !ok:
			group.ErrorCode = int16(kafka.ErrGroupIDNotFound)
			message := c.notConsumer(id, kafka.LeaveEpoch)
			group.ErrorMessage = &message
		default:
			group = g.Describe(s.consumer(id))
			if q.IncludeAuthorizedOperations {
				group.AuthorizedOperations = groupOperations
			}
		}
		response.Groups = append(response.Groups, group)
	}
	s.respond(response)
}
