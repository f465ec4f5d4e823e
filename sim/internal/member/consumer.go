package member

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/jepsen/check/groups"
	"odradek/sim/chance"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// consumer is a member's state in the consumer protocol (KIP-848).
type consumer struct {
	// full makes the next heartbeat include all fields, as required after a lost response.
	full bool
	// unsure is set if a heartbeat response was lost, so the member may have missed an instruction to
	// revoke partitions.
	unsure bool
	// target is the last assignment received. targetPending is set until it has been reconciled.
	target        []kafka.TopicPartition
	targetPending bool
	// acknowledge is set if the member has reconciled the target and must report its new partitions.
	acknowledge bool
	// attributed are the partitions that the coordinator considers the member to own: the partitions
	// that the member last reported, plus all assigned to it since then, even if it never claimed
	// them.
	attributed []kafka.TopicPartition
}

// Member epochs for leaving the group permanently and, for a static member, temporarily.
const (
	leaveEpoch       = -1
	staticLeaveEpoch = -2
)

// On average, one poll in slowToReconcile postpones reconciliation, to model a slow revocation.
const slowToReconcile = 3

// pollConsumer reconciles a pending assignment, and sends a heartbeat if one is due.
func (m *Member) pollConsumer(t *task.Task, op *chance.Stream, busy bool) {
	if m.consumer.targetPending && !busy && !op.OneIn(slowToReconcile) {
		m.reconcile(t, op)
	}
	if m.dead || !m.joining && !m.consumer.acknowledge && t.Now() < m.next {
		return
	}
	m.sendConsumerHeartbeat(t, op)
}

// reconcile commits and releases the revoked partitions, and then claims the new ones.
func (m *Member) reconcile(t *task.Task, op *chance.Stream) {
	wanted := map[kafka.TopicPartition]bool{}
	for _, p := range m.consumer.target {
		wanted[p] = true
	}
	var leaving []*Claim
	for _, c := range m.claims {
		if !wanted[c.partition()] {
			leaving = append(leaving, c)
		}
	}
	if len(leaving) > 0 {
		m.commit(t, op, leaving)
		if m.dead || m.epoch == 0 {
			return
		}
	}
	for _, c := range leaving {
		m.release(c)
	}
	for _, p := range m.consumer.target {
		if m.claimed(p) == nil {
			topic, _ := m.topicWith(p.Topic)
			m.claim(topic, p.Partition)
		}
	}
	m.consumer.targetPending, m.consumer.acknowledge = false, true
}

// sendConsumerHeartbeat sends a ConsumerGroupHeartbeat to join or stay in the group.
func (m *Member) sendConsumerHeartbeat(t *task.Task, op *chance.Stream) {
	request := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	request.SetVersion(between(op, 0, 1))
	if m.Regex {
		request.SetVersion(1)
	}
	if m.id == "" && (request.Version == 1 || op.OneIn(2)) {
		m.Record.ids++
		m.id = groups.MemberID(fmt.Sprintf("%s-%d", m.Name, m.Record.ids))
	}
	request.Group, request.MemberID, request.InstanceID = string(m.Group), string(m.id), m.instance()
	kind, full := groups.Beats, m.consumer.full || m.joining
	if m.joining {
		kind = groups.Joins
	} else {
		request.MemberEpoch = int32(m.epoch)
	}
	if full {
		request.RebalanceTimeoutMillis = int32(m.Rebalance.Milliseconds())
		m.setSubscription(op, request)
	}
	if full || m.consumer.acknowledge {
		request.Topics = m.owned()
	}
	m.next = t.Now().Plus(m.Heartbeat)
	index, response := m.call(t, op, kind, groups.Epoch(request.MemberEpoch), request)
	result, ok := response.(*kmsg.ConsumerGroupHeartbeatResponse)
	if !ok {
		m.consumer.full = true
		m.consumer.unsure = m.consumer.unsure || index >= 0
		return
	}
	m.onHeartbeatResponse(t, index, request, result)
}

// setSubscription adds the subscribed topics to a request. With Regex, half of them are given as a
// regular expression, which is sometimes parenthesised so that its text changes but its matches do
// not.
func (m *Member) setSubscription(op *chance.Stream, request *kmsg.ConsumerGroupHeartbeatRequest) {
	request.SubscribedTopicNames = []string{}
	for _, topic := range m.namedTopics() {
		request.SubscribedTopicNames = append(request.SubscribedTopicNames, topic.Name)
	}
	if !m.Regex {
		return
	}
	var names []string
	for _, topic := range m.subscribed[len(m.namedTopics()):] {
		names = append(names, regexp.QuoteMeta(topic.Name))
	}
	text := strings.Join(names, "|")
	if other := op.Fork("regex"); text != "" && other.OneIn(8) {
		text = "(" + text + ")"
	}
	request.SubscribedTopicRegex = &text
}

