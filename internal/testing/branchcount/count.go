package branchcount

// Max is the number of counters.
const Max = 1 << 15

var reached [Max]bool

// Hit marks branch n as reached.
func Hit(n int) { reached[n] = true }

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
