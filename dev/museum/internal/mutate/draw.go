package mutate

import (
	"cmp"
	"maps"
	"math/rand/v2"
	"slices"
)

// Draw returns up to count random mutations that compile, taking the kinds round-robin. The same
// sources and seed give the same sample, and a larger count extends a smaller sample.
func Draw(packages []*Package, count int, seed uint64) []*Mutation {
	byPath := map[string]*Package{}
	left := map[Kind][]*Mutation{}
	for _, p := range packages {
		byPath[p.Path] = p
		for _, m := range p.Mutations() {
			left[m.Kind] = append(left[m.Kind], m)
		}
	}
	random := rand.New(rand.NewPCG(seed, 0))
	kinds := Kinds()
	for _, kind := range kinds {
		list := left[kind]
		random.Shuffle(len(list), func(i, j int) { list[i], list[j] = list[j], list[i] })
	}
	var drawn []*Mutation
	for turn := 0; len(drawn) < count && len(left) > 0; turn++ {
		kind := kinds[turn%len(kinds)]
		for found := false; !found && len(left[kind]) > 0; left[kind] = left[kind][1:] {
			m := left[kind][0]
			if found = byPath[m.Package].Compiles(m); found {
				drawn = append(drawn, m)
			}
		}
		if len(left[kind]) == 0 {
			delete(left, kind)
		}
	}
	return drawn
}

func sortedNames(sources map[string][]byte) []string {
	return slices.SortedFunc(maps.Keys(sources), cmp.Compare[string])
}
