package balance

import (
	"fmt"
	"slices"
	"testing"

	"odradek/core/kafka"
	_ "odradek/dev/testkit/suite/fixedseed"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"
)

func nodes(racks ...string) (all []Node) {
	for i, rack := range racks {
		all = append(all, Node{kafka.BrokerID(i + 1), rack})
	}
	return all
}

func TestPlan(t *testing.T) {
	on := func(number int32, replicas ...kafka.BrokerID) Partition {
		return Partition{Topic: "orders", Number: number, Replicas: replicas}
	}
	for _, c := range []struct {
		name string
		has  []Partition
		wish Wishes
		want []string
	}{
		{"nothing to do", []Partition{on(0, 1, 2), on(1, 2, 1)}, Wishes{Nodes: nodes("", "")}, nil},
		{"a node is added", []Partition{on(0, 1), on(1, 1)}, Wishes{Nodes: nodes("", "")},
			[]string{"0 to [2]"}},
		{"more replicas", []Partition{on(0, 1), on(1, 1)}, Wishes{Nodes: nodes("", "", ""), Replicas: 3},
			[]string{"0 to [2 1 3]", "1 to [1 2 3]"}},
		{"a node is removed", []Partition{on(0, 1, 3), on(1, 1, 2)},
			Wishes{Nodes: nodes("", ""), Needed: true}, []string{"0 to [2 1]"}},
		{"too few nodes", []Partition{on(0, 1, 2, 3)}, Wishes{Nodes: nodes("", "")}, nil},
		{"racks stay apart", []Partition{on(0, 1), on(1, 1)},
			Wishes{Nodes: nodes("a", "a", "b"), Replicas: 2}, []string{"0 to [2 3]", "1 to [1 3]"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			var got []string
			for _, m := range Plan(c.has, c.wish) {
				got = append(got, fmt.Sprint(m.Number, " to ", m.To))
			}
			if diff := cmp.Diff(c.want, got); diff != "" {
				t.Error(diff)
			}
		})
	}
}

// A plan keeps the package's invariants for any assignment.
func TestPlanInvariants(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		count := rapid.IntRange(1, 7).Draw(t, "nodes")
		partitions := rapid.SliceOfN(rapid.Custom(func(t *rapid.T) Partition {
			all := []kafka.BrokerID{1, 2, 3, 4, 5, 6, 7, 8, 9}
			return Partition{Bytes: rapid.Int64Range(0, 9).Draw(t, "bytes"),
				Replicas: rapid.Permutation(all).Draw(t, "replicas")[:rapid.IntRange(1, count).Draw(t, "n")]}
		}), 0, 40).Draw(t, "partitions")
		for i := range partitions {
			partitions[i].Number = int32(i)
		}
		wish := Wishes{Nodes: nodes(make([]string, count)...),
			Replicas: rapid.IntRange(0, 4).Draw(t, "replicas")}
		after := slices.Clone(partitions)
		for _, m := range Plan(partitions, wish) {
			after[m.Number].Replicas = m.To
		}
		has := make([]int, count)
		for i, p := range after {
			if want := min(count, max(len(partitions[i].Replicas), wish.Replicas)); len(p.Replicas) != want {
				t.Fatalf("partition %d has %v, and should have %d", i, p.Replicas, want)
			}
			for _, id := range p.Replicas {
				has[id-1]++ // panics for a node outside wish.Nodes
			}
			if len(slices.Compact(slices.Sorted(slices.Values(p.Replicas)))) != len(p.Replicas) {
				t.Fatalf("partition %d has two replicas on a node: %v", i, p.Replicas)
			}
		}
		if slices.Max(has)-slices.Min(has) > 1 {
			t.Fatalf("the nodes have %v replicas", has)
		}
		if again := Plan(after, wish); len(again) > 0 {
			t.Fatalf("a second plan is not empty: %v", again)
		}
	})
}
