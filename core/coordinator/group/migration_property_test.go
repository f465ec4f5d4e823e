package group_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
	"pgregory.net/rapid"

	"odradek/core/coordinator"
	"odradek/core/kafka"
	"odradek/dev/testkit/suite"
)

// Applications that follow their protocol stop, and start with either protocol, under failovers,
// failed writes and topic changes. Whenever the faults end, each partition gets one consumer.
//
//soak:random
func TestMigrationsAssignEveryPartition(t *testing.T) {
	suite.QuickChecks(t, 8)
	rapid.Check(t, func(t *rapid.T) {
		m := &migration{randomRun: newRandomRun(t)}
		m.settings.Classic.GroupMaxSize = 100
		m.settings.Consumer.SessionTimeout = 6 * time.Second
		m.settings.Consumer.AssignmentInterval = pick(t, "interval", 0, time.Second)
		for i := range pick(t, "applications", 2, 3) {
			a := &application{
				topics: pick(t, "topics", []string{"t", "u"}, []string{"t"}, []string{"t\nu"})}
			if pick(t, "static", true, true, false) {
				a.instance = new(fmt.Sprint("i", i))
			}
			m.applications = append(m.applications, a)
		}
		m.deliver = m.dispatch
		actions := []func(*rapid.T){m.redeploy, m.stop, m.redeploy, m.pollOne, m.tick, m.growTopic,
			m.failOver, m.failNextWrite, m.changeTopics}
		for range 12 {
			for range rapid.IntRange(2, 6).Draw(t, "faults") {
				actions[rapid.IntRange(0, len(actions)-1).Draw(t, "action")](t)
			}
			m.converge(t)
		}
	})
}

type migration struct {
	*randomRun
	applications []*application
}

// application is a consumer. With the classic protocol, it rebalances eagerly.
type application struct {
	instance *string
	topics   []string
	// seen is the version of the topics that the application has reacted to.
	seen    int64
	stopped bool
	process
}

// process is the state that an application loses when it restarts.
type process struct {
	pending coordinator.Ticket
	// consumer is nil with the classic protocol, which uses the other fields.
	consumer *fakeConsumer
	id       string
	// joined is nil if the process must join, and assignment is nil if it must sync.
	joined     *kmsg.JoinGroupResponse
	assignment *kmsg.ConsumerMemberAssignment
	// rejoinedAt is the version of the topics at the last join with a member ID.
	rejoinedAt int64
}

func (m *migration) drawApplication(t *rapid.T) *application {
	return m.applications[rapid.IntRange(0, len(m.applications)-1).Draw(t, "application")]
}

func (m *migration) pollOne(t *rapid.T) { m.poll(t, m.drawApplication(t)) }

func (m *migration) tick(t *rapid.T) {
	m.pass(time.Second)
	m.expire(t)
}

func (m *migration) growTopic(*rapid.T) { m.topics.create("t", m.topics[0].partitions+1) }

func (m *migration) stop(t *rapid.T) { m.shutDown(t, m.drawApplication(t)) }

func (m *migration) shutDown(t *rapid.T, a *application) {
	if a.consumer != nil && rapid.Bool().Draw(t, "leaves") {
		a.consumer.epoch = int32(kafka.LeaveEpoch)
		if a.instance != nil {
			a.consumer.epoch = int32(kafka.StaticLeaveEpoch)
		}
		m.poll(t, a)
	}
	a.process = process{}
	a.stopped = true
}

func (m *migration) redeploy(t *rapid.T) {
	a := m.drawApplication(t)
	m.shutDown(t, a)
	a.stopped = false
	if rapid.Bool().Draw(t, "consumer protocol") {
		a.consumer = &fakeConsumer{id: fmt.Sprint("m", m.tickets)}
	}
	for range pick(t, "requests", 3, 2, 1) {
		m.poll(t, a)
	}
}

// poll sends an application's next request, unless it is waiting for a response.
func (m *migration) poll(t *rapid.T, a *application) {
	if !a.stopped && m.inFlight[a.pending] == nil {
		m.request(t, &a.pending, a.nextRequest(m.topics))
	}
}

