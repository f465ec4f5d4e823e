package member

import (
	"fmt"
	"slices"
	"testing"

	"odradek/core/kafka"
	_ "odradek/dev/testkit/suite/fixedseed"
	"odradek/jepsen/check/groups"
	"pgregory.net/rapid"
)

// drawPeers generates topics, and members that subscribe to some of them.
func drawPeers(t *rapid.T) (all []namedPartition, peers []*peer) {
	var topics []string
	for i := range rapid.IntRange(1, 3).Draw(t, "topics") {
		name := fmt.Sprint("t", i)
		topics = append(topics, name)
		for partition := range rapid.IntRange(1, 5).Draw(t, "partitions") {
			all = append(all, namedPartition{name, kafka.Partition(partition)})
		}
	}
	for i := range rapid.IntRange(1, 4).Draw(t, "members") {
		wanted := rapid.SliceOfNDistinct(rapid.SampledFrom(topics), 1, len(topics),
			func(s string) string { return s }).Draw(t, "subscribed")
		peers = append(peers, &peer{id: fmt.Sprint("m", i), topics: wanted})
	}
	return all, peers
}

// holders counts the members assigned a partition, and checks that they subscribe to its topic.
func holders(t *rapid.T, one namedPartition, peers []*peer) int {
	count := 0
	for _, p := range peers {
		if slices.Contains(p.assigned, one) {
			count++
			if !slices.Contains(p.topics, one.topic) {
				t.Fatalf("%s has %v and does not subscribe to it", p.id, one)
			}
		}
	}
	return count
}

// Eager assignment gives each subscribed partition to exactly one member.
func TestAssignEagerly(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		all, peers := drawPeers(t)
		assignEagerly(all, peers)
		for _, one := range all {
			want := min(1, len(subscribers(one.topic, peers)))
			if got := holders(t, one, peers); got != want {
				t.Fatalf("%v is given to %d", one, got)
			}
		}
	})
}

// Cooperative assignment never moves a partition that is still owned. After some rounds every
// partition has one owner, and the assignment is balanced to within one partition.
func TestAssignCooperatively(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		all, peers := drawPeers(t)
		for _, one := range all {
			if i := rapid.IntRange(-1, len(peers)-1).Draw(t, "owner"); i >= 0 {
				peers[i].owned = append(peers[i].owned, one)
			}
		}
		for generation := range groups.Epoch(20) {
			before := map[namedPartition]*peer{}
			for _, p := range peers {
				p.generation, p.assigned = generation, nil
				for _, one := range p.owned {
					before[one] = p
				}
			}
			assignCooperatively(all, peers)
			for _, p := range peers {
				for _, one := range p.assigned {
					if other := before[one]; other != nil && other != p {
						t.Fatalf("%v goes from %s to %s at once", one, other.id, p.id)
					}
				}
			}
			for _, p := range peers {
				p.owned = p.assigned
			}
		}
		for _, one := range all {
			wanting := subscribers(one.topic, peers)
			if got := holders(t, one, peers); got != min(1, len(wanting)) {
				t.Fatalf("%v is given to %d in the end", one, got)
			}
			for _, a := range wanting {
				for _, b := range wanting {
					if slices.Contains(a.assigned, one) && len(a.assigned) > len(b.assigned)+1 {
						t.Fatalf("%s has %d, and %s only %d", a.id, len(a.assigned), b.id, len(b.assigned))
					}
				}
			}
		}
	})
}

// A claim from an old generation is ignored, because the partition may have been reassigned since.
func TestStaleClaimsAreIgnored(t *testing.T) {
	one := namedPartition{"orders", 0}
	old := &peer{id: "old", topics: []string{"orders"}, owned: []namedPartition{one}, generation: 3}
	present := &peer{id: "present", topics: []string{"orders"}, owned: []namedPartition{one},
		generation: 5}
	assignCooperatively([]namedPartition{one}, []*peer{old, present})
	if len(old.assigned) != 0 || len(present.assigned) != 1 {
		t.Errorf("the old one is given %v, the present one %v", old.assigned, present.assigned)
	}
}

func TestAssignmentsAreRead(t *testing.T) {
	given := []namedPartition{{"a", 0}, {"a", 3}, {"b", 1}}
	got, err := parseAssignment(appendAssignment(given))
	if err != nil || !slices.Equal(got, given) {
		t.Errorf("%v, %v", got, err)
	}
	if got, err := parseAssignment(nil); got != nil || err != nil {
		t.Errorf("nothing is read as %v, %v", got, err)
	}
}
