package group

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator"
	"odradek/core/coordinator/group/classic"
	"odradek/core/coordinator/group/record"
	"odradek/core/coordinator/group/streams"
	"odradek/core/kafka"
)

// streamsGroupHeartbeat handles a StreamsGroupHeartbeat. A joining member creates the group if
// needed. If an empty classic group has the ID, the new group replaces it and inherits its offsets.
func (c *Coordinator) streamsGroupHeartbeat(s *Step, q *kmsg.StreamsGroupHeartbeatRequest) {
	g, exists := c.streams(q.Group)
	rejection := streams.Validate(q)
	if rejection == nil && !exists {
		g, rejection = c.newStreams(q.Group), c.mayCreateStreams(q)
	}
	if rejection != nil {
		s.respond(rejection.Response())
		return
	}
	records, response := g.Heartbeat(s.streams(q.Group), q)
	s.respond(response)
	if !exists && (len(records) == 0 || !c.createStreams(s, g, records)) {
		return
	}
	s.Decision.Write(records...)
	g.scheduleTimer(s)
}

func (c *Coordinator) mayCreateStreams(q *kmsg.StreamsGroupHeartbeatRequest) *streams.Rejection {
	epoch, old := kafka.MemberEpoch(q.MemberEpoch), c.classic(q.Group)
	unused := c.group(q.Group) == nil
	message := "Group " + q.Group + " not found."
	switch {
	case epoch == kafka.JoinEpoch && (unused || old != nil && old.State() == classic.Empty):
		return nil
	case !unused:
		message = "Group " + q.Group + " is not a streams group."
	case epoch > kafka.JoinEpoch:
		message = "Streams group " + q.Group + " not found."
	}
	return &streams.Rejection{Code: kafka.ErrGroupIDNotFound, Message: message}
}

// createStreams adds a new group, unless its first records are too large for the log.
func (c *Coordinator) createStreams(s *Step, g streamsGroup, records []record.Record) bool {
	if old := c.classic(g.ID()); old != nil {
		s.Decision.Write(old.Tombstone())
	}
	if !s.fits(coordinator.Decision{Records: records}) {
		s.tooLarge = true
		return false
	}
	c.put(g.ID(), g)
	s.Decision.Volatile = true
	return true
}
