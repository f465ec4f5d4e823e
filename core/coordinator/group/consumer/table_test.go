package consumer_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kmsg"
	"pgregory.net/rapid"

	"odradek/core/coordinator/group/consumer"
	"odradek/core/coordinator/group/record"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/dev/testkit/suite"
)

// Group overrides are clamped to the broker's current bounds.
func TestGroupOverrides(t *testing.T) {
	set := func(d time.Duration) *time.Duration { return &d }
	node := consumer.DefaultSettings()
	for _, test := range []struct {
		name                           string
		config                         consumer.GroupConfig
		session, heartbeat, assignment time.Duration
	}{
		{"nothing", consumer.GroupConfig{}, 45 * time.Second, 5 * time.Second, time.Second},
		{"within", consumer.GroupConfig{SessionTimeout: set(50 * time.Second),
			HeartbeatInterval: set(6 * time.Second), AssignmentInterval: set(0)},
			50 * time.Second, 6 * time.Second, 0},
		{"below", consumer.GroupConfig{SessionTimeout: set(time.Second),
			HeartbeatInterval: set(time.Millisecond)}, 45 * time.Second, 5 * time.Second, time.Second},
		{"above", consumer.GroupConfig{SessionTimeout: set(time.Hour), HeartbeatInterval: set(time.Hour),
			AssignmentInterval: set(time.Hour)}, time.Minute, 15 * time.Second, 15 * time.Second},
	} {
		got := node.For(test.config)
		if got.SessionTimeout != test.session || got.HeartbeatInterval != test.heartbeat ||
			got.AssignmentInterval != test.assignment {
			t.Errorf("%s: %+v", test.name, got)
		}
	}
	for policy, want := range map[consumer.MigrationPolicy][2]bool{
		consumer.MigrationDisabled: {false, false}, consumer.MigrationUpgrade: {true, false},
		consumer.MigrationDowngrade: {false, true}, consumer.MigrationBidirectional: {true, true},
	} {
		if got := [2]bool{policy.Upgrade(), policy.Downgrade()}; got != want {
			t.Errorf("%s: %v", policy, got)
		}
	}
}

// join joins a member and returns the response.
func (w *world) join(id string, names ...string) *kmsg.ConsumerGroupHeartbeatResponse {
	c := &client{id: id, names: names}
	c.join()
	d := w.send(c.request())
	return d.Responses[0].Response.(*kmsg.ConsumerGroupHeartbeatResponse)
}

// If a step's records are not written, the next step produces them again.
func TestFailedWriteIsRepeated(t *testing.T) {
	w := newWorld()
	w.topics = w.topics.with(map[string]int32{"a": 1})
	w.join("m", "a")
	w.topics = w.topics.with(map[string]int32{"a": 2})
	q := (&client{id: "m", epoch: 2}).request()
	first, _ := w.group.Heartbeat(w.call(), 1, q)
	again, _ := w.group.Heartbeat(w.call(), 1, q)
	if len(first.Records) == 0 {
		t.Fatal("a topic that grew changes nothing")
	}
	if diff := cmp.Diff(first.Records, again.Records); diff != "" {
		t.Fatal(diff)
	}
}

// A member whose state was written by a newer broker must release all partitions and rejoin.
func TestUnknownStateIsFenced(t *testing.T) {
	w := newWorld()
	w.topics = w.topics.with(map[string]int32{"a": 2})
	w.join("m", "a")
	for i, r := range w.log {
		if r, ok := r.(*record.ConsumerGroupCurrentMemberAssignment); ok {
			value := *r.Value
			value.State = 77
			changed := &record.ConsumerGroupCurrentMemberAssignment{GroupID: "g", MemberID: "m",
				Value: &value}
			w.log[i] = changed
			w.group.Apply(changed)
		}
	}
	q := (&client{id: "m", epoch: 2,
		owned: map[topicPartition]bool{{w.topics.ids["a"], 0}: true}}).request()
	beat := func() *kmsg.ConsumerGroupHeartbeatResponse {
		return w.send(q).Responses[0].Response.(*kmsg.ConsumerGroupHeartbeatResponse)
	}
	if got := kafka.ErrorCode(beat().ErrorCode); got != kafka.ErrFencedMemberEpoch {
		t.Fatal(got)
	}
	q.Topics = []kmsg.ConsumerGroupHeartbeatRequestTopic{}
	if got := beat(); got.ErrorCode != 0 || w.group.State() != consumer.GroupStable {
		t.Fatalf("%+v, and the group is %s", got, w.group.State())
	}
}

// The partition metadata record of Kafka before 4.1 is deleted.
func TestPartitionMetadataIsRemoved(t *testing.T) {
	w := newWorld()
	w.topics = w.topics.with(map[string]int32{"a": 1})
	w.join("m", "a")
	old := &record.ConsumerGroupPartitionMetadata{GroupID: "g",
		Value: &record.ConsumerGroupPartitionMetadataValue{}}
	w.log = append(w.log, old)
	w.group.Apply(old)
	w.join("n", "a")
	last := compacted(w.log, true)
	if !slices.ContainsFunc(last, func(r record.Record) bool {
		m, ok := r.(*record.ConsumerGroupPartitionMetadata)
		return ok && m.Value == nil
	}) {
		t.Fatal("no tombstone was written")
	}
}

