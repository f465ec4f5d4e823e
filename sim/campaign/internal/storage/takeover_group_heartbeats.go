package storage

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/chance"
)

// heartbeat sends heartbeats for the members that joined under Kafka.
func (r *reader) heartbeat(t *task.Task, op *chance.Stream, g *kafkaGroup) {
	switch g.kind {
	case classicMembers:
		began, succeeded := t.Now(), 0
		for _, id := range g.members.ids {
			if r.heartbeatClassic(t, op, g, id) {
				succeeded++
			}
		}
		if succeeded == len(g.members.ids) {
			g.members.lastHeartbeat = began
		}
	case consumerMembers:
		r.heartbeatConsumer(t, op, g)
	case shareGroup, streamsGroup:
		r.joinOther(t, op, g)
	default:
		r.describeOther(t, op, g)
	}
}

// heartbeatClassic sends a Heartbeat and reports whether it succeeded.
func (r *reader) heartbeatClassic(t *task.Task, op *chance.Stream, g *kafkaGroup, id string) bool {
	q := kmsg.NewPtrHeartbeatRequest()
	q.SetVersion(harness.DrawVersion(op, 0, 4))
	q.Group, q.MemberID, q.Generation = g.id, id, g.members.epoch
	reply, ok := harness.Request(t, r.Client.Any(t), q)
	if !ok || r.unavailable(reply.ErrorCode) {
		return false
	}
	code := kafka.ErrorCode(reply.ErrorCode)
	// once a session may have expired, the group may rebalance
	g.members.unsettled = r.mayBeEmpty(t, g)
	if code != kafka.None && !g.members.unsettled {
		r.Fail("member %s of group %s predates the takeover but received %v", id, g.id,
			code)
	}
	return code == kafka.None
}

// consumerSession returns the session timeout of the consumer protocol.
func consumerSession(s *shape.Shape) time.Duration {
	if s.Groups != nil {
		return s.Groups.Session
	}
	return 45 * time.Second // the default
}

// heartbeatConsumer sends a ConsumerGroupHeartbeat. A fenced member rejoins, as real clients do.
func (r *reader) heartbeatConsumer(t *task.Task, op *chance.Stream, g *kafkaGroup) {
	m := &g.members
	q := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	q.SetVersion(harness.DrawVersion(op, 0, 1))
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
	reply, ok := harness.Request(t, r.Client.Any(t), q)
	if !ok || r.unavailable(reply.ErrorCode) {
		m.unsettled = true // if responses are lost, the member may miss epoch changes and be fenced
		return
	}
	switch code := kafka.ErrorCode(reply.ErrorCode); {
	case code == kafka.None:
		if reply.MemberEpoch < m.epoch {
			r.Fail("member %s of group %s has epoch %d but received epoch %d", m.ids[0], g.id, m.epoch,
				reply.MemberEpoch)
		}
		m.epoch, m.lastHeartbeat = reply.MemberEpoch, began
		if reply.Assignment != nil {
			m.assignment = reply.Assignment.Topics
		}
	case (code == kafka.ErrUnknownMemberID || code == kafka.ErrFencedMemberEpoch ||
		code == kafka.ErrGroupIDNotFound) && r.mayBeEmpty(t, g):
		m.epoch, m.assignment = 0, nil
	default:
		r.Fail("member %s of group %s has epoch %d but received %v %s", m.ids[0], g.id, m.epoch,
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
	for _, topic := range m.assignment {
		all = append(all, kmsg.ConsumerGroupHeartbeatRequestTopic(topic))
	}
	return all
}

// awaitAssignment sends heartbeats until a group's only member owns all partitions that it
// subscribes to by name or regular expression.
func (r *reader) awaitAssignment(t *task.Task, g *kafkaGroup) {
	if g.kind != consumerMembers {
		return
	}
	wanted := r.shared.taken.partitionsOf(takenRegex)
	var owned []string
	for began := t.Now(); t.Now().Since(began) < assignTimeout; t.Sleep(heartbeatPoll) {
		r.Count++
		op := chance.New(uint64(r.Count), "settle")
		r.heartbeatConsumer(t, &op, g)
		owned = nil
		for _, topic := range g.members.assignment {
			for _, partition := range topic.Partitions {
				owned = append(owned, fmt.Sprint(kafka.TopicID(topic.TopicID), "-", partition))
			}
		}
		slices.Sort(owned)
		if slices.Equal(owned, wanted) {
			return
		}
	}
	r.Fail("the member of group %s should own partitions %v but owns %v", g.id, wanted, owned)
}

// heartbeatPoll is the interval between heartbeats in awaitAssignment.
const heartbeatPoll = 20 * time.Millisecond

// assignTimeout is how long a member may wait for its assignment.
const assignTimeout = 10 * time.Second

// partitionsOf returns the partitions of the topic "taken" and of the topics that match regex,
// which must be a prefix followed by ".*".
func (d *directory) partitionsOf(regex string) (all []string) {
	for _, l := range d.logs {
		if l.topic == takenPrefix || strings.HasPrefix(l.topic, strings.TrimSuffix(regex, ".*")) {
			all = append(all, fmt.Sprint(l.id.Topic, "-", l.id.Partition))
		}
	}
	slices.Sort(all)
	return all
}

// joinOther checks that a consumer cannot join a share or streams group. It sends no JoinGroup to a
// streams group, because a classic member would replace the empty group.
func (r *reader) joinOther(t *task.Task, op *chance.Stream, g *kafkaGroup) {
	if g.members.unsettled {
		return
	}
	code, wanted := int16(0), kafka.ErrInconsistentGroupProtocol
	if op.OneIn(2) && g.kind == shareGroup {
		q := kmsg.NewPtrJoinGroupRequest()
		q.SetVersion(harness.DrawVersion(op, 0, 9))
		q.Group, q.SessionTimeoutMillis, q.RebalanceTimeoutMillis = g.id, takenSessionMillis, 100
		q.ProtocolType = "consumer"
		protocol := kmsg.NewJoinGroupRequestProtocol()
		protocol.Name = "range"
		q.Protocols = append(q.Protocols, protocol)
		reply, ok := harness.Request(t, r.Client.Any(t), q)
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
		reply, ok := harness.Request(t, r.Client.Any(t), q)
		if !ok {
			return
		}
		code, wanted = reply.ErrorCode, kafka.ErrGroupIDNotFound
	}
	if kafka.ErrorCode(code) != wanted && !r.unavailable(code) {
		r.Fail("joining group %s as a consumer returned %v", g.id, kafka.ErrorCode(code))
	}
}

// describeOther sends StreamsGroupDescribe for a group that is not a streams group, and expects
// GROUP_ID_NOT_FOUND.
func (r *reader) describeOther(t *task.Task, op *chance.Stream, g *kafkaGroup) {
	q := kmsg.NewPtrStreamsGroupDescribeRequest()
	q.Groups = []string{g.id}
	reply, ok := harness.Request(t, r.Client.Any(t), q)
	if !ok {
		return
	}
	one := reply.Groups[0]
	if kafka.ErrorCode(one.ErrorCode) != kafka.ErrGroupIDNotFound && !r.unavailable(one.ErrorCode) {
		r.Fail("group %s is described as a streams group: %+v", g.id, one)
	}
}
