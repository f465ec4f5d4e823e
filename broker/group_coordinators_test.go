package broker

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/coordinators"
	"odradek/broker/internal/partitions"
	"odradek/core/coordinator/group"
	"odradek/core/coordinator/group/record"
	"odradek/core/env"
	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/wire"
)

// newGroupNode is a hall whose offsets topic is there, with a switch that fills the disk
// for it.
func newGroupNode(t *testing.T) (c *testConn, full *bool) {
	t.Helper()
	h := newTestNode(t, 1, config.Entry{Name: "offsets.topic.num.partitions", Value: "2"},
		config.Entry{Name: "group.initial.rebalance.delay.ms", Value: "0"})
	c = h.connect()
	find := kmsg.NewPtrFindCoordinatorRequest()
	find.Version, find.CoordinatorKeys = 4, []string{"readers"}
	var found kmsg.FindCoordinatorResponse
	found.Version = 4
	if err := found.ReadFrom(c.roundTrip(find, wire.KeyFindCoordinator)); err != nil {
		t.Fatal(err)
	}
	if item := found.Coordinators[0]; item.ErrorCode != 0 || item.NodeID != 1 {
		t.Fatalf("the coordinator: %+v", item)
	}
	full = new(bool)
	h.shard.ctx.World.Disk.(*ringDisk).Before = func(op disktest.Op) error {
		if *full && strings.HasPrefix(op.Name, kafka.ConsumerOffsetsTopic) && op.Kind != "sync" {
			return env.ErrNoSpace
		}
		return nil
	}
	h.runUntilIdle()
	return c, full
}

// coordinatorOf is the coordinator of a group, and its partition.
func (h *testNode) coordinatorOf(group string) (*coordinators.Coordinator, *partitions.Hosted) {
	h.t.Helper()
	location, ok := h.shard.router.Locate(&h.shard.router.Kinds.Group, group)
	c := h.shard.router.CoordinatorAt(location.Partition)
	if !ok || c == nil {
		h.t.Fatalf("group %s has no coordinator", group)
	}
	return c, h.shard.partitions.Get(location.Partition)
}

// groupsOf is what a coordinator knows.
func groupsOf(c *coordinators.Coordinator) *group.Coordinator {
	return c.Machine().(*group.Coordinator)
}

func (c *testConn) commit(offset kafka.Offset) kafka.ErrorCode {
	q := kmsg.NewPtrOffsetCommitRequest()
	q.Version, q.Group, q.Generation = 7, "readers", -1
	topic := kmsg.NewOffsetCommitRequestTopic()
	topic.Topic = testTopic
	p := kmsg.NewOffsetCommitRequestTopicPartition()
	p.Offset = int64(offset)
	topic.Partitions = append(topic.Partitions, p)
	q.Topics = append(q.Topics, topic)
	var r kmsg.OffsetCommitResponse
	r.Version = q.Version
	if err := r.ReadFrom(c.roundTrip(q, wire.KeyOffsetCommit)); err != nil {
		c.node.t.Fatal(err)
	}
	return kafka.ErrorCode(r.Topics[0].Partitions[0].ErrorCode)
}

func (c *testConn) committed() kafka.Offset {
	q := kmsg.NewPtrOffsetFetchRequest()
	q.Version, q.Group = 5, "readers"
	topic := kmsg.NewOffsetFetchRequestTopic()
	topic.Topic, topic.Partitions = testTopic, []int32{0}
	q.Topics = append(q.Topics, topic)
	var r kmsg.OffsetFetchResponse
	r.Version = q.Version
	if err := r.ReadFrom(c.roundTrip(q, wire.KeyOffsetFetch)); err != nil {
		c.node.t.Fatal(err)
	}
	return kafka.Offset(r.Topics[0].Partitions[0].Offset)
}

// A commit for which there is no room is refused and leaves the last one; the next that
// finds room is taken.
func TestACommitOnAFullDisk(t *testing.T) {
	c, full := newGroupNode(t)
	for _, step := range []struct {
		full   bool
		offset kafka.Offset
		want   kafka.ErrorCode
		told   kafka.Offset
	}{
		{true, 6, kafka.ErrCoordinatorNotAvailable, kafka.NoOffset},
		{true, 7, kafka.ErrCoordinatorNotAvailable, kafka.NoOffset},
		{false, 8, kafka.None, 8},
	} {
		*full = step.full
		if got := c.commit(step.offset); got != step.want {
			t.Errorf("commit %d: %v, want %v", step.offset, got, step.want)
		}
		if got := c.committed(); got != step.told {
			t.Errorf("after the commit of %d: %d is committed, want %d", step.offset, got, step.told)
		}
	}
}

// join joins the group as its only member, and returns what it was told.
func (c *testConn) join(memberID string) *kmsg.JoinGroupResponse {
	q := kmsg.NewPtrJoinGroupRequest()
	q.Version, q.Group, q.MemberID, q.ProtocolType = 5, "readers", memberID, "consumer"
	q.SessionTimeoutMillis, q.RebalanceTimeoutMillis = 10_000, 10_000
	protocol := kmsg.NewJoinGroupRequestProtocol()
	protocol.Name = "range"
	q.Protocols = append(q.Protocols, protocol)
	r := kmsg.NewPtrJoinGroupResponse()
	r.Version = q.Version
	if err := r.ReadFrom(c.roundTrip(q, wire.KeyJoinGroup)); err != nil {
		c.node.t.Fatal(err)
	}
	return r
}