func (a *application) nextRequest(image topics) kmsg.Request {
	switch {
	case a.consumer != nil:
		return &kmsg.ConsumerGroupHeartbeatRequest{Version: 1, Group: "a", MemberID: a.consumer.id,
			InstanceID: a.instance, MemberEpoch: a.consumer.epoch, RebalanceTimeoutMillis: 8000,
			SubscribedTopicNames: a.topics,
			Topics:               append([]kmsg.ConsumerGroupHeartbeatRequestTopic{}, a.consumer.owned...)}
	case a.joined == nil:
		a.assignment = nil
		if a.id != "" {
			a.rejoinedAt = image.Version()
		}
		return &kmsg.JoinGroupRequest{Version: 9, Group: "a", MemberID: a.id, InstanceID: a.instance,
			SessionTimeoutMillis: 6000, RebalanceTimeoutMillis: 8000, ProtocolType: "consumer",
			Protocols: []kmsg.JoinGroupRequestProtocol{
				{Name: "range", Metadata: subscription(strings.Join(a.topics, "+"))}}}
	case a.assignment == nil:
		return &kmsg.SyncGroupRequest{Version: 4, Group: "a", MemberID: a.id, InstanceID: a.instance,
			Generation: a.joined.Generation, GroupAssignment: roundRobin(a.joined.Members, image)}
	}
	return &kmsg.HeartbeatRequest{Version: 4, Group: "a", MemberID: a.id, InstanceID: a.instance,
		Generation: a.joined.Generation}
}

// roundRobin is the assignor of a classic leader.
func roundRobin(members []kmsg.JoinGroupResponseMember, image topics) (
	result []kmsg.SyncGroupRequestGroupAssignment) {
	assignments := make([]kmsg.ConsumerMemberAssignment, len(members))
	for _, topic := range image {
		var subscribers []*kmsg.ConsumerMemberAssignment
		for i, member := range members {
			if slices.Contains(strings.Split(topicsOf(member.ProtocolMetadata), "+"), topic.name) {
				subscribers = append(subscribers, &assignments[i])
			}
		}
		for p := int32(0); p < topic.partitions && subscribers != nil; p++ {
			owner := subscribers[int(p)%len(subscribers)]
			owner.Topics = append(owner.Topics,
				kmsg.ConsumerMemberAssignmentTopic{Topic: topic.name, Partitions: []int32{p}})
		}
	}
	for i, member := range members {
		result = append(result, kmsg.SyncGroupRequestGroupAssignment{MemberID: member.MemberID,
			MemberAssignment: assignments[i].AppendTo(nil)})
	}
	return result
}

func (m *migration) dispatch(response coordinator.Response) {
	for _, a := range m.applications {
		if a.pending == response.Ticket {
			a.onResponse(response.Response, m.topics.Version())
		}
	}
}

func (a *application) onResponse(response kmsg.Response, version int64) {
	var code int16
	switch r := response.(type) {
	case *kmsg.ConsumerGroupHeartbeatResponse:
		a.consumer.onResponse(r)
	case *kmsg.JoinGroupResponse:
		code = r.ErrorCode
		a.id = r.MemberID
		a.joined = r
	case *kmsg.SyncGroupResponse:
		code = r.ErrorCode
		a.assignment = &kmsg.ConsumerMemberAssignment{}
		if code == 0 {
			suite.MustSucceed(a.assignment.ReadFrom(r.MemberAssignment))
			a.seen = max(a.seen, a.rejoinedAt)
		}
	case *kmsg.HeartbeatResponse:
		code = r.ErrorCode
		if a.seen != version {
			a.joined = nil
		}
	}
	switch kafka.ErrorCode(code) {
	case kafka.None:
	case kafka.ErrUnknownMemberID, kafka.ErrFencedInstanceID:
		a.process = process{}
	default:
		a.joined = nil
	}
}

// owned lists the application's partitions, each as "topic/partition".
func (a *application) owned(image topics) (list []string) {
	add := func(topic string, partitions []int32) {
		for _, p := range partitions {
			list = append(list, fmt.Sprintf("%s/%d", topic, p))
		}
	}
	if a.consumer != nil {
		for _, t := range a.consumer.owned {
			name, _ := image.TopicName(t.TopicID)
			add(name, t.Partitions)
		}
	} else if a.assignment != nil {
		for _, t := range a.assignment.Topics {
			add(t.Topic, t.Partitions)
		}
	}
	return list
}

// converge runs without faults for several session timeouts, and checks the assignment.
func (m *migration) converge(t *rapid.T) {
	m.failWrite = false
	m.reloads = false
	for range 40 {
		for _, a := range m.applications {
			m.poll(t, a)
		}
		m.tick(t)
	}
	m.reloads = true
	m.verify()
	want, got := map[string]int{}, map[string]int{}
	for i, a := range m.applications {
		a.seen = m.topics.Version()
		if a.stopped {
			continue
		}
		subscribed := map[string]int{}
		for _, name := range a.topics {
			id, _ := m.topics.TopicID(name)
			for p := range m.topics.PartitionCount(id) {
				subscribed[fmt.Sprintf("%s/%d", name, p)] = 1
			}
		}
		for _, partition := range a.owned(m.topics) {
			got[partition]++
			if subscribed[partition] == 0 {
				t.Fatalf("application %d owns %s, but subscribes to %q", i, partition, a.topics)
			}
		}
		maps.Copy(want, subscribed)
	}
	if !maps.Equal(got, want) {
		t.Fatalf("the consumers of each partition are %v, want %v", got, want)
	}
}
