package enumerate

import (
	"math/rand/v2"
	"slices"
	"testing"

	"pgregory.net/rapid"

	_ "odradek/dev/testkit/suite/fixedseed" // the same cases on every run
)

// Random calls body for random cases, as a rapid property. A case deviates at up to
// bounds.Deviations of its first bounds.Depth choices, so Depth is required, and should be about
// the length of a case. A failing case is reduced to turns that the failure needs.
func Random(t *testing.T, bounds Bounds, body func(*Case)) {
	t.Helper()
	if bounds.Depth <= 0 {
		t.Fatal("enumerate: Random requires Bounds.Depth")
	}
	if replayRequested(t, body) {
		return
	}
	// A smaller seed is no simpler case, so the failure is kept from rapid's shrinker.
	var failed *Case
	rapid.Check(t, func(t2 *rapid.T) {
		seed := rapid.SliceOfN(rapid.Byte(), 32, 32).Draw(t2, "seed")
		if failed != nil {
			return
		}
		c := randomCase(t, bounds, rand.New(rand.NewChaCha8([32]byte(seed))))
		c.run(body)
		if c.Failed() {
			failed = c
		}
	})
	if failed != nil {
		t.Fatalf("a random case failed; %s", explain(shrink(failed, body), body))
	}
}

func randomCase(t testing.TB, bounds Bounds, random *rand.Rand) *Case {
	// Half of the cases have their deviations close together, where they interact.
	width := bounds.Depth
	if random.IntN(2) == 0 {
		width = 1 + random.IntN(bounds.Depth)
	}
	start := random.IntN(bounds.Depth - width + 1)
	deviates := make([]bool, bounds.Depth)
	for range bounds.Deviations {
		deviates[start+random.IntN(width)] = true
	}
	c := &Case{TB: t}
	c.decide = func(options, free int) int {
		if c.position >= bounds.Depth {
			return 0
		}
		if deviates[c.position] && free < options {
			return free + random.IntN(options-free)
		}
		return random.IntN(free)
	}
	return c
}

// shrink removes one turn at a time, from the last to the first, if the case fails without it.
func shrink(failed *Case, body func(*Case)) *Case {
	for i := len(failed.taken) - 1; i >= 0; i-- {
		shorter := slices.Delete(slices.Clone(failed.taken), i, i+1)
		if c := replay(failed.TB, shorter, body); c.Failed() {
			failed = c
			i = min(i, len(failed.taken))
		}
	}
	return failed
}
