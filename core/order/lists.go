package order

import "slices"

// Without returns a copy of list that lacks the removed items.
func Without[T comparable](list []T, removed ...T) []T {
	return slices.DeleteFunc(slices.Clone(list),
		func(item T) bool { return slices.Contains(removed, item) })
}
