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
	"odradek/core/coordinator"
	"odradek/core/coordinator/group"
	"odradek/core/coordinator/group/record"
	"odradek/core/env"
	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/core/wire"
	"odradek/replica/partitions"
)

// newGroupNode returns a connection to a node that has an offsets topic. Setting *full makes writes
// to that topic fail with a full disk.
func newGroupNode(t *testing.T) (c *testConn, full *bool) {
	t.Helper()
	n := newTestNode(t, 1, config.Entry{Name: "offsets.topic.num.partitions", Value: "2"},
		config.Entry{Name: "group.initial.rebalance.delay.ms", Value: "0"})
	c = n.connect()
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
	n.shard.ctx.World.Disk.(*ringDisk).Before = func(op disktest.Op) error {
		if *full && strings.HasPrefix(op.Name, kafka.ConsumerOffsetsTopic) && op.Kind != "sync" {
			return env.ErrNoSpace
		}
		return nil
	}
	n.runUntilIdle()
	return c, full
}

// coordinatorOf returns a group's coordinator and its partition.
func (n *testNode) coordinatorOf(group string) (*coordinators.Coordinator, *partitions.Hosted) {
	n.t.Helper()
	location, ok := n.shard.router.Locate(&n.shard.router.Kinds.Group, group)
	c := n.shard.router.CoordinatorAt(location.Partition)
	if !ok || c == nil {
		n.t.Fatalf("group %s has no coordinator", group)
	}
	return c, n.shard.partitions.Get(location.Partition)
}

// groupsOf returns a coordinator's state machine.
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

// On a full disk a commit fails and leaves the committed offset unchanged. Commits succeed again
// once space is free.
func TestCommitOnFullDisk(t *testing.T) {
	c, full := newGroupNode(t)
	for _, step := range []struct {
		full      bool
		offset    kafka.Offset
		want      kafka.ErrorCode
		committed kafka.Offset
	}{
		{true, 6, kafka.ErrCoordinatorNotAvailable, kafka.NoOffset},
		{true, 7, kafka.ErrCoordinatorNotAvailable, kafka.NoOffset},
		{false, 8, kafka.None, 8},
	} {
		*full = step.full
		if got := c.commit(step.offset); got != step.want {
			t.Errorf("commit %d: %v, want %v", step.offset, got, step.want)
		}
		if got := c.committed(); got != step.committed {
			t.Errorf("after the commit of %d: %d is committed, want %d", step.offset, got, step.committed)
		}
	}
}

// An offset without a topic ID is hidden from a recreated topic until its tombstone is written.
func TestTopicDeletionOnFullDisk(t *testing.T) {
	c, full := newGroupNode(t)
	n := c.node
	running, _ := n.coordinatorOf("readers")
	groupsOf(running).Apply(&record.OffsetCommit{Group: "readers", Topic: testTopic,
		Value: &record.OffsetCommitValue{Offset: 5}})
	expect := func(when string, offset kafka.Offset, stored int) {
		n.loop.Turn(n.Now().Plus(2 * time.Second))
		n.runUntilIdle()
		records := slices.Collect(groupsOf(running).Stored())
		if got := c.committed(); got != offset || len(records) != stored {
			t.Errorf("%s: the offset is %d, and %d records are stored", when, got, len(records))
		}
	}
	*full = true
	expect("before the deletion", 5, 1)
	c.deleteTopic()
	n.createTopic(1)
	expect("on a full disk", kafka.NoOffset, 1)
	*full = false
	expect("with free space", kafka.NoOffset, 0)
}

func (c *testConn) deleteTopic() {
	c.roundTrip(&kmsg.DeleteTopicsRequest{Version: 5, TopicNames: []string{testTopic},
		TimeoutMillis: 1000}, wire.KeyDeleteTopics)
	c.node.runUntilIdle()
}

func offsetRecord(offset kafka.Offset, topic kafka.TopicID) *record.OffsetCommit {
	return &record.OffsetCommit{Group: "readers", Topic: testTopic, Value: &record.OffsetCommitValue{
		Offset: offset, TopicID: topic, ExpireTimestamp: kafka.NoTimestamp}}
}

// A recreated topic does not inherit an offset without a topic ID, whether the missed deletion
// comes before or after the coordinator first sees the offset.
func TestInterruptedTopicDeletion(t *testing.T) {
	for _, deletedFirst := range []bool{false, true} {
		c, _ := newGroupNode(t)
		n := c.node
		running, hosted := n.coordinatorOf("readers")
		if deletedFirst {
			c.deleteTopic()
		}
		n.runTask(func(t *task.Task) {
			running.Execute(t, func(coordinator.Machine, coordinator.Moment) (d coordinator.Decision) {
				d.Write(offsetRecord(5, kafka.TopicID{}))
				return d
			})
		})
		n.shard.router.LostLeadership(hosted)
		if !deletedFirst {
			c.deleteTopic()
		}
		n.createTopic(1)
		n.shard.router.BecameLeader(hosted)
		n.runUntilIdle()
		if got := c.committed(); got != kafka.NoOffset {
			t.Errorf("deleted first %v: the offset is %d", deletedFirst, got)
		}
	}
}