// Matching regular expressions against many topics takes several steps, and the result is written
// at the end.
func TestResolutionTakesManySteps(t *testing.T) {
	suite.LongOnly(t)
	w := newWorld()
	sizes := map[string]int32{}
	for i := range 25_000 {
		sizes[fmt.Sprintf("topic-%05d", i)] = 1
	}
	w.topics = w.topics.with(sizes)
	for _, regex := range []string{".*7", "topic-.*", "nothing"} {
		q := (&client{id: "m" + regex, full: true, regex: regex}).request()
		w.apply(w.send(q))
	}
	steps := 0
	for w.group.NextDeadline() <= w.now {
		d, _ := w.group.Expire(w.call())
		w.apply(d)
		steps++
	}
	if steps != 35 {
		t.Errorf("75,000 matches took %d steps", steps)
	}
	found := map[string]int{}
	for r := range w.group.Stored() {
		if r, ok := r.(*record.ConsumerGroupRegularExpression); ok {
			found[r.RegularExpression] = len(r.Value.Topics)
		}
	}
	want := map[string]int{".*7": 2500, "topic-.*": 25_000, "nothing": 0}
	if diff := cmp.Diff(want, found); diff != "" {
		t.Error(diff)
	}
}

// A regular expression must match the whole name, by any of its alternatives.
func TestWholeNamesMatch(t *testing.T) {
	for regex, want := range map[string]string{"a|ab|abc": "a ab abc ", "a.*?": "a ab abc ", "b": "",
		"(?i)AB": "ab ", `\Qab`: "ab ", "x*": "", "bc|ab?": "a ab "} {
		w := newWorld()
		w.topics = w.topics.with(map[string]int32{"a": 1, "ab": 1, "abc": 1})
		w.apply(w.send((&client{id: "m", full: true, regex: regex}).request()))
		w.pass(w.now, nil)
		got := ""
		for _, name := range []string{"a", "ab", "abc"} {
			if w.group.Subscribed(name) {
				got += name + " "
			}
		}
		if got != want {
			t.Errorf("%s matches %q, not %q", regex, got, want)
		}
	}
}

// A regular expression that is no longer used is not resolved. An expression that another broker
// accepted, but this broker cannot compile, matches nothing.
func TestResolutionOfUnusedAndInvalidRegex(t *testing.T) {
	w := newWorld()
	w.topics = w.topics.with(map[string]int32{"a": 1})
	for _, r := range []record.Record{
		&record.ConsumerGroupMemberMetadata{GroupID: "g", MemberID: "old",
			Value: &record.ConsumerGroupMemberMetadataValue{SubscribedTopicRegex: ptr("(?=a)")}}} {
		w.log = append(w.log, r)
		w.group.Apply(r)
	}
	w.group.Resume(w.call())
	w.apply(w.send((&client{id: "new", full: true, regex: "a"}).request()))
	w.apply(w.send((&client{id: "new", epoch: 1, full: true, regex: ""}).request()))
	w.pass(w.now, nil)
	var resolved []string
	for r := range w.group.Stored() {
		if r, ok := r.(*record.ConsumerGroupRegularExpression); ok {
			resolved = append(resolved, fmt.Sprint(r.RegularExpression, r.Value.Topics))
		}
	}
	if diff := cmp.Diff([]string{"(?=a)[]"}, resolved); diff != "" {
		t.Fatal(diff)
	}
}

func ptr(text string) *string { return &text }

// Setting the wall clock back does not delay the discovery of new topics.
func TestResolutionAfterTheClockWasSetBack(t *testing.T) {
	w := newWorld()
	w.topics = w.topics.with(map[string]int32{"a": 1})
	q := (&client{id: "m", full: true, regex: "a.*"}).request()
	w.apply(w.send(q))
	w.pass(w.now, nil)
	w.topics = w.topics.with(map[string]int32{"ab": 1})
	w.setBack = 3_600_000
	w.pass(w.now.Plus(time.Second), nil)
	w.apply(w.send(q))
	w.pass(w.now, nil)
	if !w.group.Subscribed("ab") {
		t.Fatal("the topic is not found")
	}
}

// An oversized regular expression is rejected with a short error message.
func TestRegexLength(t *testing.T) {
	w := newWorld()
	for size, want := range map[int]kafka.ErrorCode{4096: kafka.None,
		4097: kafka.ErrInvalidRegularExpression, 100_000: kafka.ErrInvalidRegularExpression} {
		q := (&client{id: "m", full: true, regex: strings.Repeat("a", size)}).request()
		r := w.send(q).Responses[0].Response.(*kmsg.ConsumerGroupHeartbeatResponse)
		if kafka.ErrorCode(r.ErrorCode) != want || r.ErrorMessage != nil && len(*r.ErrorMessage) > 400 {
			t.Errorf("%d bytes: %+v", size, r)
		}
	}
}

