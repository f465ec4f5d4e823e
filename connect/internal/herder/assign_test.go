package herder

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	_ "odradek/dev/testkit/suite/fixedseed"
)

func TestAssignBalancesWithTheFewestMoves(t *testing.T) {
	workers := rapid.SampledFrom([]string{"a", "b", "c", "d", "e"})
	rapid.Check(t, func(t *rapid.T) {
		var connectors []connector
		before, total := map[string]int{}, 0
		for _, owners := range rapid.SliceOf(rapid.SliceOf(workers)).Draw(t, "owners") {
			var c connector
			for _, w := range owners {
				c.Slots = append(c.Slots, slot{member{w, w}, 1})
				before[w]++
				total++
			}
			connectors = append(connectors, c)
		}
		var members []member
		for _, w := range rapid.SliceOfNDistinct(workers, 1, 5, rapid.ID).Draw(t, "live") {
			members = append(members, member{w, w})
		}
		assign(connectors, members, 2)
		assign(connectors, members, 3)

		after, byEpoch := map[member]int{}, map[int64]int{}
		for _, c := range connectors {
			for _, s := range c.Slots {
				after[s.member]++
				byEpoch[s.Epoch]++
				if !slices.Contains(members, s.member) {
					t.Fatalf("%v is not live", s)
				}
			}
		}
		share, extra, keepable := total/len(members), total%len(members), 0
		for _, m := range members {
			if after[m] != share && after[m] != share+1 {
				t.Fatalf("unbalanced: %v", after)
			}
			if keepable += min(before[m.Worker], share); before[m.Worker] > share && extra > 0 {
				keepable, extra = keepable+1, extra-1
			}
		}
		if byEpoch[1] != keepable || byEpoch[3] != 0 {
			t.Fatalf("tasks by epoch: %v; %d could have stayed", byEpoch, keepable)
		}
	})
}
