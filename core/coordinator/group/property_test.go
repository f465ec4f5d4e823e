package group_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
	"pgregory.net/rapid"

	"odradek/core/coordinator"
	"odradek/core/coordinator/group"
	"odradek/core/kafka"
	"odradek/dev/testkit/suite"
)

// TestReplayMatchesLiveState sends random requests of all group types for the same group IDs. After
// each decision, written or not, a reload from each form of the log must respond like the live one.
//
//soak:random
func TestReplayMatchesLiveState(t *testing.T) {
	suite.QuickChecks(t, 5)
	rapid.Check(t, func(t *rapid.T) {
		p := newRandomRun(t)
		actions := map[string]func(*rapid.T){
			"join":       p.join,
			"sync":       p.sync,
			"settle":     p.stabilise,
			"heartbeat":  p.heartbeat,
			"leave":      p.leave,
			"commit":     p.commit,
			"delete":     p.delete,
			"look":       p.readOnly,
			"pass":       p.passTime,
			"clean up":   p.cleanUp,
			"topics":     p.changeTopics,
			"restart":    p.failOver,
			"beat":       p.beat,
			"beat more":  p.beat,
			"commit 2":   p.commitAsConsumer,
			"policy":     p.changePolicy,
			"settings":   p.changeSettings,
			"fail":       p.failNextWrite,
			"limit":      p.changeBatchLimit,
			"transact":   p.transact,
			"other type": p.beatOtherType,
		}
		for range 2 {
			t.Repeat(actions)
		}
		p.checkDrains(t)
	})
}

// randomRun applies random operations to a world. Members mostly follow the protocol, but sometimes
// send wrong generations and member IDs.
type randomRun struct {
	*world
	members   []fakeMember
	consumers []fakeConsumer
	// badLeaders limits how faulty the assignment from a group leader may be: 0 allows only valid
	// ones, 1 also allows assigning a partition twice, and 2 also allows unparsable bytes.
	badLeaders int
	// failWrite makes the next write fail.
	failWrite bool
	// deliver passes a response to its client.
	deliver func(coordinator.Response)
}

// fakeMember is the client-side state of a classic member.
type fakeMember struct {
	group, id  string
	instance   *string
	generation int32
	leader     bool
	all        []string
	// pending is the ticket of the request in flight.
	pending coordinator.Ticket
}

func newRandomRun(t *rapid.T) *randomRun {
	p := &randomRun{world: newWorld(), badLeaders: 2}
	p.reloads = true
	p.deliver = p.dispatch
	p.settings.Classic.GroupMaxSize = 4
	p.topics.create("t", 2)
	p.topics.create("u", 2)
	return p
}

func (p *randomRun) dispatch(a coordinator.Response) {
	for i := range p.members {
		if m := &p.members[i]; m.pending == a.Ticket {
			m.onResponse(a.Response)
		}
	}
	for i := range p.consumers {
		if m := &p.consumers[i]; m.pending == a.Ticket {
			m.onResponse(a.Response)
		}
	}
}

func (m *fakeMember) onResponse(response kmsg.Response) {
	m.pending = 0
	switch r := response.(type) {
	case *kmsg.JoinGroupResponse:
		if m.id = r.MemberID; r.ErrorCode != 0 {
			return
		}
		m.generation, m.leader, m.all = r.Generation, r.LeaderID == r.MemberID, nil
		for _, member := range r.Members {
			m.all = append(m.all, member.MemberID)
		}
	case *kmsg.SyncGroupResponse:
		if kafka.ErrorCode(r.ErrorCode) == kafka.ErrUnknownMemberID {
			m.id = ""
		}
	}
}

// drawGroup picks one of two group IDs.
func drawGroup(t *rapid.T) string { return pick(t, "group", "a", "a", "a\x00\n:é") }

// member picks a random member, creating it if needed.
func (p *randomRun) member(t *rapid.T) *fakeMember {
	i := rapid.IntRange(0, 6).Draw(t, "member")
	for len(p.members) <= i {
		m := fakeMember{group: drawGroup(t), generation: -1}
		if rapid.Bool().Draw(t, "static") {
			instance := rapid.SampledFrom([]string{"i", "j"}).Draw(t, "instance")
			m.instance = &instance
		}
		p.members = append(p.members, m)
	}
	return &p.members[i]
}

func (p *randomRun) sendAs(m *fakeMember, t *rapid.T, q kmsg.Request) {
	p.request(t, &m.pending, q)
}

