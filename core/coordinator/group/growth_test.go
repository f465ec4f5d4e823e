package group_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/budget"
	"odradek/core/coordinator/group"
	"odradek/core/coordinator/group/assign"
	"odradek/core/coordinator/group/internal/timer"
	"odradek/core/kafka"
	"odradek/dev/testkit/suite"
)

// checkLinear fails if ten times the size takes more than twelve times the work.
func checkLinear(t *testing.T, name string, n int, work func(n int) int) {
	t.Helper()
	if small, large := work(n), work(10*n); small == 0 || large > 12*small {
		t.Errorf("%s: work grows from %d to %d", name, small, large)
	}
}

// Members and topics grow together, so work for each pair of them would grow a hundredfold.
func TestMembershipIsLinear(t *testing.T) {
	for _, kind := range groupTypes {
		checkLinear(t, string(kind), 15, func(n int) int {
			f := newFleet(2 * n)
			for i := range n {
				f.call(f.join(kind, "g", i))
				f.pass(time.Millisecond)
			}
			f.pass(3 * time.Second)
			f.call(f.join(kind, "g", n))
			f.pass(41 * time.Second)
			for range 1500 { // the sessions expire one by one
				f.pass(time.Millisecond)
			}
			f.Verify()
			return f.work
		})
	}
}

// During a deployment that adds a topic, the members have two subscriptions.
func TestAssignorsShareSubscriptions(t *testing.T) {
	newSpec := func(n int) (spec assign.Spec) {
		var ids []kafka.TopicID
		for i := range n {
			ids = append(ids, kafka.TopicID{byte(i >> 8), byte(i)})
			spec.Topics = append(spec.Topics, assign.Topic{ID: ids[i], Partitions: 1})
		}
		for i := range n {
			spec.Members = append(spec.Members, assign.Member{ID: fmt.Sprint(1000 + i), Topics: ids[i%2:]})
		}
		return spec
	}
	checkLinear(t, "range", 100, func(n int) (work int) {
		spec := newSpec(n)
		spec.Pace = func(units int) { work += units }
		assign.Range(spec)
		return work
	})
	spec := newSpec(1000)
	if bytes := suite.AllocatedBytes(func() { assign.Uniform(spec) }); bytes > 1<<20 {
		t.Errorf("uniform allocates %d bytes", bytes)
	}
}

func TestStoppedTimersAreReleased(t *testing.T) {
	queue, first := timer.NewQueue(), &timer.Timer{}
	queue.Start(first, 1)
	before := suite.LiveBytes()
	for range 10_000 {
		session := &timer.Timer{}
		queue.Start(session, 2)
		queue.Stop(session)
	}
	if bytes := suite.LiveBytes() - before; bytes > 64<<10 {
		t.Errorf("stopped timers hold %d bytes", bytes)
	}
	if queue.Take(2) != first || queue.Take(2) != nil {
		t.Error("want only the running timer to fire")
	}
}

func TestDeletionIsLinear(t *testing.T) {
	fill := func(n int) *fleet {
		f := newFleet(n)
		for i, name := range f.names {
			f.commit(name, i, "")
		}
		f.work = 0
		return f
	}
	checkLinear(t, "topics", 100, func(n int) int {
		f := fill(n)
		deleted := &group.Deletion{Topics: f.names}
		f.names = nil
		for f.apply(f.TopicsDeleted(f.moment, deleted)).More {
		}
		if left := stored(t, f.Coordinator); left != "" {
			t.Errorf("offsets are left: %.100s", left)
		}
		return f.work
	})
	checkLinear(t, "groups", 100, func(n int) int {
		f := fill(n)
		f.call(&kmsg.DeleteGroupsRequest{Groups: f.names})
		if f.account.Bytes() != 0 {
			t.Errorf("%d bytes are left", f.account.Bytes())
		}
		return f.work
	})
}

