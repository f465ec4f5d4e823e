package fetch

import (
	"slices"
	"testing"

	"odradek/core/env"
)

type countingRandom struct {
	env.Random
	n uint64
}

func (r *countingRandom) Uint64() uint64 {
	r.n++
	return r.n
}

// The client lists its partitions in the same order in every fetch, and the first two always use up
// the copy budget. Each response includes one more partition beyond the budget, and that choice
// must eventually reach every remaining partition.
func TestCopyingIsBoundedAndServesEveryPartition(t *testing.T) {
	const partitions, each = 10, 600
	leg := &fetchLeg{handler: &Handler{copiedPerLeg: 1000, copyOrder: &countingRandom{}},
		fetch: &fetch{entries: make([]fetchEntry, partitions)}}
	for i := range partitions {
		leg.entries = append(leg.entries, i)
		leg.fetch.entries[i].outcome.cold = needsDescriptor
	}
	served := make([]bool, partitions)
	for range partitions {
		budget, read := leg.newCopyBudget(), 0
		for n, i := range leg.entries {
			if !budget.skips(leg, leg.entries[n:]) {
				served[i], budget.left = true, budget.left-each
				read++
			}
		}
		if read != 3 {
			t.Errorf("a response has %d partitions, want 3", read)
		}
	}
	if slices.Contains(served, false) {
		t.Errorf("served: %v", served)
	}
}