// namedTopics returns the topics that the member subscribes to by name.
func (m *Member) namedTopics() []Topic {
	if m.Regex && m.Protocol == Consumer {
		return m.subscribed[:len(m.subscribed)/2]
	}
	return m.subscribed
}

// owned returns the member's partitions in heartbeat format.
func (m *Member) owned() []kmsg.ConsumerGroupHeartbeatRequestTopic {
	all := []kmsg.ConsumerGroupHeartbeatRequestTopic{}
	for _, topic := range m.All {
		one := kmsg.NewConsumerGroupHeartbeatRequestTopic()
		one.TopicID = topic.ID
		for _, c := range m.claims {
			if c.Topic == topic {
				one.Partitions = append(one.Partitions, int32(c.Partition))
			}
		}
		if len(one.Partitions) > 0 {
			all = append(all, one)
		}
	}
	return all
}

// onHeartbeatResponse handles a ConsumerGroupHeartbeat response.
func (m *Member) onHeartbeatResponse(t *task.Task, index int,
	request *kmsg.ConsumerGroupHeartbeatRequest,
	result *kmsg.ConsumerGroupHeartbeatResponse) {
	code := kafka.ErrorCode(result.ErrorCode)
	if code == kafka.None && result.MemberID != nil && m.id == "" {
		m.id = groups.MemberID(*result.MemberID)
	}
	m.recordResponse(index, m.id, code, groups.Epoch(result.MemberEpoch))
	switch code {
	case kafka.None:
	case kafka.ErrUnreleasedInstanceID, kafka.ErrGroupMaxSizeReached:
		t.Sleep(retryPause)
		return
	default:
		if groups.Indeterminate(code) {
			m.consumer.unsure = true
		}
		if !m.handleError(t, code) {
			m.Complain("ConsumerGroupHeartbeat returned unexpected error %v", code)
		}
		return
	}
	m.joining = false
	m.setEpoch(groups.Epoch(result.MemberEpoch))
	m.consumer.full, m.consumer.acknowledge = false, false
	if interval := time.Duration(result.HeartbeatIntervalMillis) * time.Millisecond; interval > 0 {
		m.next = t.Now().Plus(min(interval, m.Heartbeat))
	}
	if result.Assignment != nil {
		m.consumer.target, m.consumer.targetPending = m.assigned(result.Assignment), true
		m.consumer.unsure = m.consumer.unsure && request.SubscribedTopicNames == nil
	}
	if request.Topics != nil {
		m.consumer.attributed = nil
		for _, c := range m.claims {
			m.consumer.attributed = append(m.consumer.attributed, c.partition())
		}
	}
	if request.Topics != nil || result.Assignment != nil {
		m.consumer.attributed = append(m.consumer.attributed, m.consumer.target...)
	}
	m.Record.Requests[index].Owes = m.revocationPending()
}

// revocationPending reports whether the coordinator may be waiting for the member to revoke a
// partition. That includes a partition that was assigned and withdrawn while the member was busy,
// because the coordinator cannot know that it was never claimed. So a busy member can be fenced
// although it had nothing to revoke.
//
// Source: Kafka's CurrentAssignmentBuilder treats a heartbeat that omits the owned partitions as
// still owning all of them.
func (m *Member) revocationPending() bool {
	return m.consumer.unsure || slices.ContainsFunc(m.consumer.attributed,
		func(p kafka.TopicPartition) bool { return !slices.Contains(m.consumer.target, p) })
}

func (m *Member) assigned(a *kmsg.ConsumerGroupHeartbeatResponseAssignment) []kafka.TopicPartition {
	var all []kafka.TopicPartition
	for _, topic := range a.Topics {
		if _, known := m.topicWith(topic.TopicID); !known {
			m.Complain("ConsumerGroupHeartbeat assigned an unsubscribed topic")
			return nil
		}
		for _, partition := range topic.Partitions {
			all = append(all, kafka.TopicPartition{Topic: topic.TopicID,
				Partition: kafka.Partition(partition)})
		}
	}
	return all
}

// leaveConsumer leaves the group. A static member sometimes leaves only temporarily.
func (m *Member) leaveConsumer(t *task.Task, op *chance.Stream) {
	request := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	request.SetVersion(between(op, 0, 1))
	request.Group, request.MemberID, request.InstanceID = string(m.Group), string(m.id), m.instance()
	request.MemberEpoch = leaveEpoch
	if m.Instance != "" && op.OneIn(2) {
		request.MemberEpoch = staticLeaveEpoch
	}
	index, response := m.call(t, op, groups.Leaves, groups.Epoch(request.MemberEpoch), request)
	result, ok := response.(*kmsg.ConsumerGroupHeartbeatResponse)
	if !ok {
		return
	}
	code := kafka.ErrorCode(result.ErrorCode)
	m.recordResponse(index, m.id, code, groups.Epoch(result.MemberEpoch))
	if code != kafka.None && !m.handleError(t, code) {
		m.Complain("ConsumerGroupHeartbeat (leave) returned unexpected error %v", code)
	}
}
