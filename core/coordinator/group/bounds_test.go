package group_test

import (
	"fmt"
	"slices"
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

// batchBytesMax is Kafka's default max.message.bytes.
const batchBytesMax = 1 << 20

// bounded repeats step until it is done, and fails if a step exceeds one batch.
func (w *world) bounded(t *testing.T, step func() (d coordinator.Decision, more bool)) {
	t.Helper()
	for more := true; more; {
		var d coordinator.Decision
		d, more = step()
		bytes := 0
		for _, r := range d.Records {
			bytes += len(r.AppendKey(nil)) + len(r.AppendValue(nil)) + 16
		}
		if bytes > batchBytesMax {
			t.Fatalf("a step of %d records and %d bytes", len(d.Records), bytes)
		}
		w.write(t, d)
	}
}

// After a restart all sessions expire together. Removing all members in one step would exceed the
// batch limit, so none would ever be removed.
func TestAllMembersExpire(t *testing.T) {
	suite.LongOnly(t)
	for _, c := range []struct {
		name            string
		group, member   string
		members, within int
	}{
		{"many", "a-group-of-usual-name", "a-member-with-a-uuid", 6000, 61},
		{"long names", strings.Repeat("g", 30_000), strings.Repeat("m", 30_000), 40, 40},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := newWorld()
			for i := range c.members {
				id, topics := fmt.Sprintf("%s-%05d", c.member, i), []string{"t"}
				w.coordinator.Apply(&record.ConsumerGroupMemberMetadata{GroupID: c.group, MemberID: id,
					Value: &record.ConsumerGroupMemberMetadataValue{SubscribedTopicNames: topics}})
				w.coordinator.Apply(&record.ConsumerGroupCurrentMemberAssignment{GroupID: c.group,
					MemberID: id, Value: &record.ConsumerGroupCurrentMemberAssignmentValue{MemberEpoch: 1}})
			}
			w.load(slices.Collect(w.coordinator.Stored()))
			w.pass(time.Minute)
			steps := 0
			w.bounded(t, func() (coordinator.Decision, bool) {
				steps++
				d := w.coordinator.Expire(w.moment())
				w.pass(time.Millisecond)
				return d, w.coordinator.NextDeadline() <= w.now
			})
			if steps > c.within {
				t.Errorf("it took %d steps", steps)
			}
			if left := stored(t, w.coordinator); strings.Count(left, "\n") > 2 {
				t.Errorf("more than the group's two epochs are left: %.300s", left)
			}
		})
	}
}

// Groups with the longest possible IDs are deleted in steps that fit in a batch.
func TestTombstonesOfLongNames(t *testing.T) {
	suite.LongOnly(t)
	w := newWorld()
	w.topics.create("t", 1)
	fill := func() {
		for i := range 100 {
			w.coordinator.Apply(&record.OffsetCommit{Topic: "t",
				Group: fmt.Sprintf("%02d%s", i, strings.Repeat("g", 32_000)),
				Value: &record.OffsetCommitValue{ExpireTimestamp: kafka.NoTimestamp}})
		}
	}
	fill()
	w.bounded(t, func() (coordinator.Decision, bool) {
		d := w.coordinator.CleanUp(w.moment())
		return d, d.More
	})
	if left := stored(t, w.coordinator); left != "" {
		t.Errorf("%d bytes are too old", len(left))
	}
	fill()
	w.topics.drop("t")
	deleted := group.Deletion{Topics: []string{"t"}}
	w.bounded(t, func() (coordinator.Decision, bool) {
		d := w.coordinator.TopicsDeleted(w.moment(), &deleted)
		return d, d.More
	})
	for r := range w.coordinator.Stored() {
		if _, offset := r.(*record.OffsetCommit); offset {
			t.Fatal("an offset of the deleted topic is left")
		}
	}
}

// After a restart the members of thousands of groups may expire together. The coordinator must not
// measure the size of the whole batch again for each group.
func TestManyGroupsExpireTogether(t *testing.T) {
	const groups = 2000
	w := newWorld()
	for i := range groups {
		w.coordinator.Apply(&record.ConsumerGroupMemberMetadata{GroupID: fmt.Sprintf("g%04d", i),
			MemberID: "m", Value: &record.ConsumerGroupMemberMetadataValue{}})
	}
	w.load(slices.Collect(w.coordinator.Stored()))
	w.pass(time.Minute)
	w.batchBytesMax = batchBytesMax
	written := 0
	w.bounded(t, func() (coordinator.Decision, bool) {
		d := w.coordinator.Expire(w.moment())
		written += len(d.Records)
		return d, w.coordinator.NextDeadline() <= w.now
	})
	if written < groups || w.measured > written {
		t.Errorf("%d records, %d measured", written, w.measured)
	}
}

// A group with more offsets than fit in one batch is deleted, along with another group in the same
// request. The client gets one response.
func TestAGroupWithManyOffsetsIsDeleted(t *testing.T) {
	w := newWorld()
	for _, name := range []string{"large", "small"} {
		for p := range map[string]int{"large": 20_000, "small": 2}[name] {
			w.coordinator.Apply(&record.OffsetCommit{Group: name,
				Topic: "a-topic-with-a-name-of-some-fifty-characters-or-so", Partition: kafka.Partition(p),
				Value: &record.OffsetCommitValue{ExpireTimestamp: kafka.NoTimestamp}})
		}
	}
	q := kmsg.NewPtrDeleteGroupsRequest()
	q.Version, q.Groups = 2, []string{"small", "large", "none"}
	var responses []coordinator.Response
	w.bounded(t, func() (coordinator.Decision, bool) {
		d, _ := w.coordinator.Handle(w.moment(), []coordinator.Request{{Ticket: 1, Body: q}})
		responses, d.Responses = append(responses, d.Responses...), nil
		return d, d.Continues
	})
	if left := stored(t, w.coordinator); left != "" {
		t.Errorf("%d bytes are left", len(left))
	}
	if len(responses) != 1 {
		t.Fatalf("%d answers", len(responses))
	}
	for i, want := range []kafka.ErrorCode{kafka.None, kafka.None, kafka.ErrGroupIDNotFound} {
		got := responses[0].Response.(*kmsg.DeleteGroupsResponse).Groups[i]
		if got.Group != q.Groups[i] || kafka.ErrorCode(got.ErrorCode) != want {
			t.Errorf("%s: %v, want %v", got.Group, kafka.ErrorCode(got.ErrorCode), want)
		}
	}
}

// Two interleaved topic deletions each reach every group.
func TestTwoDeletionsAtOnce(t *testing.T) {
	w := newWorld()
	for _, name := range []string{"a", "b"} {
		for _, topic := range []string{"one", "two"} {
			for p := range 800 {
				w.coordinator.Apply(&record.OffsetCommit{Group: name, Topic: topic,
					Partition: kafka.Partition(p), Value: &record.OffsetCommitValue{}})
			}
		}
	}
	left := []*group.Deletion{{Topics: []string{"one"}}, {Topics: []string{"two"}}}
	for len(left) > 0 {
		d := w.coordinator.TopicsDeleted(w.moment(), left[0])
		w.write(t, d)
		if d.More {
			left = append(left, left[0])
		}
		left = left[1:]
	}
	for r := range w.coordinator.Stored() {
		if offset, ok := r.(*record.OffsetCommit); ok {
			t.Fatalf("an offset of %s in %s is left", offset.Group, offset.Topic)
		}
	}
}