func (p *randomRun) join(t *rapid.T) {
	m := p.member(t)
	q := kmsg.NewPtrJoinGroupRequest()
	q.Version = rapid.SampledFrom([]int16{0, 3, 5, 8, 9}).Draw(t, "version")
	q.Group, q.MemberID = m.group, m.id
	if q.Version >= 5 {
		q.InstanceID = m.instance
	}
	if rapid.IntRange(0, 4).Draw(t, "forgets its id") == 0 {
		q.MemberID = ""
	}
	q.SessionTimeoutMillis, q.RebalanceTimeoutMillis = 6000, 8000
	q.ProtocolType = rapid.SampledFrom([]string{"consumer", "consumer", "connect"}).Draw(t, "type")
	for _, name := range rapid.SampledFrom([][]string{{"range"}, {"range", "sticky"},
		{"sticky", "range"}, {"range", "range"}, {"other"}, {}}).Draw(t, "protocols") {
		protocol := kmsg.NewJoinGroupRequestProtocol()
		protocol.Name = name
		protocol.Metadata = subscription(rapid.SampledFrom([]string{"t", "t+u", "!"}).Draw(t, "topics"))
		q.Protocols = append(q.Protocols, protocol)
	}
	p.sendAs(m, t, q)
}

func (p *randomRun) sync(t *rapid.T) {
	m := p.member(t)
	lag := int32(rapid.IntRange(0, 9).Draw(t, "generations behind") / 9)
	p.syncMember(t, m, rapid.SampledFrom([]int16{0, 4}).Draw(t, "version"), m.generation-lag)
}

func (p *randomRun) syncMember(t *rapid.T, m *fakeMember, version int16, generation int32) {
	q := kmsg.NewPtrSyncGroupRequest()
	q.Version, q.Group, q.MemberID, q.Generation = version, m.group, m.id, generation
	if m.leader {
		assign := func(i int) []byte { return assigned("t", int32(i)) }
		switch rapid.IntRange(0, p.badLeaders).Draw(t, "assignment") {
		case 1:
			assign = func(i int) []byte { return assigned("t", int32(i/2)) }
		case 2:
			assign = func(int) []byte { return []byte(m.group + fmt.Sprint(m.generation)) }
		}
		for i, id := range m.all {
			assignment := kmsg.NewSyncGroupRequestGroupAssignment()
			assignment.MemberID, assignment.MemberAssignment = id, assign(i)
			q.GroupAssignment = append(q.GroupAssignment, assignment)
		}
	}
	p.sendAs(m, t, q)
}

// stabilise makes all members of a group join and sync correctly. Without it a group would rarely
// become Stable.
func (p *randomRun) stabilise(t *rapid.T) {
	p.member(t)
	p.stabiliseGroup(t, drawGroup(t))
}

func (p *randomRun) stabiliseGroup(t *rapid.T, group string) {
	for range 3 {
		for i := range p.members {
			m := &p.members[i]
			if m.group != group || p.inFlight[m.pending] != nil {
				continue
			}
			q := kmsg.NewPtrJoinGroupRequest()
			q.Version, q.Group, q.MemberID, q.InstanceID = 9, m.group, m.id, m.instance
			q.SessionTimeoutMillis, q.RebalanceTimeoutMillis, q.ProtocolType = 6000, 8000, "consumer"
			protocol := kmsg.NewJoinGroupRequestProtocol()
			protocol.Name, protocol.Metadata = "range", subscription("t")
			q.Protocols = append(q.Protocols, protocol)
			p.sendAs(m, t, q)
		}
	}
	p.pass(3 * time.Second)
	p.expire(t)
	for i := range p.members {
		if m := &p.members[i]; m.group == group && p.inFlight[m.pending] == nil {
			p.syncMember(t, m, 4, m.generation)
		}
	}
}

func (p *randomRun) heartbeat(t *rapid.T) {
	m := p.member(t)
	q := kmsg.NewPtrHeartbeatRequest()
	q.Version, q.Group, q.MemberID, q.Generation = 4, m.group, m.id, m.generation
	p.sendAs(m, t, q)
}

func (p *randomRun) leave(t *rapid.T) {
	m := p.member(t)
	q := kmsg.NewPtrLeaveGroupRequest()
	q.Version, q.Group, q.MemberID = rapid.SampledFrom([]int16{0, 5}).Draw(t, "version"), m.group, m.id
	member := kmsg.NewLeaveGroupRequestMember()
	if member.MemberID = m.id; m.instance != nil {
		member.MemberID, member.InstanceID = "", m.instance
	}
	q.Members = append(q.Members, member)
	p.sendAs(m, t, q)
}

func (p *randomRun) commit(t *rapid.T) {
	m := p.member(t)
	q := kmsg.NewPtrOffsetCommitRequest()
	q.Version = rapid.SampledFrom([]int16{2, 8, 9}).Draw(t, "version")
	q.Group, q.Generation = m.group, -1
	if rapid.Bool().Draw(t, "as a member") {
		q.MemberID, q.Generation = m.id, m.generation
	}
	if rapid.IntRange(0, 4).Draw(t, "has a retention") == 0 {
		q.RetentionTimeMillis = 5000
	}
	topic := kmsg.NewOffsetCommitRequestTopic()
	topic.Topic = rapid.SampledFrom([]string{"t", "u", "none"}).Draw(t, "topic")
	for range rapid.IntRange(0, 2).Draw(t, "partitions") {
		partition := kmsg.NewOffsetCommitRequestTopicPartition()
		partition.Partition = rapid.Int32Range(-1, 2).Draw(t, "partition")
		partition.Offset = rapid.Int64Range(0, 99).Draw(t, "offset")
		topic.Partitions = append(topic.Partitions, partition)
	}
	q.Topics = append(q.Topics, topic)
	p.sendAs(m, t, q)
}

