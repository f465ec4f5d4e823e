package share

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"odradek/core/coordinator/group/assign"
	"odradek/core/kafka"
	_ "odradek/dev/testkit/suite/fixedseed"
)

// Starting from any previous assignment, each partition gets ceil(members / partitions) holders,
// loads differ by at most one, and a second run changes nothing.
//
//soak:random
func TestSimpleAssignorIsBalancedAndSticky(t *testing.T) {
	topics := []kafka.TopicID{{1}, {2}}
	rapid.Check(t, func(t *rapid.T) {
		var all []kafka.TopicPartition
		for i := range rapid.IntRange(1, 12).Draw(t, "partitions") {
			all = append(all, kafka.TopicPartition{Topic: topics[i%2], Partition: kafka.Partition(i / 2)})
		}
		members := make([]assign.Member, rapid.IntRange(1, 30).Draw(t, "members"))
		for i := range members {
			held := rapid.SliceOfN(rapid.SampledFrom(all), 0, 6).Draw(t, "held")
			members[i] = assign.Member{Topics: topics, Target: setOf(held)}
		}
		holders := map[kafka.TopicPartition]int{}
		var loads []int
		for i, target := range assignSimple(members, setOf(all), nil) {
			members[i].Target, loads = target, append(loads, len(flatten(target)))
			for _, p := range flatten(target) {
				holders[p]++
			}
		}
		if low := slices.Min(loads); low == 0 || slices.Max(loads) > low+1 {
			t.Fatalf("unbalanced loads %v", loads)
		}
		for _, p := range all {
			if want := (len(members) + len(all) - 1) / len(all); holders[p] != want {
				t.Fatalf("%v has %d holders, want %d", p, holders[p], want)
			}
		}
		for i, target := range assignSimple(members, setOf(all), nil) {
			if !target.Equal(members[i].Target) {
				t.Fatalf("member %d moved from %v to %v", i, members[i].Target, target)
			}
		}
	})
}
