package group_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator"
	"odradek/core/coordinator/group"
	"odradek/core/coordinator/group/record"
	"odradek/core/kafka"
	"odradek/dev/testkit/suite"
)

// TestAnyOrder applies records in orders that only partial compaction produces (KAFKA-17306,
// KAFKA-19862).
func TestAnyOrder(t *testing.T) {
	commit := func(value *record.OffsetCommitValue) record.Record {
		return &record.OffsetCommit{Group: "g", Topic: "t", Value: value}
	}
	metadata := func(value *record.GroupMetadataValue) record.Record {
		return &record.GroupMetadata{Group: "g", Value: value}
	}
	seven := &record.OffsetCommitValue{Offset: 7, ExpireTimestamp: kafka.NoTimestamp}
	empty := &record.GroupMetadataValue{ProtocolType: "consumer", Generation: 3}
	protocol, leader := "range", "gone"
	stable := &record.GroupMetadataValue{ProtocolType: "consumer", Generation: 4, Protocol: &protocol,
		Leader: &leader, Members: []record.GroupMember{{MemberID: "m", SessionTimeout: 6000,
			RebalanceTimeout: -1}, {MemberID: "m"}, {MemberID: ""}}}
	noProtocol := &record.GroupMetadataValue{ProtocolType: "consumer", Generation: 4,
		Members: []record.GroupMember{{MemberID: "m"}}}
	for name, c := range map[string]struct {
		records []record.Record
		state   string
		offset  int64
	}{
		"a tombstone of no offset": {[]record.Record{commit(nil)}, "Dead", -1},
		"a tombstone of no group":  {[]record.Record{metadata(nil)}, "Dead", -1},
		"an offset alone":          {[]record.Record{commit(seven)}, "Empty", 7},
		"the offset before its group": {
			[]record.Record{commit(seven), metadata(empty)}, "Empty", 7},
		"a group that went before its offset": {
			[]record.Record{metadata(nil), commit(seven)}, "Empty", 7},
		"a group that went and left its offset": {
			[]record.Record{metadata(empty), commit(seven), metadata(nil)}, "Empty", 7},
		"an offset that went, and its group": {
			[]record.Record{metadata(empty), commit(seven), commit(nil), metadata(nil)}, "Dead", -1},
		"a leader that is no member, a member twice": {
			[]record.Record{metadata(stable)}, "Stable", -1},
		"members without a protocol": {[]record.Record{metadata(noProtocol)}, "Empty", -1},
		"a record of another kind of group": {
			[]record.Record{&record.ConsumerGroupPartitionMetadata{GroupID: "g"}}, "Dead", -1},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld()
			w.load(c.records)
			w.coordinator.Verify()
			describe := kmsg.NewPtrDescribeGroupsRequest()
			describe.Groups = []string{"g"}
			_, d := w.send(t, coordinator.Client{}, describe)
			_, responses := w.write(t, d)
			described := responses[0].Response.(*kmsg.DescribeGroupsResponse).Groups[0]
			if described.State != c.state {
				t.Errorf("the group is %s, not %s", described.State, c.state)
			}
			if offset := w.fetch(t, "g", "t", 0); offset != c.offset {
				t.Errorf("the offset is %d, not %d", offset, c.offset)
			}
		})
	}
}

// fetch returns a group's committed offset for a partition.
func (w *world) fetch(t testing.TB, group, topic string, partition int32) int64 {
	t.Helper()
	q := kmsg.NewPtrOffsetFetchRequest()
	q.Version, q.Group = 7, group
	requested := kmsg.NewOffsetFetchRequestTopic()
	requested.Topic, requested.Partitions = topic, []int32{partition}
	q.Topics = append(q.Topics, requested)
	_, d := w.send(t, coordinator.Client{}, q)
	_, responses := w.write(t, d)
	return responses[0].Response.(*kmsg.OffsetFetchResponse).Topics[0].Partitions[0].Offset
}

