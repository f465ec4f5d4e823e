package config

import (
	"strings"

	"odradek/core/base/readable"
)

// nameBytesMax limits the names that are compared. A longer name is not a typo.
const nameBytesMax = 100

// Nearest returns the element of names that the user most likely meant by name: the one with the
// smallest edit distance (insertions, deletions, substitutions and transpositions). ok is false if
// that distance exceeds a third of name's length. In a tie, the earlier element wins.
func Nearest(name string, names []string) (nearest string, ok bool) {
	if len(name) > nameBytesMax {
		return "", false
	}
	name = strings.ToLower(strings.NewReplacer("_", ".", "-", ".").Replace(name))
	best := len(name)/3 + 1
	for _, candidate := range names {
		if max(len(candidate)-len(name), len(name)-len(candidate)) >= best {
			continue // the edit distance is at least the difference in length
		}
		if d := readable.EditDistance(name, candidate); d < best {
			nearest, best, ok = candidate, d, true
		}
	}
	return nearest, ok
}