// The tombstone of an offset without a topic ID waits for a pending offset of the new topic.
func TestTopicDeletionAwaitsTransaction(t *testing.T) {
	for committed, want := range map[bool]kafka.Offset{true: 7, false: kafka.NoOffset} {
		c, full := newGroupNode(t)
		n := c.node
		running, _ := n.coordinatorOf("readers")
		*full = true
		groupsOf(running).Apply(offsetRecord(5, kafka.TopicID{}))
		c.deleteTopic()
		n.createTopic(1)
		groupsOf(running).ApplyOpen(1, offsetRecord(7, n.topic))
		*full = false
		n.skipTime(3 * time.Second)
		if got := c.committed(); got != kafka.NoOffset {
			t.Errorf("the offset is %d during the transaction", got)
		}
		running.ApplyMarker(1, committed)
		n.skipTime(3 * time.Second)
		stored := len(slices.Collect(groupsOf(running).Stored())) > 0
		if got := c.committed(); got != want || stored != committed {
			t.Errorf("committed %v: the offset is %d, stored %v", committed, got, stored)
		}
	}
}

// join joins the group as its only member and returns the response.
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
	assignment := kmsg.NewSyncGroupRequestGroupAssignment()
	// The assignment is larger than the disk space reserved for the segment, so writing it fails on a
	// full disk.
	assignment.MemberID, assignment.MemberAssignment = joined.MemberID, make([]byte, 128<<10)
	q.GroupAssignment = append(q.GroupAssignment, assignment)
	var r kmsg.SyncGroupResponse
	r.Version = q.Version
	if err := r.ReadFrom(c.roundTrip(q, wire.KeySyncGroup)); err != nil {
		c.node.t.Fatal(err)
	}
	return kafka.ErrorCode(r.ErrorCode)
}

// An assignment that is too large to write fails only its own group. As in Kafka, the group
// rebalances and the coordinator is not reloaded.
func TestOversizedAssignment(t *testing.T) {
	c, _ := newGroupNode(t)
	joined := c.join("")
	joined = c.join(joined.MemberID)
	running, hosted := c.node.coordinatorOf("readers")
	groups, max := running.Machine(), hosted.Rules.MaxMessageBytes
	hosted.Rules.MaxMessageBytes = 4 << 10
	if code := c.sync(joined); code != kafka.ErrUnknownServerError {
		t.Errorf("sync with more than max.message.bytes: %v", code)
	}
	if c.node.runUntilIdle(); running.Machine() != groups {
		t.Error("the coordinator was reloaded")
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

// A subscription that is too large to write is rejected without reloading the coordinator, which
// would interrupt the partition's other groups.
func TestOversizedSubscription(t *testing.T) {
	c, _ := newGroupNode(t)
	c.join("")
	running, hosted := c.node.coordinatorOf("readers")
	groups := running.Machine()
	hosted.Rules.MaxMessageBytes = 4 << 10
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
		t.Error("the coordinator was reloaded")
	}
}

// DeleteGroups responds only after deleting all offsets, even if that takes several steps.
func TestDeleteGroupWithManyOffsets(t *testing.T) {
	const partitions = 1500
	n := newTestNode(t, partitions, config.Entry{Name: "offsets.topic.num.partitions", Value: "1"})
	c := n.connect()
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
	c.roundTrip(find, wire.KeyFindCoordinator) // creates the offsets topic
	c.roundTrip(commit, wire.KeyOffsetCommit)
	running, _ := n.coordinatorOf("readers")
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

// On a full disk a rebalance fails with a retriable error and the coordinator is reloaded. The
// rebalance completes once space is free.
func TestRebalanceOnFullDisk(t *testing.T) {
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
		t.Errorf("sync on a full disk: %v", code)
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
		t.Errorf("after freeing space: %v, %v", kafka.ErrorCode(joined.ErrorCode), code)
	}
}

// A repeated group is described once. Otherwise a request of kilobytes could cause a response of
// gigabytes.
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
			t.Errorf("%s of %v returned %v", api.Name, names, got)
		}
	}
}

// If a topic is deleted while a coordinator loads, its offsets are deleted after the load.
func TestTopicDeletionDuringCoordinatorLoad(t *testing.T) {
	c, _ := newGroupNode(t)
	if code := c.commit(5); code != kafka.None {
		t.Fatal(code)
	}
	n := c.node
	disk := n.shard.ctx.World.Disk.(*ringDisk)
	disk.Before = func(op disktest.Op) error {
		if strings.HasPrefix(op.Name, kafka.ConsumerOffsetsTopic) && op.Kind == "read" {
			return env.ErrIO
		}
		return nil
	}
	_, hosted := n.coordinatorOf("readers")
	n.shard.router.LostLeadership(hosted)
	n.shard.router.BecameLeader(hosted)
	n.runUntilIdle()
	location, _ := n.coordinatorOf("readers")
	if code := location.Rejection(); code != kafka.ErrCoordinatorNotAvailable {
		t.Fatalf("with an unreadable log the coordinator returns %v", code)
	}
	q := kmsg.NewPtrDeleteTopicsRequest()
	q.Version, q.TopicNames, q.TimeoutMillis = 5, []string{testTopic}, 1000
	c.roundTrip(q, wire.KeyDeleteTopics)
	n.runUntilIdle()
	disk.Before = nil
	n.loop.Turn(n.Now().Plus(time.Second))
	n.runUntilIdle()
	if code := location.Rejection(); code != kafka.None {
		t.Fatalf("with a readable log the coordinator returns %v", code)
	}
	for r := range groupsOf(location).Stored() {
		if offset, ok := r.(*record.OffsetCommit); ok {
			t.Errorf("an offset of %s is left", offset.Topic)
		}
	}
}
