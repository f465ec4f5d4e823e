package takeover

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/sim/campaign/internal/rpc"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/chance"
)

// heartbeat sends heartbeats for the members that joined under Kafka.
func (c *reader) heartbeat(t *task.Task, op *chance.Stream, g *kafkaGroup) {
	switch g.kind {
	case classicMembers:
		began, heard := t.Now(), 0
		for _, id := range g.members.ids {
			if c.heartbeatClassic(t, op, g, id) {
				heard++
			}
		}
		if heard == len(g.members.ids) {
			g.members.heard = began
		}
	case consumerMembers:
		c.heartbeatConsumer(t, op, g)
	case shareGroup, streamsGroup:
		c.joinOther(t, op, g)
	default:
		c.describeOther(t, op, g)
	}
}

// heartbeatClassic sends a Heartbeat and reports whether it succeeded.
func (c *reader) heartbeatClassic(t *task.Task, op *chance.Stream, g *kafkaGroup, id string) bool {
	q := kmsg.NewPtrHeartbeatRequest()
	q.SetVersion(rpc.DrawVersion(op, 0, 4))
	q.Group, q.MemberID, q.Generation = g.id, id, g.members.epoch
	_, response := c.Call(t, q)
	reply, ok := response.(*kmsg.HeartbeatResponse)
	if !ok || c.unavailable(reply.ErrorCode) {
		return false
	}
	code := kafka.ErrorCode(reply.ErrorCode)
	g.members.unsettled = c.mayBeEmpty(t, g) // the group drops them or rebalances
	if code != kafka.None && !g.members.unsettled {
		c.Fail("member %s of group %s predates the takeover but received %v", id, g.id,
			code)
	}
	return code == kafka.None
}

// consumerSession is the session timeout of the consumer protocol.
func consumerSession(s *shape.Shape) time.Duration {
	if s.Groups != nil {
		return s.Groups.Session
	}
	return 45 * time.Second // the default
}

// heartbeatConsumer sends a ConsumerGroupHeartbeat. A fenced member rejoins, as real clients do.
func (c *reader) heartbeatConsumer(t *task.Task, op *chance.Stream, g *kafkaGroup) {
	m := &g.members
	q := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	q.SetVersion(rpc.DrawVersion(op, 0, 1))
	q.Group, q.MemberID, q.MemberEpoch, q.RebalanceTimeoutMillis = g.id, m.ids[0], m.epoch, -1
	if m.epoch == 0 || op.OneIn(2) {
		q.RebalanceTimeoutMillis = 60_000
		q.SubscribedTopicNames = []string{takenPrefix}
		if q.Version > 0 {
			q.SubscribedTopicRegex = kmsg.StringPtr(takenRegex)
		}
		q.Topics = m.owned()
	}
	began := t.Now()
	_, response := c.Call(t, q)
	reply, ok := response.(*kmsg.ConsumerGroupHeartbeatResponse)
	if !ok || c.unavailable(reply.ErrorCode) {
		m.unsettled = true // its epoch may have risen more than once
		return
	}
	switch code := kafka.ErrorCode(reply.ErrorCode); {
	case code == kafka.None:
		if reply.MemberEpoch < m.epoch {
			c.Fail("member %s of group %s has epoch %d but received epoch %d", m.ids[0], g.id, m.epoch,
				reply.MemberEpoch)
		}
		m.epoch, m.heard = reply.MemberEpoch, began
		if reply.Assignment != nil {
			m.has = reply.Assignment.Topics
		}
	case (code == kafka.ErrUnknownMemberID || code == kafka.ErrFencedMemberEpoch ||
		code == kafka.ErrGroupIDNotFound) && c.mayBeEmpty(t, g):
		m.epoch, m.has = 0, nil
	default:
		c.Fail("member %s of group %s has epoch %d but received %v %s", m.ids[0], g.id, m.epoch,
			code, textOf(reply.ErrorMessage))
	}
}

func textOf(text *string) string {
	if text == nil {
		return ""
	}
	return *text
}

// owned returns the partitions that a member reports as owned.
func (m *groupMembers) owned() []kmsg.ConsumerGroupHeartbeatRequestTopic {
	all := []kmsg.ConsumerGroupHeartbeatRequestTopic{}
	for _, topic := range m.has {
		all = append(all, kmsg.ConsumerGroupHeartbeatRequestTopic(topic))
	}
	return all
}

