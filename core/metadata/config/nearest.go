package config

import (
	"strings"

	"odradek/internal/base/editdistance"
)

// nameBytesMax bounds the names that are compared: a longer one is no slip of
// the finger.
const nameBytesMax = 100

// Nearest returns the name that a person most likely meant: the one with the
// fewest letters inserted, dropped, replaced or swapped, if that is at most a
// third of them. The first of equals wins.
func Nearest(name string, names []string) (nearest string, ok bool) {
	if len(name) > nameBytesMax {
		return "", false
	}
	name = strings.ToLower(strings.NewReplacer("_", ".", "-", ".").Replace(name))
	best := len(name)/3 + 1
	for _, candidate := range names {
		if max(len(candidate)-len(name), len(name)-len(candidate)) >= best {
			continue // it takes that many letters at least
		}
		if d := editdistance.Between(name, candidate); d < best {
			nearest, best, ok = candidate, d, true
		}
	}
	return nearest, ok
}
