package group

import (
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// offsetDelete handles an OffsetDelete (KIP-496).
func (c *Coordinator) offsetDelete(s *Step, q *kmsg.OffsetDeleteRequest) {
	g := c.group(q.Group)
	if g == nil {
		s.respond(Reject(q, kafka.ErrGroupIDNotFound))
		return
	}
	if code := g.MayDeleteOffsets(); code != kafka.None {
		s.respond(Reject(q, code))
		return
	}
	s.respond(c.offsets.Delete(s.Topics, q, g.SubscribedTo, s.Decision))
}
