package generate

import (
	"fmt"
	"slices"

	"odradek/core/kafka"
	"odradek/core/wire"
	"odradek/sim/model"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// consumersMax is the number of consumer-protocol group IDs per client, and of member IDs per
// group.
const consumersMax = 3

// consumers generates requests about consumer-protocol groups.
func (a *Generator) consumers(key int16) kmsg.Request {
	name := a.consumersName()
	if a.draw.OneIn(64) {
		name = a.groupName() // a classic group
	}
	if key == wire.KeyConsumerGroupDescribe {
		q := kmsg.NewPtrConsumerGroupDescribeRequest()
		q.Groups, q.IncludeAuthorizedOperations = []string{name}, a.draw.OneIn(3)
		return q
	}
	q := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	q.Group = name
	c := a.group(name).Consumers
	if c == nil || len(c.Members) == 0 || a.draw.OneIn(6) {
		a.joinConsumers(q)
		return q
	}
	a.fillHeartbeat(q, oneOf(a.draw, c.Members))
	return q
}

// consumersName returns a random consumer-protocol group ID.
func (a *Generator) consumersName() string {
	return fmt.Sprint(a.state.Prefix, "consumers-", a.draw.Below(consumersMax))
}

// concurrentHeartbeats generates concurrent heartbeats from a group's members, and sometimes a
// join.
func (a *Generator) concurrentHeartbeats() []kmsg.Request {
	g := a.group(a.consumersName())
	var all []kmsg.Request
	heartbeat := func() *kmsg.ConsumerGroupHeartbeatRequest {
		q := kmsg.NewPtrConsumerGroupHeartbeatRequest()
		q.Version, q.Group = a.version(wire.KeyConsumerGroupHeartbeat), g.Name
		all = append(all, q)
		return q
	}
	if g.Consumers != nil {
		for _, m := range g.Consumers.Members {
			if !a.draw.OneIn(8) {
				a.fillHeartbeat(heartbeat(), m)
			}
		}
	}
	if len(all) == 0 || a.draw.OneIn(4) {
		a.joinConsumers(heartbeat())
	}
	return all
}

// joinConsumers turns a heartbeat into a join or rejoin.
func (a *Generator) joinConsumers(q *kmsg.ConsumerGroupHeartbeatRequest) {
	q.MemberID = fmt.Sprint("member-", a.draw.Below(consumersMax))
	if a.draw.OneIn(3) {
		q.InstanceID = kmsg.StringPtr(fmt.Sprint("instance-", a.draw.Below(instancesMax)))
	}
	a.subscribe(q)
	q.Topics = []kmsg.ConsumerGroupHeartbeatRequestTopic{}
}

// subscribe sets a random subscription, rebalance timeout and assignor.
func (a *Generator) subscribe(q *kmsg.ConsumerGroupHeartbeatRequest) {
	q.RebalanceTimeoutMillis = oneOf(a.draw, []int32{100, 1000, 60_000})
	q.SubscribedTopicNames = []string{}
	for range a.draw.Below(4) {
		q.SubscribedTopicNames = append(q.SubscribedTopicNames, a.topicName())
	}
	if a.draw.OneIn(3) {
		q.ServerAssignor = kmsg.StringPtr(oneOf(a.draw, []string{"range", "uniform"}))
	}
}

// fillHeartbeat fills in member m's heartbeat. The heartbeat usually carries the member's current
// epoch, and either lists the partitions that the member owns or omits the list.
func (a *Generator) fillHeartbeat(q *kmsg.ConsumerGroupHeartbeatRequest, m *model.Consumer) {
	q.MemberID, q.MemberEpoch = m.ID, m.Epoch
	if m.InstanceID != nil && !a.draw.OneIn(4) {
		q.InstanceID = m.InstanceID
	}
	has := m.Has
	switch a.draw.Below(16) {
	case 0:
		q.MemberEpoch = m.PreviousEpoch
	case 1:
		q.MemberEpoch = -1
	case 2:
		if q.InstanceID != nil {
			q.MemberEpoch = -2
		}
	case 3:
		a.subscribe(q)
	case 4, 5, 6:
		return // omit the owned partitions
	case 7, 8:
		has = slices.Concat(m.Has, m.GivesUp)
	}
	q.Topics = []kmsg.ConsumerGroupHeartbeatRequestTopic{}
	for _, h := range has {
		at := slices.IndexFunc(q.Topics, func(t kmsg.ConsumerGroupHeartbeatRequestTopic) bool {
			return kafka.TopicID(t.TopicID) == h.Part.Topic
		})
		if at < 0 {
			at = len(q.Topics)
			one := kmsg.NewConsumerGroupHeartbeatRequestTopic()
			one.TopicID = h.Part.Topic
			q.Topics = append(q.Topics, one)
		}
		q.Topics[at].Partitions = append(q.Topics[at].Partitions, h.Part.Partition)
	}
}