// Compaction can leave the keys in any order, and every order yields the same group.
//
//soak:random
func TestRecordsInAnyOrder(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := newWorld()
		w.topics = w.topics.with(map[string]int32{"a": 3, "ab": 2, "b": 4})
		s := &clientSet{w: w}
		for range rapid.IntRange(1, 4).Draw(t, "members") {
			s.join(t)
		}
		for range rapid.IntRange(0, 12).Draw(t, "beats") {
			w.beat(s.pick(t), false)
			w.pass(w.now.Plus(time.Second), nil)
		}
		log := compacted(w.log, rapid.Bool().Draw(t, "tombstones"))
		shuffled := rapid.Permutation(log).Draw(t, "order")
		if diff := cmp.Diff(state(w, w.group), state(w, loaded(shuffled))); diff != "" {
			t.Fatal(diff)
		}
	})
}

func TestRebalanceLogsItsCause(t *testing.T) {
	w, c := newWorld(), &client{id: "m"}
	c.join()
	var cause any
	call := w.call()
	call.Log = new(env.Log(func(_ env.Level, _ string, attrs ...any) {
		cause = attrs[slices.Index(attrs, any("cause"))+1]
	}))
	for i, want := range []string{"member joined", "subscription or topic metadata changed"} {
		c.names = []string{fmt.Sprint("topic", i)}
		d, _ := w.group.Heartbeat(call, 0, c.request())
		w.apply(d)
		c.epoch = d.Responses[0].Response.(*kmsg.ConsumerGroupHeartbeatResponse).MemberEpoch
		if cause != want {
			t.Errorf("the cause is %v, want %s", cause, want)
		}
	}
}

func TestNameWithNewlineIsNotTwoNames(t *testing.T) {
	w := newWorld()
	w.topics = w.topics.with(map[string]int32{"a": 2, "b": 2})
	both, odd := &client{id: "m", names: []string{"a", "b"}}, &client{id: "n", names: []string{"a\nb"}}
	both.join()
	odd.join()
	for range 3 {
		w.beat(both, false)
		w.beat(odd, false)
	}
	if len(both.owned) != 4 || len(odd.owned) != 0 {
		t.Errorf("the members own %v and %v", both.owned, odd.owned)
	}
}

// The member acknowledges a revocation, but the write fails, so it still blocks the partition.
func TestFailedWriteKeepsRevocationDeadline(t *testing.T) {
	w := newWorld()
	w.topics = w.topics.with(map[string]int32{"a": 2})
	first, second := &client{id: "m", names: []string{"a"}}, &client{id: "n", names: []string{"a"}}
	first.join()
	second.join()
	for _, c := range []*client{first, second, first} {
		w.beat(c, false)
	}
	w.group.Heartbeat(w.call(), 0, first.request())
	w.pass(w.now.Plus(31*time.Second), nil)
	if w.group.Size() != 1 {
		t.Errorf("%d members are left after the rebalance timeout, want 1", w.group.Size())
	}
}

func TestMemberThatReplacesAnotherGetsAllPartitions(t *testing.T) {
	w := newWorld()
	w.topics = w.topics.with(map[string]int32{"a": 2, "b": 1})
	static := &client{id: "m", instance: "i", names: []string{"a"}}
	other := &client{id: "n", names: []string{"a"}, regex: "b"}
	for _, c := range []*client{static, other} {
		c.join()
		w.beat(c, false)
	}
	w.pass(w.now.Plus(time.Second), nil)
	w.beat(other, false)
	static.epoch = int32(kafka.StaticLeaveEpoch)
	w.beat(static, false)
	other.instance = "i"
	other.regex = ""
	other.join()
	w.reloads = true
	for range 3 {
		w.beat(other, false)
	}
	if w.group.Subscribed("b") {
		t.Error("the group still has the member's former expression")
	}
	if len(other.owned) != 2 || w.group.Size() != 1 {
		t.Errorf("the member owns %v in a group of %d", other.owned, w.group.Size())
	}
}

func TestFailedDeletionOfPartitionMetadataIsRetried(t *testing.T) {
	w, c := newWorld(), &client{id: "m", names: []string{"a"}}
	c.join()
	w.beat(c, false)
	w.group = loaded(append(w.log, &record.ConsumerGroupPartitionMetadata{GroupID: "g",
		Value: &record.ConsumerGroupPartitionMetadataValue{}}))
	for attempt := range 2 {
		if d, _ := w.group.Heartbeat(w.call(), 0, c.request()); len(d.Records) != 1 {
			t.Errorf("attempt %d writes %v, want one tombstone", attempt, d.Records)
		}
	}
}
