package bench

import (
	"fmt"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/netio/wait"
)

const (
	// fleet is the group of the scripts that need only one.
	fleet = "fleet"
	// leaveEpoch is the member epoch with which a member leaves its group.
	leaveEpoch = -1
	// heartbeatInterval is the pause between rounds of heartbeats while a group converges.
	heartbeatInterval = 250 * time.Millisecond
)

// member is a member of a consumer, share or streams group.
type member struct {
	group, id string
	epoch     int32
	// topics or pattern is the subscription.
	topics  []string
	pattern *string
	// assigned holds the partitions by topic ID, or the tasks by subtopology.
	assigned map[string][]int32
}

// tolerated returns the errors that a heartbeat may get. If a member retries leaving, its first
// attempt may have succeeded.
func (m *member) tolerated() []*kerr.Error {
	if m.epoch == leaveEpoch {
		return []*kerr.Error{kerr.UnknownMemberID}
	}
	return nil
}

// protocol is a group protocol in which the coordinator computes the assignment.
type protocol struct {
	// heartbeat acknowledges the member's assignment, and updates the member from the response.
	heartbeat func(*conn, *member)
	// describe returns the number of members in the group fleet.
	describe func(*conn) int
}

func growConsumerMembers(t *trial) {
	t.useMembers(protocol{consumerHeartbeat, describeConsumers}, t.fixed(4000), 1)
}

func growShareMembers(t *trial) {
	t.startCoordinator(shareCoordinator)
	t.useMembers(protocol{shareHeartbeat, describeShareGroup}, t.fixed(100), 10)
}

func growStreamsMembers(t *trial) {
	t.useMembers(protocol{streamsHeartbeat, describeStreamsGroup}, t.fixed(100), 10)
}

func (t *trial) useMembers(p protocol, topicCount, partitions int) {
	t.startCoordinator(groupCoordinator)
	topics := t.createTopics(numbered("topic", topicCount), partitions)
	var members []*member
	for _, id := range numbered("member", t.size) {
		members = append(members, &member{group: fleet, id: id, topics: topics.names})
	}
	conns := t.connect(t.size)
	heartbeats := func() { together(t.size, func(i int) { p.heartbeat(conns[i], members[i]) }) }
	t.step("join")
	heartbeats()
	t.step("converge")
	t.converge(members, topics.total(), heartbeats)
	t.step("describe")
	t.expect("members", t.size, p.describe(t.admin))
	heartbeats()
	t.restartAnd(func() { p.heartbeat(t.admin, members[0]) })
	t.step("reconnect")
	conns = t.connect(t.size)
	heartbeats()
	t.step("leave")
	for _, m := range members {
		m.epoch = leaveEpoch
	}
	heartbeats()
	t.await("members", 0, func() int { return p.describe(t.admin) })
}

func widenPattern(t *trial) {
	t.startCoordinator(groupCoordinator)
	t.createTopics(numbered("cdc"+strings.Repeat("x", 209), t.size), 1)
	m := &member{group: fleet, id: "member", pattern: new("cdc.*")}
	heartbeat := func() { consumerHeartbeat(t.admin, m) }
	t.step("join")
	t.converge([]*member{m}, t.size, heartbeat)
	t.expect("members", 1, describeConsumers(t.admin))
	t.restartAnd(heartbeat)
}

func growPatterns(t *trial) {
	t.startCoordinator(groupCoordinator)
	topics := t.createTopics(numbered("topic", t.fixed(1000)), 1)
	var members []*member
	for i, group := range numbered("group", t.size) {
		pattern := fmt.Sprintf("(%s|%s).*", topics.names[i%len(topics.names)], group)
		members = append(members, &member{group: group, id: "member", pattern: &pattern})
	}
	heartbeats := func() { t.each(t.size, func(c *conn, i int) { consumerHeartbeat(c, members[i]) }) }
	t.step("join")
	t.converge(members, t.size, heartbeats)
	t.step("create a topic")
	t.createTopic("another", 1)
	heartbeats()
	t.restartAnd(heartbeats)
}

// converge sends heartbeats until all partitions are assigned, and no member is needlessly idle.
// partitions is the total of all groups.
func (t *trial) converge(members []*member, partitions int, heartbeats func()) {
	type partition struct {
		group, topic string
		index        int32
	}
	t.await("unassigned partitions and idle members", 0, func() int {
		wait.Sleep(t.ctx, heartbeatInterval)
		heartbeats()
		assigned := map[partition]bool{}
		busy := map[*member]bool{}
		for _, m := range members {
			for topic, indexes := range m.assigned {
				for _, index := range indexes {
					assigned[partition{m.group, topic, index}] = true
					busy[m] = true
				}
			}
		}
		idle := max(0, min(len(members), partitions)-len(busy))
		return partitions - len(assigned) + idle
	})
}