func TestMemoryEstimates(t *testing.T) {
	suite.LongOnly(t)
	check := func(name string, topics int, add func(f *fleet, id string, i int)) {
		f := newFleet(topics)
		before := suite.LiveBytes()
		compare := func(when string) {
			const noise = 32 << 10
			live, estimate := suite.LiveBytes()-before, f.account.Bytes()
			countsCopies := name == "classic members" && when == "running"
			if live > estimate*5/4+noise || (estimate > 2*live+noise && !countsCopies) {
				t.Errorf("%s, %s: %d bytes are estimated as %d", name, when, live, estimate)
			}
			f.Verify()
		}
		for i := range 200 {
			add(f, fmt.Sprintf("%036d", i), i)
		}
		f.pass(4 * time.Second)
		compare("running")
		f.reload()
		compare("loaded")
		for range 3 {
			f.pass(100 * time.Hour)
		}
		compare("empty")
		for f.apply(f.CleanUp(f.moment)).More {
		}
		compare("expired")
	}
	check("offsets", 1, func(f *fleet, id string, _ int) { f.commit(id, 0, "") })
	check("metadata", 1, func(f *fleet, id string, _ int) { f.commit(id, 0, strings.Repeat(id, 9)) })
	for _, kind := range groupTypes {
		check(string(kind)+" groups", 2, func(f *fleet, id string, _ int) { f.call(f.join(kind, id, 0)) })
		check(string(kind)+" members", 200, func(f *fleet, _ string, i int) {
			f.call(f.join(kind, "g", i))
		})
	}
}

func TestLeakedGroupsDoNotLockOutOthers(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for _, alphabet := range []string{"0123456789abcdef", "ghijklmnopqrstuvwxyz"} {
		leaked := func() string {
			id := []byte("job-")
			for range 32 {
				id = append(id, alphabet[random.IntN(len(alphabet))])
			}
			return string(id)
		}
		f := newFleet(1)
		f.budget.LimitBytes = 1 << 20
		for range 1000 {
			f.commit(leaked(), 0, "")
		}
		f.reload()
		if code := f.commit(leaked(), 0, ""); code != kafka.ErrInvalidCommitOffsetSize {
			t.Errorf("another leaked group: %v", code)
		}
		if code := f.commit("billing", 0, ""); code != kafka.None {
			t.Errorf("another application: %v", code)
		}
		if f.account.Bytes() > f.budget.LimitBytes {
			t.Errorf("the groups hold %d bytes", f.account.Bytes())
		}
	}
}

func TestMembersAtTheBound(t *testing.T) {
	for _, kind := range groupTypes {
		f := newFleet(1)
		rejected := func(id string, member int) bool {
			before := f.budget.Rejections(budget.Groups)
			response := f.call(f.join(kind, id, member))
			if f.budget.Rejections(budget.Groups) == before {
				return false
			}
			text := string(response.AppendTo(nil))
			if kind != group.Classic && !strings.Contains(text, "client.state.max.bytes") {
				t.Errorf("%s: the response does not name the limit: %q", kind, text)
			}
			return true
		}
		rejected("old", 0)
		f.budget.LimitBytes = 1
		if !rejected("new", 0) || rejected("old", 1) {
			t.Errorf("%s: want only the new group rejected", kind)
		}
		members := 2
		for members < 200 && !rejected("old", members) {
			members++
		}
		if members == 200 {
			t.Errorf("%s: the group grows without a bound", kind)
		}
		for range 3 {
			f.pass(time.Minute)
		}
		if rejected("old", members) {
			t.Errorf("%s: the group cannot replace its members", kind)
		}
		f.Verify()
	}
}

func TestOffsetsAtTheBound(t *testing.T) {
	f := newFleet(100)
	f.commit("g", 0, "")
	f.budget.LimitBytes = 1
	topics := 1
	for topics < 100 && f.commit("g", topics, "") == kafka.None {
		topics++
	}
	if topics == 1 || topics == 100 {
		t.Errorf("the group has offsets of %d topics", topics)
	}
	if code := f.commit("g", 0, "short"); code != kafka.None {
		t.Errorf("existing offsets: %v", code)
	}
	if code := f.commit("g", 0, strings.Repeat("m", 4000)); code == kafka.None {
		t.Error("existing offsets grow without a bound")
	}
	before := f.account.Bytes()
	f.call(&kmsg.TxnOffsetCommitRequest{Group: "g", ProducerID: 7,
		Topics: []kmsg.TxnOffsetCommitRequestTopic{{Topic: f.names[0],
			Partitions: make([]kmsg.TxnOffsetCommitRequestTopicPartition, 1)}}})
	pending := f.account.Bytes()
	f.ApplyEnd(7, false)
	if pending <= before || f.account.Bytes() != before {
		t.Errorf("%d bytes before a transaction, %d during, %d after", before, pending, f.account.Bytes())
	}
}