// A join whose member ID would be too long for a record is rejected and writes nothing.
func TestMemberIDTooLong(t *testing.T) {
	w := newWorld()
	w.topics.create("t", 1)
	long := strings.Repeat("x", record.StringBytesMax-36)
	q := kmsg.NewPtrJoinGroupRequest()
	q.Version, q.Group, q.SessionTimeoutMillis, q.ProtocolType = 9, "g", 6000, "consumer"
	protocol := kmsg.NewJoinGroupRequestProtocol()
	protocol.Name = "range"
	q.Protocols = append(q.Protocols, protocol)
	for _, instance := range []*string{&long, nil} {
		q.InstanceID = instance
		_, d := w.send(t, coordinator.Client{ID: long}, q)
		_, responses := w.write(t, d)
		code := kafka.ErrorCode(responses[0].Response.(*kmsg.JoinGroupResponse).ErrorCode)
		if code != kafka.ErrInvalidRequest {
			t.Errorf("a long name, of an instance %t: %v", instance != nil, code)
		}
	}
	if w.log.Len() != 0 {
		t.Errorf("%d records were written", w.log.Len())
	}
}

// TestWriteError checks the mapping of write errors to coordinator errors.
func TestWriteError(t *testing.T) {
	commit, fetch := kmsg.NewPtrOffsetCommitRequest(), kmsg.NewPtrOffsetFetchRequest()
	for _, c := range []struct {
		code, commit, fetch kafka.ErrorCode
	}{
		{kafka.ErrNotEnoughReplicas, kafka.ErrCoordinatorNotAvailable, kafka.ErrNotCoordinator},
		{kafka.ErrUnknownTopicOrPartition, kafka.ErrCoordinatorNotAvailable, kafka.ErrNotCoordinator},
		{kafka.ErrRequestTimedOut, kafka.ErrCoordinatorNotAvailable, kafka.ErrNotCoordinator},
		{kafka.ErrNotLeaderOrFollower, kafka.ErrNotCoordinator, kafka.ErrNotCoordinator},
		{kafka.ErrKafkaStorageError, kafka.ErrNotCoordinator, kafka.ErrNotCoordinator},
		{kafka.ErrMessageTooLarge, kafka.ErrUnknownServerError, kafka.ErrUnknownServerError},
		{kafka.ErrRecordListTooLarge, kafka.ErrUnknownServerError, kafka.ErrUnknownServerError},
		{kafka.ErrCorruptMessage, kafka.ErrCorruptMessage, kafka.ErrCorruptMessage},
	} {
		if got := group.WriteError(commit, c.code); got != c.commit {
			t.Errorf("a commit that fails with %v is answered %v, not %v", c.code, got, c.commit)
		}
		if got := group.WriteError(fetch, c.code); got != c.fetch {
			t.Errorf("a fetch that fails with %v is answered %v, not %v", c.code, got, c.fetch)
		}
	}
}

// TestThousandMembers stabilises a group of 1,000 members, lets half expire, and rebalances the
// rest.
func TestThousandMembers(t *testing.T) {
	const size = 1000
	c := &largeGroup{world: newWorld(), ids: make([]string, size),
		pending: map[coordinator.Ticket]int{}}
	c.join(t, size)
	c.join(t, size)
	c.expire(t, 6*time.Second)
	c.sync(t, size, 1)
	for range 16 {
		c.expire(t, 3*time.Second)
		for i := range size / 2 {
			q := kmsg.NewPtrHeartbeatRequest()
			q.Group, q.MemberID, q.Generation = "g", c.ids[i], 1
			c.send(t, i, q)
		}
	}
	c.join(t, size/2)
	c.sync(t, size/2, 2)
	c.coordinator.Verify()
	describe := kmsg.NewPtrDescribeGroupsRequest()
	describe.Groups = []string{"g"}
	_, d := c.world.send(t, coordinator.Client{}, describe)
	g := d.Responses[0].Response.(*kmsg.DescribeGroupsResponse).Groups[0]
	if g.State != "Stable" || len(g.Members) != size/2 {
		t.Errorf("%s with %d members", g.State, len(g.Members))
	}
}

// largeGroup drives many members of one group.
type largeGroup struct {
	*world
	ids     []string
	pending map[coordinator.Ticket]int
}

func (c *largeGroup) send(t *testing.T, i int, q kmsg.Request) {
	ticket, d := c.world.send(t, coordinator.Client{ID: fmt.Sprint("c", i), Host: "/h"}, q)
	c.pending[ticket] = i
	c.onResponse(t, d)
}

