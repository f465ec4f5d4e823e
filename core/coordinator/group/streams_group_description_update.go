package group

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator/group/streams"
	"odradek/core/kafka"
)

// streamsDescriptionUpdate handles a StreamsGroupTopologyDescriptionUpdate. It writes no records.
func (c *Coordinator) streamsDescriptionUpdate(s *Step,
	q *kmsg.StreamsGroupTopologyDescriptionUpdateRequest) {
	g, exists := c.streams(q.Group)
	rejection := streams.ValidateUpdate(q)
	switch {
	case rejection != nil:
	case exists:
		rejection = g.UpdateDescription(s.streams(q.Group), q, c.streamsGroups)
	default:
		code, message := c.notOfKind(q.Group, "streams")
		rejection = &streams.Rejection{Code: kafka.ErrorCode(code), Message: *message}
	}
	if rejection != nil {
		s.respond(rejection.UpdateResponse())
		return
	}
	s.respond(q.ResponseKind())
}

// streamsGroups yields the streams groups. The caller may drop their descriptions.
func (c *Coordinator) streamsGroups(yield func(*streams.Group) bool) {
	for id, g := range c.groups.Entries() {
		c.options.Pace.Work(1)
		g, ok := g.(streamsGroup)
		if !ok {
			continue
		}
		more := yield(g.Group)
		c.recount(id)
		if !more {
			return
		}
	}
}
