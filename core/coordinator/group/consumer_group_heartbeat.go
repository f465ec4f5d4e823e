package group

import (
	"odradek/core/assert"
	"odradek/core/coordinator"
	"odradek/core/coordinator/group/consumer"
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// consumerGroupHeartbeat handles a ConsumerGroupHeartbeat (KIP-848). A joining member creates the
// group, replaces an empty classic group, or converts a classic group and its members (online
// upgrade).
func (c *Coordinator) consumerGroupHeartbeat(s *Step, q *kmsg.ConsumerGroupHeartbeatRequest) {
	settings := s.consumer(q.Group).Settings
	if rejected, d := consumer.ValidateHeartbeat(s.Ticket, q, &settings); rejected {
		s.Decision.Add(d)
		return
	}
	if g, ok := c.consumer(q.Group); ok {
		d, downgrade := g.Heartbeat(s.consumer(q.Group), s.Ticket, q)
		c.finishConsumerStep(s, g, d, downgrade)
		return
	}
	if kafka.MemberEpoch(q.MemberEpoch) != kafka.JoinEpoch {
		s.Decision.Add(consumer.RejectHeartbeat(s.Ticket, q, kafka.ErrGroupIDNotFound,
			c.notConsumer(q.Group, kafka.MemberEpoch(q.MemberEpoch))))
		return
	}
	old := c.classic(q.Group)
	created, code, message := c.forConsumer(s, q.Group)
	if code != kafka.None {
		s.Decision.Add(consumer.RejectHeartbeat(s.Ticket, q, code, message))
		return
	}
	d, downgrade := created.Heartbeat(s.consumer(q.Group), s.Ticket, q)
	assert.That(downgrade == nil, "a consumer-protocol join does not downgrade the group")
	if len(d.Records) == 0 {
		// No records means that the join was rejected. Discard the records that forConsumer added to
		// convert a classic group.
		*s.Decision = coordinator.Decision{}
		s.Decision.Add(d)
		return
	}
	if !s.fits(d) {
		s.tooLarge = true
		return
	}
	if old != nil {
		old.HandedOver(s.classic())
	}
	s.Decision.Add(d)
	s.Decision.Volatile = true
	c.putConsumer(created).scheduleTimer(s)
}

// notConsumer returns Kafka's error message for an ID that has no consumer group.
func (c *Coordinator) notConsumer(id string, epoch kafka.MemberEpoch) string {
	switch {
	case c.group(id) != nil:
		return "Group " + id + " is not a consumer group."
	case epoch > kafka.JoinEpoch:
		return "Consumer group " + id + " not found."
	}
	return "Group " + id + " not found."
}

// consumer returns the context for an operation on a consumer group.
func (s *Step) consumer(id string) *consumer.Call {
	settings := s.Settings.Consumer
	settings.ClassicMaxSize = int(s.Settings.Classic.GroupMaxSize)
	if config := s.coordinator.options.GroupConfig; config != nil {
		settings = settings.For(config(id))
	}
	return &consumer.Call{Moment: s.Moment, Client: s.From, Settings: settings, Topics: s.Topics,
		Hashes: s.coordinator.hashes, Random: s.coordinator.options.Random,
		Log: &s.coordinator.options.Log, Pace: s.coordinator.options.Pace,
		BatchBytesMax: s.coordinator.batchBytesMax()}
}
