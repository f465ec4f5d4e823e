package config

import (
	"strings"

	"odradek/internal/base/editdistance"
)

// nameBytesMax limits the names that are compared. A longer name is not a typo.
const nameBytesMax = 100

// Nearest returns the name that the user most likely meant: the one with the smallest edit distance
// (insertions, deletions, substitutions and transpositions), if that is at most a third of the
// length. Ties go to the first.
func Nearest(name string, names []string) (nearest string, ok bool) {
	if len(name) > nameBytesMax {
		return "", false
	}
	name = strings.ToLower(strings.NewReplacer("_", ".", "-", ".").Replace(name))
	best := len(name)/3 + 1
	for _, candidate := range names {
		if max(len(candidate)-len(name), len(name)-len(candidate)) >= best {
			continue // the length difference is a lower bound
		}
		if d := editdistance.Between(name, candidate); d < best {
			nearest, best, ok = candidate, d, true
		}
	}
	return nearest, ok
}
