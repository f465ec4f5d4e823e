package assign

import (
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"odradek/client/gateway"
)

// version builds a Version from subtopologies such as "a+b/2/h". They list the topics, the task
// count and the hash. A hash that ends with "!" is outdated, which makes the version superseded.
func version(revision int64, subtopologies ...string) *Version {
	v := &Version{Revision: revision, Current: true}
	for _, text := range subtopologies {
		fields := strings.Split(text, "/")
		tasks, _ := strconv.Atoi(fields[1])
		s := Subtopology{Resources: strings.Split(fields[0], "+"), Tasks: int32(tasks)}
		s.Hash, s.Outdated = strings.CutSuffix(fields[2], "!")
		for _, topic := range s.Resources {
			s.Inputs = append(s.Inputs, Input{topic, s.Tasks})
		}
		v.Current, v.Subtopologies = v.Current && !s.Outdated, append(v.Subtopologies, s)
	}
	return v
}

// running returns the subscription of a member that keeps running its active tasks.
func running(v *Version, active ...int) Subscription {
	return Subscription{Member: caughtUp(Share{Active: active})[0], Version: v, Continues: "yes"}
}

func distribute(t rapid.TB, standbys int, subscriptions ...Subscription) (all []Assignment) {
	var members []gateway.MemberMetadata
	for i, s := range subscriptions {
		id := strconv.Itoa(i)
		if s.Process = id; s.Continues == "yes" {
			s.Continues = id
		}
		members = append(members, gateway.MemberMetadata{MemberID: id, Metadata: s.Encode()})
	}
	encoded, _ := Leader{Standbys: standbys}.Distribute(members)
	for _, data := range encoded {
		a, err := DecodeAssignment(data)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, a)
	}
	return all
}

func summarize(a Assignment) string {
	text := fmt.Sprint(a.Active)
	if len(a.Warmup) > 0 {
		text += fmt.Sprint(" warmup ", a.Warmup)
	}
	if len(a.Unassigned) > 0 {
		text += fmt.Sprint(" unassigned ", a.Unassigned)
	}
	return text
}

