package group

import (
	"github.com/twmb/franz-go/pkg/kmsg"
)

// streamsGroupDescribe handles a StreamsGroupDescribe.
func (c *Coordinator) streamsGroupDescribe(s *Step, q *kmsg.StreamsGroupDescribeRequest) {
	response := kmsg.NewPtrStreamsGroupDescribeResponse()
	response.Version = q.Version
	for _, id := range q.Groups {
		c.options.Pace.Work(groupUnits)
		described := kmsg.NewStreamsGroupDescribeResponseGroup()
		if g, ok := c.streams(id); ok {
			described = g.Describe(streamsTopics{s.Topics, c.hashes})
			if q.IncludeTopologyDescription {
				g.AddDescription(&described)
			}
			if q.IncludeAuthorizedOperations {
				described.AuthorizedOperations = groupOperations
			}
		} else {
			described.Group = id
			described.ErrorCode, described.ErrorMessage = c.notOfKind(id, "streams")
		}
		response.Groups = append(response.Groups, described)
	}
	s.respond(response)
}