// awaitAssignment sends heartbeats until a group's only member owns all partitions that it
// subscribes to by name or regular expression.
func (c *reader) awaitAssignment(t *task.Task, g *kafkaGroup) {
	if g.kind != consumerMembers {
		return
	}
	wanted := c.shared.taken.partitionsOf(takenRegex)
	var has []string
	for began := t.Now(); t.Now().Since(began) < assignTimeout; t.Sleep(heartbeatPoll) {
		c.Count++
		op := chance.New(uint64(c.Count), "settle")
		c.heartbeatConsumer(t, &op, g)
		has = nil
		for _, topic := range g.members.has {
			for _, partition := range topic.Partitions {
				has = append(has, fmt.Sprint(kafka.TopicID(topic.TopicID), "-", partition))
			}
		}
		slices.Sort(has)
		if slices.Equal(has, wanted) {
			return
		}
	}
	c.Fail("the member of group %s should own partitions %v but owns %v", g.id, wanted, has)
}

// heartbeatPoll is the interval between that member's heartbeats.
const heartbeatPoll = 20 * time.Millisecond

// assignTimeout is how long a member may wait for its assignment.
const assignTimeout = 10 * time.Second

// partitionsOf returns the partitions of the first topic and of the topics that match the regular
// expression's prefix.
func (k *directory) partitionsOf(regex string) (all []string) {
	for _, l := range k.logs {
		if l.topic == takenPrefix || strings.HasPrefix(l.topic, strings.TrimSuffix(regex, ".*")) {
			all = append(all, fmt.Sprint(l.id.Topic, "-", l.id.Partition))
		}
	}
	slices.Sort(all)
	return all
}

// joinOther checks that a consumer cannot join a share or streams group. A classic member would
// replace an empty streams group.
func (c *reader) joinOther(t *task.Task, op *chance.Stream, g *kafkaGroup) {
	if g.members.unsettled {
		return
	}
	code, wanted := int16(0), kafka.ErrInconsistentGroupProtocol
	if op.OneIn(2) && g.kind == shareGroup {
		q := kmsg.NewPtrJoinGroupRequest()
		q.SetVersion(rpc.DrawVersion(op, 0, 9))
		q.Group, q.SessionTimeoutMillis, q.RebalanceTimeoutMillis = g.id, takenSessionMillis, 100
		q.ProtocolType = "consumer"
		protocol := kmsg.NewJoinGroupRequestProtocol()
		protocol.Name = "range"
		q.Protocols = append(q.Protocols, protocol)
		_, response := c.Call(t, q)
		reply, ok := response.(*kmsg.JoinGroupResponse)
		if !ok {
			return
		}
		code = reply.ErrorCode
	} else {
		q := kmsg.NewPtrConsumerGroupHeartbeatRequest()
		q.SetVersion(1)
		q.Group, q.MemberID, q.RebalanceTimeoutMillis = g.id, "a-member", 1000
		q.SubscribedTopicNames = []string{takenPrefix}
		q.Topics = []kmsg.ConsumerGroupHeartbeatRequestTopic{}
		_, response := c.Call(t, q)
		reply, ok := response.(*kmsg.ConsumerGroupHeartbeatResponse)
		if !ok {
			return
		}
		code, wanted = reply.ErrorCode, kafka.ErrGroupIDNotFound
	}
	if kafka.ErrorCode(code) != wanted && !c.unavailable(code) {
		c.Fail("joining group %s as a consumer returned %v", g.id, kafka.ErrorCode(code))
	}
}

// describeOther sends StreamsGroupDescribe for a group of another type.
func (c *reader) describeOther(t *task.Task, op *chance.Stream, g *kafkaGroup) {
	q := kmsg.NewPtrStreamsGroupDescribeRequest()
	q.Groups = []string{g.id}
	_, response := c.Call(t, q)
	reply, ok := response.(*kmsg.StreamsGroupDescribeResponse)
	if !ok {
		return
	}
	one := reply.Groups[0]
	if kafka.ErrorCode(one.ErrorCode) != kafka.ErrGroupIDNotFound && !c.unavailable(one.ErrorCode) {
		c.Fail("group %s is described as a streams group: %+v", g.id, one)
	}
}