func (c *largeGroup) onResponse(t *testing.T, d coordinator.Decision) {
	_, responses := c.write(t, d)
	for _, a := range responses {
		if r, ok := a.Response.(*kmsg.JoinGroupResponse); ok {
			c.ids[c.pending[a.Ticket]] = r.MemberID
		}
	}
}

func (c *largeGroup) join(t *testing.T, count int) {
	for i := range count {
		q := kmsg.NewPtrJoinGroupRequest()
		q.Version, q.Group, q.MemberID, q.ProtocolType = 9, "g", c.ids[i], "consumer"
		q.SessionTimeoutMillis, q.RebalanceTimeoutMillis = 45000, 60000
		protocol := kmsg.NewJoinGroupRequestProtocol()
		protocol.Name, protocol.Metadata = "range", subscription("t")
		q.Protocols = append(q.Protocols, protocol)
		c.send(t, i, q)
	}
}

// sync sends the SyncGroups of a generation, the leader's last.
func (c *largeGroup) sync(t *testing.T, count int, generation int32) {
	for i := count - 1; i >= 0; i-- {
		q := kmsg.NewPtrSyncGroupRequest()
		q.Group, q.MemberID, q.Generation = "g", c.ids[i], generation
		c.send(t, i, q)
	}
	if len(c.inFlight) != 0 {
		t.Fatalf("%d members wait", len(c.inFlight))
	}
}

func (c *largeGroup) expire(t *testing.T, d time.Duration) {
	for end := c.now.Plus(d); c.now < end; {
		c.pass(min(3*time.Second, end.Since(c.now)))
		for c.coordinator.NextDeadline() <= c.now {
			c.onResponse(t, c.coordinator.Expire(c.moment()))
		}
	}
}

// TestManyGroups loads ten thousand groups with ten offsets each, and lets them expire
// in steps of bounded work.
func TestManyGroups(t *testing.T) {
	suite.LongOnly(t)
	const groups, offsets = 10_000, 10
	w := newWorld()
	w.topics.create("t", offsets)
	var log []record.Record
	for g := range groups {
		for p := range offsets {
			r := &record.OffsetCommit{Group: fmt.Sprint("g", g), Topic: "t",
				Partition: kafka.Partition(p), Value: &record.OffsetCommitValue{
					Offset: kafka.Offset(g), CommitTimestamp: w.wall,
					ExpireTimestamp: kafka.NoTimestamp, TopicID: w.topics[0].id}}
			log = append(log, r)
		}
	}
	w.load(log)
	if offset := w.fetch(t, "g4711", "t", 9); offset != 4711 {
		t.Fatal(offset)
	}
	steps := func(step func() coordinator.Decision) (count int) {
		for more := true; more; count++ {
			d := step()
			if more = d.More; len(d.Records) > 1200 {
				t.Fatalf("%d records in one step", len(d.Records))
			}
			w.write(t, d)
		}
		return count
	}
	cleanUp := func() coordinator.Decision { return w.coordinator.CleanUp(w.moment()) }
	if n := steps(cleanUp); n > 3 || w.log.Len() != len(log) {
		t.Errorf("nothing is too old: %d steps, %d records", n, w.log.Len()-len(log))
	}
	w.wall += 7 * 24 * 3600 * 1000
	if n := steps(cleanUp); n > groups*(offsets+1)/1000+1 {
		t.Errorf("all is too old: %d steps", n)
	}
	if left := stored(t, w.coordinator); left != "" {
		t.Errorf("%d bytes are left", len(left))
	}
	w.load(log)
	w.topics.drop("t")
	topic := group.Deletion{Topics: []string{"t"}}
	deleted := func() coordinator.Decision { return w.coordinator.TopicsDeleted(w.moment(), &topic) }
	if n := steps(deleted); n > groups*offsets/1000+1 {
		t.Errorf("the topic's offsets went in %d steps", n)
	}
	if left := stored(t, w.coordinator); left != "" {
		t.Errorf("%d bytes are left", len(left))
	}
}

