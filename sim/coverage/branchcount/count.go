package branchcount

import "sync/atomic"

// Max is the number of counters.
const Max = 1 << 15

var reached [Max]bool

// pauses is atomic, because builds without counters pause them in concurrent runs.
var pauses atomic.Int32

// Pause ignores all branches until Resume, for code that is not part of the run.
func Pause() { pauses.Add(1) }

// Resume undoes Pause.
func Resume() { pauses.Add(-1) }

// Hit marks branch n as reached.
func Hit(n int) {
	if pauses.Load() == 0 {
		reached[n] = true
	}
}

// If marks branch n as reached if hit is set, and returns hit.
func If(n int, hit bool) bool {
	if hit {
		Hit(n)
	}
	return hit
}

// Take returns the branches that have been reached, and resets the counters.
func Take() (branches []int) {
	for n := range reached {
		if reached[n] {
			branches = append(branches, n)
		}
	}
	clear(reached[:])
	return branches
}
