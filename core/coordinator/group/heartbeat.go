package group

import (
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// heartbeat handles a Heartbeat. The response holds only an error code, so Reject also serves to
// build a successful one, with the code NONE.
func (c *Coordinator) heartbeat(s *Step, q *kmsg.HeartbeatRequest) {
	if g, ok := c.consumer(q.Group); ok {
		s.Decision.Add(g.ClassicHeartbeat(s.consumer(q.Group), s.Ticket, q))
		g.scheduleTimer(s)
		return
	}
	g := c.classic(q.Group)
	if g == nil {
		s.respond(Reject(q, kafka.ErrUnknownMemberID))
		return
	}
	s.respond(Reject(q, g.Heartbeat(s.classic(), q)))
}
