package group_test

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
	"pgregory.net/rapid"

	"odradek/core/coordinator"
	"odradek/core/coordinator/group/consumer"
	"odradek/dev/testkit/suite"
	_ "odradek/dev/testkit/suite/fixedseed"
)

// fakeConsumer is the client-side state of a member that uses the consumer protocol.
type fakeConsumer struct {
	group, id string
	instance  *string
	epoch     int32
	// owned is the last assignment received.
	owned   []kmsg.ConsumerGroupHeartbeatRequestTopic
	pending coordinator.Ticket
}

// consumer picks a random consumer-protocol member, creating it if needed.
func (p *randomRun) consumer(t *rapid.T) *fakeConsumer {
	i := rapid.IntRange(0, 3).Draw(t, "consumer")
	for len(p.consumers) <= i {
		m := fakeConsumer{group: drawGroup(t), id: string(rune('p' + len(p.consumers)))}
		if rapid.IntRange(0, 2).Draw(t, "static") == 0 {
			instance := rapid.SampledFrom([]string{"i", "j"}).Draw(t, "instance")
			m.instance = &instance
		}
		p.consumers = append(p.consumers, m)
	}
	return &p.consumers[i]
}

// beat sends a ConsumerGroupHeartbeat, which may be invalid.
func (p *randomRun) beat(t *rapid.T) {
	m := p.consumer(t)
	q := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	q.Version, q.Group, q.MemberID, q.InstanceID = 1, m.group, m.id, m.instance
	q.MemberEpoch, q.Topics = m.epoch, m.owned
	switch rapid.IntRange(0, 9).Draw(t, "how") {
	case 0:
		q.MemberEpoch = rapid.SampledFrom([]int32{-1, -2, 0, 1, 7}).Draw(t, "epoch")
	case 1:
		q.Topics = nil
	case 2:
		q.MemberEpoch = 0
		q.InstanceID = new(pick(t, "another instance", "i", "j"))
	}
	if q.MemberEpoch == 0 {
		q.Topics = []kmsg.ConsumerGroupHeartbeatRequestTopic{}
	}
	if q.MemberEpoch == 0 || rapid.IntRange(0, 3).Draw(t, "all is said") == 0 {
		q.RebalanceTimeoutMillis = 8000
		q.SubscribedTopicNames = rapid.SampledFrom([][]string{{"t"}, {"t", "u"}, {}, {"t\nu"}}).
			Draw(t, "names")
		regex := rapid.SampledFrom([]string{"", "", "u|none", "("}).Draw(t, "regex")
		q.SubscribedTopicRegex = &regex
	}
	p.expire(t)
	p.request(t, &m.pending, q)
}

func (m *fakeConsumer) onResponse(response kmsg.Response) {
	r := response.(*kmsg.ConsumerGroupHeartbeatResponse)
	m.pending = 0
	if r.ErrorCode != 0 || r.MemberEpoch < 0 {
		m.epoch, m.owned = 0, nil
		return
	}
	m.epoch = r.MemberEpoch
	if r.Assignment == nil {
		return
	}
	m.owned = []kmsg.ConsumerGroupHeartbeatRequestTopic{}
	for _, held := range r.Assignment.Topics {
		m.owned = append(m.owned, kmsg.ConsumerGroupHeartbeatRequestTopic(held))
	}
}

// commitAsConsumer commits an offset with a member epoch.
func (p *randomRun) commitAsConsumer(t *rapid.T) {
	m := p.consumer(t)
	q := kmsg.NewPtrOffsetCommitRequest()
	q.Version, q.Group, q.MemberID, q.Generation = 9, m.group, m.id, m.epoch
	topic, partition := kmsg.NewOffsetCommitRequestTopic(), kmsg.NewOffsetCommitRequestTopicPartition()
	topic.Topic, partition.Offset = "t", rapid.Int64Range(0, 99).Draw(t, "offset")
	topic.Partitions = append(topic.Partitions, partition)
	q.Topics = append(q.Topics, topic)
	p.sendAs(&fakeMember{}, t, q)
}

