package assign

import (
	"slices"
	"strconv"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"odradek/client/gateway"
	_ "odradek/dev/testkit/suite/fixedseed"
)

const large = 100 * LagMax

// caughtUp returns one Member per share, with every replica fully restored.
func caughtUp(shares ...Share) (members []Member) {
	for m, share := range shares {
		member := Member{Process: strconv.Itoa(m)}
		for i, t := range slices.Concat(share.Active, share.Standby, share.Warmup) {
			member.Replicas = append(member.Replicas, Replica{t, large, i < len(share.Active), true})
		}
		members = append(members, member)
	}
	return members
}

func TestAssign(t *testing.T) {
	type ids = []int
	stateful, stateless := []Task{{Stateful: true}, {Stateful: true}}, make([]Task, 2)
	for _, c := range []struct {
		name     string
		tasks    []Task
		members  []Member
		standbys int
		want     []Share
	}{
		{"a stateless task moves at once", stateless, caughtUp(Share{Active: ids{0, 1}}, Share{}), 0,
			[]Share{{Active: ids{1}}, {Active: ids{0}}}},
		{"large state warms up first", stateful, caughtUp(Share{Active: ids{0, 1}}, Share{}), 0,
			[]Share{{Active: ids{0, 1}}, {Warmup: ids{0}}}},
		{"a standby takes over", stateful[:1], caughtUp(Share{}, Share{Standby: ids{0}}), 1,
			[]Share{{Standby: ids{0}}, {Active: ids{0}}}},
		{"a process is not its own standby", stateful, []Member{{Process: "a"}, {Process: "a"}}, 1,
			[]Share{{Active: ids{0}}, {Active: ids{1}}}},
		{"unknown tasks are ignored", stateful, caughtUp(Share{Active: ids{-1, 2}}), 0,
			[]Share{{Active: ids{0, 1}}}},
	} {
		if diff := cmp.Diff(c.want, Assign(c.tasks, c.members, c.standbys)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", c.name, diff)
		}
	}
}

func TestAssignmentConvergesAndStays(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var tasks []Task
		for s := range rapid.IntRange(1, 4).Draw(t, "subtopologies") {
			task := Task{Subtopology: s, Stateful: rapid.Bool().Draw(t, "stateful")}
			for range rapid.IntRange(1, 12).Draw(t, "partitions") {
				tasks = append(tasks, task)
			}
		}
		shares := make([]Share, rapid.IntRange(1, 7).Draw(t, "members"))
		for task := range tasks {
			if m := rapid.IntRange(-1, len(shares)-1).Draw(t, "owner"); m >= 0 {
				shares[m].Active = append(shares[m].Active, task)
			}
		}
		standbys := rapid.IntRange(0, 2).Draw(t, "standbys")
		warming := func(s Share) bool { return len(s.Warmup) > 0 }
		for round := 0; round == 0 || slices.ContainsFunc(shares, warming); round++ {
			if round == 8 {
				t.Fatalf("no convergence: %v", shares)
			}
			shares = Assign(tasks, caughtUp(shares...), standbys)
		}
		checkShares(t, tasks, shares, min(standbys, len(shares)-1))
		for m, again := range Assign(tasks, caughtUp(shares...), standbys) {
			if !slices.Equal(again.Active, shares[m].Active) || warming(again) {
				t.Fatalf("member %d changed from %v to %v", m, shares[m], again)
			}
		}
	})
}

func checkShares(t *rapid.T, tasks []Task, shares []Share, standbys int) {
	load := newPlan(tasks, caughtUp(shares...))
	for id, task := range tasks {
		active, standby := 0, 0
		for m, share := range shares {
			if slices.Contains(share.Active, id) {
				active++
				load.owner[id] = m
			} else if slices.Contains(share.Standby, id) {
				standby++
			}
		}
		if active != 1 || task.Stateful && standby != standbys || !task.Stateful && standby > 0 {
			t.Fatalf("task %d has %d owners and %d standbys: %v", id, active, standby, shares)
		}
		load.count(id, 1)
	}
	for _, counts := range append(load.counts, load.total) {
		if slices.Max(counts)-slices.Min(counts) > 1 {
			t.Fatalf("unbalanced counts %v: %v", counts, shares)
		}
	}
}

func FuzzDecode(f *testing.F) {
	share := Share{Active: []int{0}, Standby: []int{1}}
	f.Add(Subscription{Member: caughtUp(share)[0], Nonce: "1"}.Encode())
	f.Add(Assignment{Share: share}.Encode([]gateway.TopicPartition{{Topic: "in"}}))
	f.Fuzz(func(t *testing.T, data []byte) {
		if s, err := DecodeSubscription(data); err == nil {
			got := Assign([]Task{{Stateful: true}}, []Member{{}, s.Member}, 0)
			if len(got[0].Active)+len(got[1].Active) != 1 {
				t.Errorf("shares of one task: %v", got)
			}
		}
		if a, err := DecodeAssignment(data); err == nil {
			if b, err := DecodeAssignment(a.Encode(nil)); err != nil || !slices.Equal(a.Active, b.Active) {
				t.Errorf("%v decoded as %v, %v", a, b, err)
			}
		}
	})
}
