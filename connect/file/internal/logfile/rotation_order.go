package logfile

import (
	"cmp"
	"slices"
	"strings"
)

// Generation is a rotated file.
type Generation struct {
	Name
	Modified int64
}

// CompareNames orders names with their numbers compared by value.
func CompareNames(a, b string) int {
	pad := func(number string) string { return strings.Repeat("0", max(0, 20-len(number))) + number }
	return cmp.Compare(digits.ReplaceAllStringFunc(a, pad), digits.ReplaceAllStringFunc(b, pad))
}

// SortGenerations puts the generations of one log in the order in which they were written. Numbers
// grow with age in some schemes and shrink in others, so the order is by time. Compression can
// reset the time, so names take precedence wherever they are conclusive.
func SortGenerations[T any](files []T, describe func(T) Generation) {
	slices.SortStableFunc(files, func(a, b T) int { return byTime(describe(a), describe(b)) })
	schemes := map[string][]int{}
	for i, f := range files {
		if g := describe(f); !g.Temporary {
			scheme := g.Scheme()
			schemes[scheme] = append(schemes[scheme], i)
		}
	}
	for _, places := range schemes {
		var group []T
		for _, i := range places {
			group = append(group, files[i])
		}
		sortByName(group, describe)
		for j, i := range places {
			files[i] = group[j]
		}
	}
}

func byTime(a, b Generation) int {
	switch {
	case a.Temporary && !b.Temporary:
		return 1
	case b.Temporary && !a.Temporary:
		return -1
	case a.Modified != b.Modified:
		return cmp.Compare(a.Modified, b.Modified)
	case isDescending(a):
		return CompareNames(b.Stem, a.Stem)
	}
	return CompareNames(a.Stem, b.Stem)
}

func sortByName[T any](group []T, describe func(T) Generation) {
	if describe(group[0]).Stamp() != "" {
		slices.SortStableFunc(group, func(a, b T) int {
			return cmp.Compare(describe(a).Stamp(), describe(b).Stamp())
		})
		return
	}
	// With delayed compression, the archive of generation 2 can be newer than generation 1.
	if n := len(group); n > 1 {
		plain, last := describe(group[n-2]), describe(group[n-1])
		if !plain.Archive && last.Archive && CompareNames(plain.Stem, last.Stem) < 0 &&
			CompareNames(plain.Stem, describe(group[0]).Stem) <= 0 && isDescending(plain) {
			group[n-2], group[n-1] = group[n-1], group[n-2]
		}
	}
}

// isDescending reports whether g's scheme usually gives the newest file the lowest number.
func isDescending(g Generation) bool {
	return g.Stamp() == "" && strings.Contains(g.Scheme(), ".#")
}
