package groups

import "slices"

// sharedNamesMin is the length from which a list of topic names is worth sharing.
const sharedNamesMin = 64

// subscriptions lets queued heartbeats share one list of topic names. The members of a group tend
// to join together, and a decoded list is several times larger than its counted request.
type subscriptions struct {
	// received is the latest long list, and sorted its copy. Both are nil while there are no users.
	received, sorted []string
	users            int
}

// share returns the same names in a list that must not be modified. Call release after the request.
func (s *subscriptions) share(names []string) []string {
	s.users++
	if len(names) < sharedNamesMin {
		return names
	}
	if !slices.Equal(names, s.received) {
		s.received = names
		s.sorted = slices.Clone(names)
		slices.Sort(s.sorted)
	}
	return s.sorted
}

func (s *subscriptions) release() {
	s.users--
	if s.users == 0 {
		*s = subscriptions{}
	}
}