// changePolicy changes the migration policy, the assignment interval and the maximum group size.
func (p *randomRun) changePolicy(t *rapid.T) {
	p.settings.Consumer.MigrationPolicy = rapid.SampledFrom([]consumer.MigrationPolicy{
		consumer.MigrationBidirectional, consumer.MigrationBidirectional, consumer.MigrationDisabled,
		consumer.MigrationUpgrade, consumer.MigrationDowngrade}).Draw(t, "policy")
	p.settings.Consumer.AssignmentInterval = rapid.SampledFrom([]time.Duration{0, time.Second}).
		Draw(t, "interval")
	p.settings.Consumer.MaxSize = rapid.IntRange(2, 9).Draw(t, "max size")
}

// A group with both classic and consumer-protocol members becomes Stable if every member follows
// its protocol. Classic members rejoin when a heartbeat fails.
//
//soak:random
func TestMixedGroupConverges(t *testing.T) {
	suite.QuickChecks(t, 10)
	rapid.Check(t, func(t *rapid.T) {
		p := newRandomRun(t)
		p.badLeaders = 1
		p.settings.Classic.GroupMaxSize = 10
		p.settings.Consumer.AssignmentInterval = 0
		p.topics.create("v", 5)
		for range rapid.IntRange(1, 4).Draw(t, "classic members") {
			p.members = append(p.members, fakeMember{group: "a", generation: -1})
		}
		p.stabiliseGroup(t, "a")
		for i := range rapid.IntRange(1, 3).Draw(t, "consumers") {
			p.consumers = append(p.consumers, fakeConsumer{group: "a", id: string(rune('p' + i))})
		}
		for range 12 {
			for i := range p.consumers {
				p.validHeartbeat(t, &p.consumers[i])
			}
			for i := range p.members {
				p.stepClassicMember(t, &p.members[i])
			}
			p.pass(time.Second)
			p.expire(t)
		}
		q := kmsg.NewPtrListGroupsRequest()
		q.Version, q.StatesFilter, q.TypesFilter = 5, []string{"stable"}, []string{"consumer"}
		_, d := p.send(t, coordinator.Client{}, q)
		_, responses := p.write(t, d)
		if groups := responses[0].Response.(*kmsg.ListGroupsResponse).Groups; len(groups) != 1 {
			t.Fatalf("the group has not settled: %v", stored(t, p.coordinator))
		}
	})
}

func (p *randomRun) validHeartbeat(t *rapid.T, m *fakeConsumer) {
	q := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	q.Version, q.Group, q.MemberID, q.MemberEpoch = 1, m.group, m.id, m.epoch
	q.Topics = m.owned
	if m.epoch == 0 {
		q.RebalanceTimeoutMillis, q.SubscribedTopicNames = 8000, []string{"v"}
		q.Topics = []kmsg.ConsumerGroupHeartbeatRequestTopic{}
	}
	p.request(t, &m.pending, q)
}

// stepClassicMember sends a heartbeat and, if it fails, rejoins and syncs. The member owns no
// partitions when it joins.
func (p *randomRun) stepClassicMember(t *rapid.T, m *fakeMember) {
	q := kmsg.NewPtrHeartbeatRequest()
	q.Version, q.Group, q.MemberID, q.Generation = 4, m.group, m.id, m.generation
	_, d := p.send(t, coordinator.Client{ID: "c", Host: "/h"}, q)
	_, responses := p.write(t, d)
	if responses[0].Response.(*kmsg.HeartbeatResponse).ErrorCode == 0 {
		return
	}
	join := kmsg.NewPtrJoinGroupRequest()
	join.Version, join.Group, join.MemberID = 9, m.group, m.id
	join.SessionTimeoutMillis, join.RebalanceTimeoutMillis = 6000, 8000
	join.ProtocolType = "consumer"
	protocol := kmsg.NewJoinGroupRequestProtocol()
	protocol.Name, protocol.Metadata = "range", subscription("v")
	join.Protocols = append(join.Protocols, protocol)
	p.sendAs(m, t, join)
	p.syncMember(t, m, 4, m.generation)
}