func (c *testConn) sync(joined *kmsg.JoinGroupResponse) kafka.ErrorCode {
	q := kmsg.NewPtrSyncGroupRequest()
	q.Version, q.Group, q.MemberID, q.Generation = 3, "readers", joined.MemberID, joined.Generation
	share := kmsg.NewSyncGroupRequestGroupAssignment()
	// It is larger than the room that was taken ahead.
	share.MemberID, share.MemberAssignment = joined.MemberID, make([]byte, 128<<10)
	q.GroupAssignment = append(q.GroupAssignment, share)
	var r kmsg.SyncGroupResponse
	r.Version = q.Version
	if err := r.ReadFrom(c.roundTrip(q, wire.KeySyncGroup)); err != nil {
		c.node.t.Fatal(err)
	}
	return kafka.ErrorCode(r.ErrorCode)
}

// A leader that divides more than can be written fails its group's members, and nobody
// else: as with Kafka the group rebalances again, and its coordinator stays as it is.
func TestOversizedAssignment(t *testing.T) {
	c, _ := newGroupNode(t)
	joined := c.join("")
	joined = c.join(joined.MemberID)
	running, hosted := c.node.coordinatorOf("readers")
	groups, max := running.Machine(), hosted.Rules.MaxMessageBytes
	hosted.Rules.MaxMessageBytes = 100 << 10
	if code := c.sync(joined); code != kafka.ErrUnknownServerError {
		t.Errorf("sync with more than max.message.bytes: %v", code)
	}
	if c.node.runUntilIdle(); running.Machine() != groups {
		t.Error("the coordinator was loaded anew")
	}
	hosted.Rules.MaxMessageBytes = max
	if joined = c.join(joined.MemberID); joined.ErrorCode != 0 || joined.Generation != 2 {
		t.Errorf("the next rebalance: %v, generation %d", kafka.ErrorCode(joined.ErrorCode),
			joined.Generation)
	}
	if code := c.sync(joined); code != kafka.None {
		t.Errorf("sync with less: %v", code)
	}
}

// A member that says more than can be written is refused. The groups of its partition do not
// have to be loaded anew for that: their members would be told to come back meanwhile.
func TestOversizedSubscription(t *testing.T) {
	c, _ := newGroupNode(t)
	c.join("")
	running, hosted := c.node.coordinatorOf("readers")
	groups := running.Machine()
	hosted.Rules.MaxMessageBytes = 100 << 10
	q := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	q.Version, q.Group, q.MemberID, q.RebalanceTimeoutMillis = 1, "readers", "m", 10_000
	q.Topics = []kmsg.ConsumerGroupHeartbeatRequestTopic{}
	for i := range 1000 {
		q.SubscribedTopicNames = append(q.SubscribedTopicNames,
			fmt.Sprintf("%d-%s", i, strings.Repeat("t", 200)))
	}
	var r kmsg.ConsumerGroupHeartbeatResponse
	r.Version = q.Version
	if err := r.ReadFrom(c.roundTrip(q, wire.KeyConsumerGroupHeartbeat)); err != nil {
		t.Fatal(err)
	}
	if code := kafka.ErrorCode(r.ErrorCode); code != kafka.ErrUnknownServerError {
		t.Errorf("a heartbeat with more than max.message.bytes: %v", code)
	}
	if c.node.runUntilIdle(); running.Machine() != groups {
		t.Error("the coordinator was loaded anew")
	}
}

// A group with more offsets than one step forgets is gone when its deletion is answered.
func TestAGroupWithManyOffsetsIsDeleted(t *testing.T) {
	const partitions = 1500
	h := newTestNode(t, partitions, config.Entry{Name: "offsets.topic.num.partitions", Value: "1"})
	c := h.connect()
	commit := kmsg.NewPtrOffsetCommitRequest()
	commit.Version, commit.Group, commit.Generation = 8, "readers", -1
	topic := kmsg.NewOffsetCommitRequestTopic()
	topic.Topic = testTopic
	for i := range int32(partitions) {
		item := kmsg.NewOffsetCommitRequestTopicPartition()
		item.Partition, item.Offset = i, 7
		topic.Partitions = append(topic.Partitions, item)
	}
	commit.Topics = append(commit.Topics, topic)
	find := kmsg.NewPtrFindCoordinatorRequest()
	find.Version, find.CoordinatorKeys = 4, []string{"readers"}
	c.roundTrip(find, wire.KeyFindCoordinator) // makes the topic
	c.roundTrip(commit, wire.KeyOffsetCommit)
	running, _ := h.coordinatorOf("readers")
	count := func() (stored int) {
		for range groupsOf(running).Stored() {
			stored++
		}
		return stored
	}
	if got := count(); got < partitions {
		t.Fatalf("%d records after a commit to %d partitions", got, partitions)
	}
	q := kmsg.NewPtrDeleteGroupsRequest()
	q.Version, q.Groups = 2, []string{"readers"}
	r := kmsg.NewPtrDeleteGroupsResponse()
	r.Version = q.Version
	if err := r.ReadFrom(c.roundTrip(q, wire.KeyDeleteGroups)); err != nil {
		t.Fatal(err)
	}
	if code, left := kafka.ErrorCode(r.Groups[0].ErrorCode), count(); code != kafka.None || left != 0 {
		t.Errorf("deleted with %v, and %d records are left", code, left)
	}
}

