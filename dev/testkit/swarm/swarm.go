package swarm

import (
	"iter"
	"math/rand/v2"
	"slices"

	_ "odradek/dev/testkit/suite/fixedseed" // the same cases on every run
	"pgregory.net/rapid"
)

// Action is one kind of step.
type Action struct {
	Weight   int
	Do       func()
	Optional bool
}

// plan has the seeds of a case. Nesting makes it long, about 125 seeds, without a minimum length.
type plan [][][]uint32

// GoString keeps the seeds out of a failure's trace.
func (plan) GoString() string { return "..." }

// Steps runs random actions, and yields after each. It seeds source, from which the actions take
// their choices, before each burst of steps. Longer bursts give longer cases that shrink less.
func Steps(t *rapid.T, source *rand.PCG, burst int, actions []Action) iter.Seq[struct{}] {
	seed := rapid.Uint64().Draw(t, "seed")
	source.Seed(seed, 0)
	random := rand.New(source)
	var enabled []func()
	for _, a := range actions {
		if !a.Optional || random.IntN(2) == 0 {
			enabled = append(enabled, slices.Repeat([]func(){a.Do}, a.Weight)...)
		}
	}
	nested := rapid.SliceOf(rapid.SliceOf(rapid.SliceOf(rapid.Uint32())))
	seeds := rapid.Map(nested, func(all [][][]uint32) plan { return all }).Draw(t, "steps")
	return func(yield func(struct{}) bool) {
		for _, step := range slices.Concat(slices.Concat(seeds...)...) {
			source.Seed(seed, uint64(step)+1)
			for range burst {
				enabled[random.IntN(len(enabled))]()
				if !yield(struct{}{}) {
					return
				}
			}
		}
	}
}