// The tombstone of an offset without a topic ID must precede a pending offset of the new topic.
func TestTransactionalCommitAwaitsDeletion(t *testing.T) {
	for committed, want := range map[bool]int64{true: 7, false: -1} {
		w := newWorld()
		w.reloads = true
		w.topics.create("u", 1)
		w.load([]record.Record{&record.OffsetCommit{Group: "g", Topic: "u",
			Value: &record.OffsetCommitValue{Offset: 5, ExpireTimestamp: kafka.NoTimestamp}}})
		commit := func(want kafka.ErrorCode) {
			_, d := w.send(t, coordinator.Client{}, txnCommit("g", 1, 7))
			w.write(t, d)
			result := d.Responses[0].Response.(*kmsg.TxnOffsetCommitResponse).Topics[0].Partitions[0]
			if got := kafka.ErrorCode(result.ErrorCode); got != want {
				t.Fatalf("the commit returns %v, want %v", got, want)
			}
		}
		w.topics.drop("u")
		w.topics.create("u", 1)
		commit(kafka.ErrCoordinatorLoadInProgress)
		w.write(t, w.coordinator.TopicsDeleted(w.moment(), &group.Deletion{Topics: []string{"u"}}))
		commit(kafka.None)
		w.topics.endDeletions()
		w.writeMarker(1, committed)
		if got := w.fetch(t, "g", "u", 0); got != want {
			t.Errorf("committed %v: the offset is %d, want %d", committed, got, want)
		}
	}
}

// Adoption takes bounded steps, gets past offsets that must wait, and repeats a failed write. It
// delays a transactional commit only if no transaction is in its way yet.
func TestAdoptionOfManyOffsets(t *testing.T) {
	const groups, unstable = 7000, 5000
	w := newWorld()
	w.topics.create("u", 1)
	var log []record.Record
	for g := range groups {
		log = append(log, &record.OffsetCommit{Group: fmt.Sprintf("%04d", g), Topic: "u",
			Value: &record.OffsetCommitValue{ExpireTimestamp: kafka.NoTimestamp}})
	}
	w.load(log)
	w.store(coordinator.Decision{Records: log[:unstable], Producer: &coordinator.Producer{ID: 1}})
	for id, want := range map[string]int{"0000": 1, "6999": 0} {
		if _, d := w.send(t, coordinator.Client{}, txnCommit(id, 1, 7)); len(d.Records) != want {
			t.Errorf("the commit of group %s writes %d records", id, len(d.Records))
		}
	}
	adopt := func(want int, write func(coordinator.Decision)) {
		t.Helper()
		got := 0
		for w.coordinator.NextDeadline() <= w.now {
			d := w.coordinator.Expire(w.moment())
			if len(d.Records) > 1000 {
				t.Fatalf("%d records in one step", len(d.Records))
			}
			got += len(d.Records)
			write(d)
		}
		if got != want {
			t.Fatalf("%d offsets are rewritten, want %d", got, want)
		}
	}
	adopt(groups-unstable, func(coordinator.Decision) {})
	w.pass(time.Second)
	adopt(groups-unstable, w.store)
	w.writeMarker(1, false)
	adopt(unstable, w.store)
	w.restart()
	if w.coordinator.NextDeadline() != kafka.Never {
		t.Error("the next coordinator has work to do")
	}
}

func TestDeletedLegacyOffsetStaysDeleted(t *testing.T) {
	value := &record.OffsetCommitValue{Offset: 5}
	legacy := &record.OffsetCommit{Group: "g", Topic: "t", Legacy: true, Value: value}
	w := newWorld()
	w.reloads = true
	check := func(name string, d coordinator.Decision) {
		if _, independent := w.coordinator.UnitOf(d.Records[0]); independent {
			t.Errorf("%s: a batch may end between the tombstones of the two key types", name)
		}
		w.write(t, d)
		w.log = w.log.Compacted(w.log.Len(), true)
		w.restart()
		if left := stored(t, w.coordinator); left != "" {
			t.Errorf("%s: the compacted log loads as %s", name, left)
		}
	}
	w.load([]record.Record{legacy, &record.OffsetCommit{Group: "g", Topic: "t", Value: value}})
	_, d := w.send(t, coordinator.Client{}, &kmsg.DeleteGroupsRequest{Groups: []string{"g"}})
	check("deleted by a request", d)

	w.load([]record.Record{legacy, &record.OffsetCommit{Group: "g", Topic: "t"}})
	check("deleted by Kafka", w.coordinator.CleanUp(w.moment()))
}
