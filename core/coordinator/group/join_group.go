package group

import (
	"odradek/core/coordinator"
	"odradek/core/coordinator/group/record"
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// joinGroup handles a JoinGroup. A member without an ID creates the group if needed. As in Kafka,
// the new group's record is written immediately, so admin tools see the group even if the join
// fails. A member with an ID gets UNKNOWN_MEMBER_ID if the group does not exist.
func (c *Coordinator) joinGroup(s *Step, q *kmsg.JoinGroupRequest) {
	q.Protocols = distinctProtocols(q.Protocols)
	if q.MemberID == "" && !c.fitsAlone(emptyGeneration(q)) {
		s.tooLarge = true
		return
	}
	if g, ok := c.consumer(q.Group); ok {
		if !g.Empty() {
			d, down := g.Join(s.consumer(q.Group), s.Ticket, q)
			c.finishConsumerStep(s, g, d, down)
			return
		}
		if q.MemberID == "" {
			// The consumer group is empty, so delete it. A classic group replaces it below.
			g.Retire()
			s.Decision.Write(g.Tombstones()...)
		}
	}
	if g, ok := c.streams(q.Group); ok && q.MemberID == "" { // validateJoin ensures g is empty
		g.Retire()
		s.Decision.Write(g.Tombstones()...)
	}
	g := c.classic(q.Group)
	created := g == nil
	if created {
		if q.MemberID != "" {
			s.respond(Reject(q, kafka.ErrUnknownMemberID))
			return
		}
		g = c.newClassic(q.Group, s.Wall)
	}
	step := s.classic()
	if created {
		g.WriteEmpty(step)
	}
	g.Join(step, q)
}

// emptyGeneration returns a record like the one that a group writes when its last member leaves.
func emptyGeneration(q *kmsg.JoinGroupRequest) (d coordinator.Decision) {
	d.Write(&record.GroupMetadata{Group: q.Group,
		Value: &record.GroupMetadataValue{ProtocolType: q.ProtocolType}})
	return d
}

// distinctProtocols drops protocols with duplicate names. Apache Kafka has a bug here: it counts a
// duplicate as support from a second member, then finds no protocol that all members support, and
// stops responding.
func distinctProtocols(protocols []kmsg.JoinGroupRequestProtocol) []kmsg.JoinGroupRequestProtocol {
	seen := make(map[string]bool, len(protocols))
	distinct := make([]kmsg.JoinGroupRequestProtocol, 0, len(protocols))
	for _, p := range protocols {
		if !seen[p.Name] {
			seen[p.Name] = true
			distinct = append(distinct, p)
		}
	}
	return distinct
}