// A rebalance whose result finds no room is told to come back, and comes to its end when
// there is: the coordinator was loaded anew meanwhile.
func TestARebalanceOnAFullDisk(t *testing.T) {
	c, full := newGroupNode(t)
	joined := c.join("")
	if kafka.ErrorCode(joined.ErrorCode) != kafka.ErrMemberIDRequired {
		t.Fatalf("the first join: %v", kafka.ErrorCode(joined.ErrorCode))
	}
	if joined = c.join(joined.MemberID); joined.ErrorCode != 0 {
		t.Fatalf("the second join: %v", kafka.ErrorCode(joined.ErrorCode))
	}
	*full = true
	if code := c.sync(joined); code != kafka.ErrCoordinatorNotAvailable {
		t.Errorf("sync without room: %v", code)
	}
	*full = false
	c.node.runUntilIdle()
	first := joined.MemberID
	joined = c.join("")
	if joined.MemberID == first {
		t.Errorf("two members are given the id %s", first)
	}
	joined = c.join(joined.MemberID)
	if code := c.sync(joined); joined.ErrorCode != 0 || code != kafka.None {
		t.Errorf("with room again: %v, %v", kafka.ErrorCode(joined.ErrorCode), code)
	}
}

// Who names a group again and again is answered once: a request of kilobytes would else have
// gigabytes told.
func TestDuplicateGroupsInRequest(t *testing.T) {
	c, _ := newGroupNode(t)
	names := []string{"readers", "others", "readers", "others", "readers"}
	fetch := kmsg.NewPtrOffsetFetchRequest()
	for _, name := range names {
		group := kmsg.NewOffsetFetchRequestGroup()
		group.Group = name
		fetch.Groups = append(fetch.Groups, group)
	}
	describe := kmsg.NewPtrDescribeGroupsRequest()
	describe.Groups = names
	consumers := kmsg.NewPtrConsumerGroupDescribeRequest()
	consumers.Groups = names
	remove := kmsg.NewPtrDeleteGroupsRequest()
	remove.Groups = names
	for _, q := range []kmsg.Request{fetch, describe, consumers, remove} {
		api, _ := wire.Lookup(q.Key())
		q.SetVersion(api.Max)
		response := q.ResponseKind()
		if err := response.ReadFrom(c.roundTrip(q, q.Key())); err != nil {
			t.Fatal(err)
		}
		var got []string
		groups := reflect.ValueOf(response).Elem().FieldByName("Groups")
		for i := range groups.Len() {
			got = append(got, groups.Index(i).FieldByName("Group").String())
		}
		if !slices.Equal(got, names[:2]) {
			t.Errorf("%s of %v tells of %v", api.Name, names, got)
		}
	}
}

// A topic that is deleted while a coordinator is being loaded is forgotten once it is there.
func TestATopicIsDeletedWhileGroupsAreLoaded(t *testing.T) {
	c, _ := newGroupNode(t)
	if code := c.commit(5); code != kafka.None {
		t.Fatal(code)
	}
	h := c.node
	disk := h.shard.ctx.World.Disk.(*ringDisk)
	disk.Before = func(op disktest.Op) error {
		if strings.HasPrefix(op.Name, kafka.ConsumerOffsetsTopic) && op.Kind == "read" {
			return env.ErrIO
		}
		return nil
	}
	_, hosted := h.coordinatorOf("readers")
	h.shard.router.LostLeadership(hosted)
	h.shard.router.BecameLeader(hosted)
	h.runUntilIdle()
	location, _ := h.coordinatorOf("readers")
	if code := location.Refusal(); code != kafka.ErrCoordinatorNotAvailable {
		t.Fatalf("a coordinator that can't read its log refuses with %v", code)
	}
	q := kmsg.NewPtrDeleteTopicsRequest()
	q.Version, q.TopicNames, q.TimeoutMillis = 5, []string{testTopic}, 1000
	c.roundTrip(q, wire.KeyDeleteTopics)
	h.runUntilIdle()
	disk.Before = nil
	h.loop.Turn(h.Now().Plus(time.Second))
	h.runUntilIdle()
	if code := location.Refusal(); code != kafka.None {
		t.Fatalf("a coordinator that can read its log again refuses with %v", code)
	}
	for r := range groupsOf(location).Stored() {
		if offset, ok := r.(*record.OffsetCommit); ok {
			t.Errorf("an offset of %s is left", offset.Topic)
		}
	}
}