func TestDistribute(t *testing.T) {
	type members = []Subscription
	old, latest := version(2, "a/4/old!"), version(2, "a/4/new")
	evicted := running(latest, 0, 1)
	evicted.Continues = "an earlier member ID"
	for _, c := range []struct {
		name    string
		members members
		want    string
	}{
		{"subtopologies are matched by their topics",
			members{running(version(1, "a/1/a", "b/1/b"), 0), running(version(1, "b/1/b", "a/1/a"))},
			"[0]; [0]"},
		{"a running task is released first, and only a fair share moves",
			members{running(old, 0, 1, 2, 3), running(latest)}, "[2 3]; [] warmup [0 1]"},
		{"an old version receives nothing",
			members{running(old), running(latest, 0, 1, 2)}, "[]; [0 1 2 3]"},
		{"the highest revision wins over a stale claim to be current",
			members{running(version(1, "a/4/old")), running(latest)}, "[]; [0 1 2 3]"},
		{"tasks without an eligible member stay unassigned",
			members{running(old, 0, 1, 2)}, "[0 1 2] unassigned [0_3 (a)]"},
		{"only a member that knows a partition receives it",
			members{running(version(1, "a/1/a")), running(version(1, "a/3/a"))}, "[0]; [1 2]"},
		{"merged subtopologies wait for their former owner",
			members{running(version(2, "a/1/a!", "b/1/b!"), 0, 1), running(version(2, "a+b/1/c"))},
			"[]; [] warmup [0]"},
		{"versions may not share a topic that the reference lacks",
			members{running(version(2, "a/1/a", "b/1/b")),
				{Member: running(nil, 0).Member, Version: version(2, "a+x/1/c!")},
				{Member: running(nil, 0).Member, Version: version(2, "b+x/1/d!")}}, "[1]; [0]; []"},
		{"an evicted member holds nothing",
			members{evicted, running(latest, 0, 1)}, "[2 3]; [0 1]"},
	} {
		var got []string
		for _, a := range distribute(t, 0, c.members...) {
			got = append(got, summarize(a))
		}
		if got := strings.Join(got, "; "); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

func TestLeaderRejectsOnlyRelease03(t *testing.T) {
	layout := Layout{"t", "4"}
	release03 := running(nil, 0, 1, 2, 3)
	release03.Layout = layout
	release06 := running(version(1, "a/4/a"))
	release06.Layout = Layout{"t", "4+"}
	current := running(version(1, "a/4/a"))

	all := distribute(t, 0, release03, release06, current)
	if a := all[0]; a.Layout == layout || len(a.Active) > 0 {
		t.Errorf("release 0.3 would continue with %+v", a)
	}
	if a := all[1]; a.Layout != layout || len(a.Active) != 2 {
		t.Errorf("release 0.6 has received %+v, want its layout and 2 tasks", a)
	}
	if a := all[2]; !a.Rejected || len(a.Active) != 2 {
		t.Errorf("the current release has received %+v, want the rejection and 2 tasks", a)
	}
	if a := distribute(t, 0, release06, current)[1]; a.Rejected {
		t.Error("release 0.6 was rejected")
	}
}

func TestVersionsAreReported(t *testing.T) {
	current, superseded, stale := version(2, "a/1/a"), version(2, "a/1/b!"), version(1, "a/1/a")
	for i, c := range []struct {
		first, second *Version
		any, all      bool
	}{
		{current, current, true, true},
		{superseded, current, true, false},
		{current, stale, true, false},
		{stale, superseded, false, false},
	} {
		a := distribute(t, 0, running(c.first), running(c.second))[0]
		if a.AnyCurrent != c.any || a.AllCurrent != c.all {
			t.Errorf("case %d: got %+v", i, a)
		}
	}
}

func TestSubscriptionNamesEachTopicOnce(t *testing.T) {
	const topics, nameBytes = 5000, 30
	s := Subscription{Version: version(1, "a/1/a", "b/1/b"), Layout: Layout{"t", "4"}}
	sub := &s.Version.Subtopologies[0]
	for i := range topics {
		sub.Inputs = append(sub.Inputs, Input{fmt.Sprintf("%0*d", nameBytes, i), int32(i % 9)})
	}
	data := s.Encode()
	if len(data) > topics*(nameBytes+5) {
		t.Errorf("the subscription has %d bytes", len(data))
	}
	got, err := DecodeSubscription(data)
	if err != nil || !reflect.DeepEqual(got, s) || got.Version.Digest() != s.Version.Digest() {
		t.Fatalf("decoding has changed the subscription, or failed: %v", err)
	}
	if sub.Inputs[1].Topic = "another"; got.Version.Digest() == s.Version.Digest() {
		t.Error("the digest ignores the names of inputs")
	}
}

// drawVersion distributes some of five topics among subtopologies, in any order.
func drawVersion(t *rapid.T, revision int64) *Version {
	topics := rapid.Permutation(strings.Split("abcde", "")).Draw(t, "topics")
	var subtopologies []string
	for range rapid.IntRange(1, 4).Draw(t, "subtopologies") {
		n := min(rapid.SampledFrom([]int{1, 1, 1, 2}).Draw(t, "sources"), len(topics))
		if n > 0 {
			names := strings.Join(slices.Sorted(slices.Values(topics[:n])), "+")
			subtopologies = append(subtopologies, fmt.Sprintf("%s/%d/%s%d", names,
				rapid.IntRange(1, 6).Draw(t, "tasks"), names, rapid.IntRange(0, 1).Draw(t, "hash")))
		}
		topics = topics[n:]
	}
	v := version(revision, subtopologies...)
	for i := range v.Subtopologies {
		v.Subtopologies[i].Stateful = rapid.Bool().Draw(t, "stateful")
	}
	return v
}

// model is a member that follows its assignments.
type model struct {
	version *Version
	share   Share
}

// Members of up to three versions join and leave. No partition ever has two users, even counting
// those that are still running, tasks move only to the latest version, and the group converges.
func TestRollingUpgrades(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		versions := []*Version{drawVersion(t, 1), drawVersion(t, 2), drawVersion(t, 3)}
		standbys := rapid.IntRange(0, 1).Draw(t, "standbys")
		var members []model
		for range rapid.IntRange(1, 8).Draw(t, "events") {
			if len(members) > 1 && rapid.Bool().Draw(t, "leave") {
				i := rapid.IntRange(0, len(members)-1).Draw(t, "member")
				members = slices.Delete(members, i, i+1)
			} else {
				members = append(members, model{version: rapid.SampledFrom(versions).Draw(t, "version")})
			}
			for round := 0; rebalance(t, members, standbys); round++ {
				if round == 8 {
					t.Fatalf("no convergence: %+v", members)
				}
			}
			before := slices.Clone(members)
			if rebalance(t, members, standbys) || !slices.EqualFunc(before, members,
				func(a, b model) bool { return slices.Equal(a.share.Active, b.share.Active) }) {
				t.Fatalf("a needless rebalance changed %+v to %+v", before, members)
			}
		}
	})
}

// rebalance checks and applies one round of assignments, and reports whether another follows.
func rebalance(t *rapid.T, members []model, standbys int) (again bool) {
	var subscriptions []Subscription
	latest := members[0].version
	for _, m := range members {
		s := running(m.version)
		s.Member = caughtUp(m.share)[0]
		if subscriptions = append(subscriptions, s); m.version.Revision > latest.Revision {
			latest = m.version
		}
	}
	users, read := map[gateway.TopicPartition]int{}, map[gateway.TopicPartition]bool{}
	for i, a := range distribute(t, standbys, subscriptions...) {
		m := &members[i]
		for _, p := range m.version.Inputs(slices.Concat(m.share.Active, a.Active)...) {
			if other, used := users[p]; used && other != i {
				t.Fatalf("members %d and %d both use %v", other, i, p)
			}
			users[p] = i
		}
		for _, task := range a.Active {
			sub, _ := m.version.locate(task)
			isLatest := func(s Subtopology) bool { return s.Hash == m.version.Subtopologies[sub].Hash }
			if !slices.Contains(m.share.Active, task) &&
				!slices.ContainsFunc(latest.Subtopologies, isLatest) {
				t.Fatalf("member %d received task %d for an old version", i, task)
			}
		}
		for _, p := range m.version.Inputs(a.Active...) {
			read[p] = true
		}
		m.share, again = a.Share, again || a.Moving || len(a.Warmup) > 0
	}
	for _, s := range latest.Subtopologies {
		for p := range s.Tasks {
			isRead := func(in Input) bool {
				return read[gateway.TopicPartition{Topic: in.Topic, Partition: p}]
			}
			if !again && !slices.ContainsFunc(s.Inputs, isRead) {
				t.Fatalf("partition %d of %v has no owner: %+v", p, s.Resources, members)
			}
		}
	}
	return again
}
