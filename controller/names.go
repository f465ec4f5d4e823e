package controller

import "slices"

// names detects duplicate names in a request.
type names struct {
	// count is the number of occurrences of each name. It is never iterated, because map order is not
	// deterministic.
	count map[string]int
	// twice lists the duplicates in order of detection.
	twice []string
}

func newNames(size int) *names { return &names{count: make(map[string]int, size)} }

func (n *names) add(name string) {
	n.count[name]++
	if n.count[name] == 2 {
		n.twice = append(n.twice, name)
	}
}

func (n *names) isDuplicate(name string) bool { return n.count[name] > 1 }

// duplicates returns the duplicate names, sorted.
func (n *names) duplicates() []string { return slices.Sorted(slices.Values(n.twice)) }