func TestOversizedResolution(t *testing.T) {
	f := newFleet(200)
	f.batchBytesMax = 1000
	q := f.join(group.Consumer, "g", 0).(*kmsg.ConsumerGroupHeartbeatRequest)
	q.SubscribedTopicNames = nil
	q.SubscribedTopicRegex = new("topic.*")
	beatTwice := func() *kmsg.ConsumerGroupHeartbeatResponse {
		f.call(q)
		f.pass(time.Second)
		return f.call(q).(*kmsg.ConsumerGroupHeartbeatResponse)
	}
	r := beatTwice()
	if r.ErrorMessage == nil || !strings.Contains(*r.ErrorMessage, "max.message.bytes") {
		t.Errorf("above the limit: %+v", r)
	}
	f.batchBytesMax = 1 << 20
	r = beatTwice()
	if r.Assignment == nil || len(r.Assignment.Topics) != len(f.names) {
		t.Errorf("after raising the limit: %+v", r)
	}
}

// The new expression matches nothing, so only the metadata hash shows that the target is outdated.
func TestReplacedRegexReleasesItsTopics(t *testing.T) {
	f := newFleet(1)
	q := f.join(group.Consumer, "g", 0).(*kmsg.ConsumerGroupHeartbeatRequest)
	q.SubscribedTopicNames = nil
	for i, regex := range []string{"topic.*", "none.*"} {
		q.SubscribedTopicRegex = &regex
		for range 3 {
			q.MemberEpoch = f.call(q).(*kmsg.ConsumerGroupHeartbeatResponse).MemberEpoch
			f.pass(11 * time.Second)
		}
		r := f.call(&kmsg.ConsumerGroupDescribeRequest{Groups: []string{"g"}})
		target := r.(*kmsg.ConsumerGroupDescribeResponse).Groups[0].Members[0].TargetAssignment
		if len(target.TopicPartitions) != 1-i {
			t.Errorf("%s: the target is %v", regex, target.TopicPartitions)
		}
	}
}

func TestSessionsOutlastTheBacklog(t *testing.T) {
	for _, kind := range groupTypes[1:] { // a classic group does not scan its sessions
		f := newFleet(1)
		for member := range 2 {
			f.call(f.join(kind, "g", member))
			f.pass(0)
			f.pass(10 * time.Second)
		}
		f.moment.Now = f.moment.Now.Plus(time.Minute)
		f.moment.Backlog = 30 * time.Second // since before the second session ended
		f.apply(f.Expire(f.moment))
		if members := maps.Collect(f.MemberCounts(""))["g"]; members != 1 {
			t.Errorf("%s: %d members are left, want 1", kind, members)
		}
	}
}

func TestCommitsAndMarkersReportTheirWork(t *testing.T) {
	f := newFleet(1)
	topic := kmsg.TxnOffsetCommitRequestTopic{Topic: f.names[0]}
	for p := range int32(fleetPartitions) {
		topic.Partitions = append(topic.Partitions,
			kmsg.TxnOffsetCommitRequestTopicPartition{Partition: p})
	}
	f.commit("g", 0, "")
	f.work = 0
	f.call(&kmsg.TxnOffsetCommitRequest{Group: "g", ProducerID: 7,
		Topics: []kmsg.TxnOffsetCommitRequestTopic{topic}})
	commit := f.work
	f.ApplyEnd(7, true)
	if marker := f.work - commit; min(commit, marker) < fleetPartitions {
		t.Errorf("the commit reports %d units, and the marker %d", commit, marker)
	}
}

func TestClassicMembersShareMetadata(t *testing.T) {
	f := newFleet(2000)
	before := suite.LiveBytes()
	for i := range 100 {
		f.call(f.join(group.Classic, "g", i))
	}
	if bytes := suite.LiveBytes() - before; bytes > 512<<10 {
		t.Errorf("the members hold %d bytes", bytes)
	}
	f.Verify()
}

func TestCommitOfUnknownTopicsReportsItsWork(t *testing.T) {
	f := newFleet(1)
	f.work = 0
	f.call(&kmsg.OffsetCommitRequest{Group: "g", Topics: make([]kmsg.OffsetCommitRequestTopic, 100)})
	if f.work < 100 {
		t.Errorf("the commit reports %d units", f.work)
	}
}