func (p *randomRun) delete(t *rapid.T) {
	if rapid.Bool().Draw(t, "a group") {
		q := kmsg.NewPtrDeleteGroupsRequest()
		q.Groups = []string{drawGroup(t), drawGroup(t)}
		p.sendAs(&fakeMember{}, t, q)
		return
	}
	q := kmsg.NewPtrOffsetDeleteRequest()
	q.Group = drawGroup(t)
	topic, partition := kmsg.NewOffsetDeleteRequestTopic(), kmsg.NewOffsetDeleteRequestTopicPartition()
	topic.Topic, partition.Partition = "t", rapid.Int32Range(0, 2).Draw(t, "partition")
	topic.Partitions = append(topic.Partitions, partition)
	q.Topics = append(q.Topics, topic)
	p.sendAs(&fakeMember{}, t, q)
}

// readOnly sends read-only requests and checks that they write nothing.
func (p *randomRun) readOnly(t *rapid.T) {
	describe := kmsg.NewPtrDescribeGroupsRequest()
	describe.Version, describe.Groups = 6, []string{drawGroup(t)}
	fetch := kmsg.NewPtrOffsetFetchRequest()
	fetch.Version, fetch.Group, fetch.Topics = 7, drawGroup(t), nil
	list := kmsg.NewPtrListGroupsRequest()
	list.Version = 5
	consumers := kmsg.NewPtrConsumerGroupDescribeRequest()
	consumers.Version, consumers.Groups = 1, []string{drawGroup(t)}
	for _, q := range []kmsg.Request{describe, fetch, list, consumers} {
		before := p.log.Len()
		p.sendAs(&fakeMember{}, t, q)
		if p.log.Len() != before {
			t.Fatalf("%T has written", q)
		}
	}
}

func (p *randomRun) passTime(t *rapid.T) {
	p.pass(time.Duration(rapid.SampledFrom([]int{0, 1, 2999, 3000, 6000, 300000}).Draw(t, "ms")) *
		time.Millisecond)
	p.expire(t)
}

func (p *randomRun) expire(t *rapid.T) {
	for p.coordinator.NextDeadline() <= p.now {
		p.applyDecision(t, p.coordinator.Expire(p.moment()))
	}
}

func (p *randomRun) cleanUp(t *rapid.T) {
	if rapid.Bool().Draw(t, "after a week") {
		p.wall += 7 * 24 * 3600 * 1000
	}
	p.runJob(t, p.coordinator.CleanUp)
}

func (p *randomRun) changeTopics(t *rapid.T) {
	p.topics.drop("u")
	if rapid.Bool().Draw(t, "again") {
		p.topics.create("u", 1)
	}
	if rapid.Bool().Draw(t, "notified") {
		p.notifyDeletion(t)
	}
}

func (p *randomRun) notifyDeletion(t *rapid.T) {
	deleted := group.Deletion{Topics: []string{"u"}}
	p.runJob(t, func(m coordinator.Moment) coordinator.Decision {
		return p.coordinator.TopicsDeleted(m, &deleted)
	})
}

func (p *randomRun) changeSettings(t *rapid.T) {
	p.settings.Classic.GroupMaxSize = rapid.Int32Range(1, 4).Draw(t, "max size")
	delay := rapid.SampledFrom([]int32{0, 3000}).Draw(t, "delay")
	p.settings.Classic.GroupInitialRebalanceDelayMs = delay
}

// transact commits an offset in a transaction, or ends one.
func (p *randomRun) transact(t *rapid.T) {
	producer := pick[int64](t, "producer", 1, 2)
	if rapid.Bool().Draw(t, "ends") {
		p.writeMarker(kafka.ProducerID(producer), rapid.Bool().Draw(t, "committed"))
		return
	}
	p.sendAs(&fakeMember{}, t, txnCommit(drawGroup(t), producer, int64(p.tickets)))
}

// beatOtherType joins a share or streams group, whose ID other types may be using.
func (p *randomRun) beatOtherType(t *rapid.T) {
	f := fleet{names: pick(t, "names", []string{"t"}, []string{"t", "u"}, []string{"t\nu"})}
	kind := pick(t, "type", group.Streams, group.Share)
	id := pick(t, "ID", string(kind), drawGroup(t))
	p.sendAs(&fakeMember{}, t, f.join(kind, id, rapid.IntRange(0, 2).Draw(t, "member")))
}