func consumerHeartbeat(c *conn, m *member) {
	request := &kmsg.ConsumerGroupHeartbeatRequest{
		Version: 1, Group: m.group, MemberID: m.id, MemberEpoch: m.epoch, RebalanceTimeoutMillis: -1}
	if m.epoch == 0 {
		request.RebalanceTimeoutMillis = timeoutMillis
		request.SubscribedTopicNames = m.topics
		request.SubscribedTopicRegex = m.pattern
	}
	request.Topics = []kmsg.ConsumerGroupHeartbeatRequestTopic{}
	for id, partitions := range m.assigned {
		request.Topics = append(request.Topics, kmsg.ConsumerGroupHeartbeatRequestTopic{
			TopicID: [16]byte([]byte(id)), Partitions: partitions})
	}
	response := call[kmsg.ConsumerGroupHeartbeatResponse](c, request, m.tolerated()...)
	m.epoch = response.MemberEpoch
	if response.Assignment == nil {
		return
	}
	m.assigned = map[string][]int32{}
	for _, topic := range response.Assignment.Topics {
		m.assigned[string(topic.TopicID[:])] = topic.Partitions
	}
}

func shareHeartbeat(c *conn, m *member) {
	request := &kmsg.ShareGroupHeartbeatRequest{
		Version: 1, GroupID: m.group, MemberID: m.id, MemberEpoch: m.epoch}
	if m.epoch == 0 {
		request.SubscribedTopicNames = m.topics
	}
	response := call[kmsg.ShareGroupHeartbeatResponse](c, request, m.tolerated()...)
	m.epoch = response.MemberEpoch
	if response.Assignment == nil {
		return
	}
	m.assigned = map[string][]int32{}
	for _, topic := range response.Assignment.TopicPartitions {
		m.assigned[string(topic.TopicID[:])] = topic.Partitions
	}
}

// streamsHeartbeat uses a topology with one stateless subtopology per topic.
func streamsHeartbeat(c *conn, m *member) {
	none := []kmsg.TaskIDs{}
	request := &kmsg.StreamsGroupHeartbeatRequest{
		Group: m.group, MemberID: m.id, MemberEpoch: m.epoch, RebalanceTimeoutMillis: -1,
		ActiveTasks: none, StandbyTasks: none, WarmupTasks: none}
	if m.epoch == 0 {
		request.RebalanceTimeoutMillis = timeoutMillis
		request.ProcessID = &m.id
		request.Topology = &kmsg.StreamsGroupHeartbeatRequestTopology{}
		for _, topic := range m.topics {
			request.Topology.Subtopologies = append(request.Topology.Subtopologies,
				kmsg.StreamsGroupHeartbeatRequestTopologySubtopology{
					SubtopologyID: topic, SourceTopics: []string{topic}})
		}
	}
	for id, partitions := range m.assigned {
		request.ActiveTasks = append(request.ActiveTasks,
			kmsg.TaskIDs{SubtopologyID: id, Partitions: partitions})
	}
	response := call[kmsg.StreamsGroupHeartbeatResponse](c, request, m.tolerated()...)
	m.epoch = response.MemberEpoch
	if response.ActiveTasks == nil {
		return
	}
	m.assigned = map[string][]int32{}
	for _, tasks := range response.ActiveTasks {
		m.assigned[tasks.SubtopologyID] = tasks.Partitions
	}
}

func describeConsumers(c *conn) int {
	request := &kmsg.ConsumerGroupDescribeRequest{Groups: []string{fleet}}
	return len(first(call[kmsg.ConsumerGroupDescribeResponse](c, request).Groups).Members)
}

func describeShareGroup(c *conn) int {
	request := &kmsg.ShareGroupDescribeRequest{Version: 1, GroupIDs: []string{fleet}}
	return len(first(call[kmsg.ShareGroupDescribeResponse](c, request).Groups).Members)
}

func describeStreamsGroup(c *conn) int {
	request := &kmsg.StreamsGroupDescribeRequest{Groups: []string{fleet}}
	return len(first(call[kmsg.StreamsGroupDescribeResponse](c, request).Groups).Members)
}
